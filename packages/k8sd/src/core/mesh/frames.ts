/** Adds the frame header: the length in four bytes. */
export function frame(message: Uint8Array): Uint8Array {
  const framed = Buffer.allocUnsafe(4 + message.length);
  framed.writeUInt32BE(message.length);
  framed.set(message, 4);
  return framed;
}

/** Splits a stream into messages. The returned function returns false if a message exceeds `max`; the stream must then end. */
export function createFrameReader(max: number, deliver: (message: Uint8Array) => void): (chunk: Uint8Array) => boolean {
  let rest = Buffer.alloc(0);
  return (chunk) => {
    rest = rest.length === 0 ? Buffer.from(chunk) : Buffer.concat([rest, chunk]);
    let at = 0;
    while (rest.length - at >= 4) {
      const size = rest.readUInt32BE(at);
      if (size > max) return false;
      if (rest.length - at - 4 < size) break;
      deliver(rest.subarray(at + 4, at + 4 + size));
      at += 4 + size;
    }
    rest = rest.subarray(at);
    return true;
  };
}
