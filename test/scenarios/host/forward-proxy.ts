import { createServer } from "node:http";
import { connect } from "node:net";

/**
 * A proxy that logs each request, and reaches only one server. Like a company's proxy, it has no way into the cluster. Runs as a
 * program in a test host: PORT SERVER-PORT. The server listens on this host, under the name registry.example.
 */
const [port = "", serverPort = ""] = process.argv.slice(2);

const proxy = createServer((request, response) => {
  console.log(`${request.method} ${request.url}`);
  response.writeHead(502).end();
});
proxy.on("connect", (request, client) => {
  console.log(`CONNECT ${request.url}`);
  client.on("error", () => client.destroy());
  if (request.url !== "registry.example:443") return void client.end("HTTP/1.1 502 Bad Gateway\r\n\r\n");
  const server = connect(Number(serverPort), "127.0.0.1", () => {
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    client.pipe(server).pipe(client);
  });
  server.on("error", () => client.destroy());
});
proxy.listen(Number(port));
