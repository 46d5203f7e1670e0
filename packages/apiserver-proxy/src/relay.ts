import type { Socket } from "node:net";

/** After one side has closed, the other one has this long to receive the remaining data. */
const lingerMs = 30_000;

export interface Relay {
  /** Closes both sides immediately. */
  close(): void;
}

/**
 * Copies data in both directions until both sides are closed. Half-closed connections and resets are passed on. A slow reader
 * slows the writer down, so at most the buffers of the two sockets are in use.
 */
export function relay(client: Socket, server: Socket, ended: () => void): Relay {
  let open = 2;
  let linger: NodeJS.Timeout | undefined;
  const connect = (from: Socket, to: Socket): void => {
    from.pipe(to);
    // "close" follows and reports that there was an error.
    from.on("error", () => {});
    from.once("close", (failed) => {
      open -= 1;
      if (open === 0) {
        clearTimeout(linger);
        ended();
        return;
      }
      if (failed) to.resetAndDestroy();
      else linger = setTimeout(() => to.destroy(), lingerMs).unref();
    });
  };
  connect(client, server);
  connect(server, client);
  return {
    close() {
      client.destroy();
      server.destroy();
    },
  };
}
