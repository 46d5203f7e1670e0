/** A problem that an administrator has to solve. */
export interface Notice {
  /** One word for programs that read the status. */
  readonly reason: string;
  /** What happened, and the remedy. */
  readonly message: string;
  /** True when the node is ready nevertheless. */
  readonly harmless?: true;
  /** True when this explains why components fail. The status lists it first and hides the advice for those symptoms. */
  readonly rootCause?: true;
}

/**
 * Problems that this node's controllers found, by the name of the unmet condition. Shown in the node's status and kept
 * in memory, because controllers report them again after a restart.
 */
export interface Notices {
  /** @param notice undefined when the problem is solved */
  set(name: string, notice: Notice | undefined): void;
  /** Forgets all problems, when the node leaves the cluster in which they were found. */
  clear(): void;
  all(): readonly (Notice & { readonly name: string })[];
}

export function createNotices(): Notices {
  const notices = new Map<string, Notice>();
  return {
    set: (name, notice) => {
      if (notice === undefined) notices.delete(name);
      else notices.set(name, notice);
    },
    clear: () => notices.clear(),
    all: () => [...notices].map(([name, notice]) => ({ name, ...notice })),
  };
}
