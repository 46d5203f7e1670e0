/** One comparison of a node's status with the canary. Times are milliseconds since the last change that the run made. */
export interface Sample {
  readonly begunAt: number;
  readonly endedAt: number;
  /** Undefined when the status changed while the canary ran. */
  readonly isReady: boolean | undefined;
  readonly works: boolean;
}

/** The time that the status has to notice a change. */
export const noticeMs = 60_000;
/** The time that a node has to heal, by itself or after a command. */
export const healMs = 180_000;

/**
 * "lies": the status has disagreed with the canary for too long. "works" and "fails": both agree, and waiting longer shows nothing
 * new. Undefined: another sample is needed.
 */
export type Verdict = "works" | "fails" | "lies" | undefined;

/** While a fault lasts, the node may work or fail. A fault may take a while to have an effect. */
export function judgeDuringFault(samples: readonly Sample[]): Verdict {
  const last = samples.at(-1);
  if (last === undefined) return undefined;
  if (last.isReady !== last.works) return hasLied(samples) ? "lies" : last.endedAt > healMs ? "fails" : undefined;
  if (!last.works) return "fails";
  return last.begunAt >= noticeMs ? "works" : undefined;
}

/** After a fault, the node has to work again. */
export function judgeAfterFault(samples: readonly Sample[]): Verdict {
  const last = samples.at(-1);
  if (last === undefined) return undefined;
  if (last.isReady === true && last.works) return "works";
  if (hasLied(samples)) return "lies";
  return last.endedAt > healMs ? "fails" : undefined;
}

function hasLied(samples: readonly Sample[]): boolean {
  const isWrong = ({ isReady, works }: Sample): boolean => isReady === !works;
  const [first, ...rest] = samples.slice(samples.findLastIndex((sample) => !isWrong(sample)) + 1);
  return first !== undefined && (rest.at(-1)?.begunAt ?? 0) - first.begunAt >= noticeMs;
}

/** The first command in a status that changes something, as the status prints it. */
export function findRemedy(status: string): string | undefined {
  const commands = [...status.matchAll(/'(?:sudo )?((?:k8s|systemctl) [^']+)'/g)].map(([, command = ""]) => command);
  return commands.find((command) => !/^\S+ (\S+ )?(status|get|describe|logs|list|top|inspect|mesh)\b/.test(command));
}
