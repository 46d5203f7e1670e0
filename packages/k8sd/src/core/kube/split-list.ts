const [quote, backslash, openBrace, closeBrace, openBracket, closeBracket] = Buffer.from('"\\{}[]');
/** Inside the list's own object, and inside its array. */
const itemDepth = 2;

/**
 * Splits the JSON of a list while it arrives, because parsing a long list at once would block the process and keep all objects in memory.
 * `items` is the only array of a list.
 * @param take gets the text of each item
 */
export function splitList(take: (item: string) => void) {
  /** The parts of the unfinished item, and all text outside of items. */
  let item: Buffer[] = [];
  const frame: Buffer[] = [];
  let [depth, isInArray, isInString, isEscaped] = [0, false, false, false];

  return {
    write: (chunk: Buffer): void => {
      let start = 0;
      for (let at = 0; at < chunk.length; at++) {
        const byte = chunk[at];
        if (isInString) {
          isInString = isEscaped || byte !== quote;
          isEscaped = !isEscaped && byte === backslash;
        } else if (byte === quote) isInString = true;
        else if (byte === openBrace || byte === openBracket) {
          if (depth === itemDepth && isInArray) start = at;
          if (++depth === itemDepth && byte === openBracket) {
            isInArray = true;
            frame.push(chunk.subarray(start, at + 1));
          }
        } else if (byte === closeBrace || byte === closeBracket) {
          if (--depth === itemDepth && isInArray) {
            take(Buffer.concat([...item, chunk.subarray(start, at + 1)]).toString());
            item = [];
          } else if (depth < itemDepth && isInArray) [isInArray, start] = [false, at];
        }
      }
      if (!isInArray) frame.push(chunk.subarray(start));
      else if (depth > itemDepth) item.push(chunk.subarray(start));
    },
    /** @returns the list without its items */
    end: (): string => Buffer.concat(frame).toString(),
  };
}
