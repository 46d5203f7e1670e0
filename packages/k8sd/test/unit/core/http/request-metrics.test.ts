import { expect, test } from "vitest";
import { createRequestMetrics } from "../../../../src/core/http/request-metrics.ts";

test("counts requests by their answer, and the time until it", () => {
  const requests = createRequestMetrics();
  const get = { method: "GET", path: "/1.0/k8sd/node" };
  requests.count({ ...get, status: 200, ms: 5 });
  requests.count({ ...get, status: 200, ms: 300 });
  requests.count({ ...get, status: 503, ms: 90_000 });
  const samples = requests
    .text()
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"));
  const of = 'method="GET",path="/1.0/k8sd/node"';
  expect(samples).toEqual([
    `k8sd_http_requests_total{${of},status="200"} 2`,
    `k8sd_http_requests_total{${of},status="503"} 1`,
    ...[
      ["0.005", 1],
      ["0.025", 1],
      ["0.1", 1],
      ["0.5", 2],
      ["2.5", 2],
      ["10", 2],
      ["60", 2],
      ["+Inf", 3],
    ].map(([limit, count]) => `k8sd_http_request_duration_seconds_bucket{${of},le="${limit}"} ${count}`),
    `k8sd_http_request_duration_seconds_sum{${of}} 90.305`,
    `k8sd_http_request_duration_seconds_count{${of}} 3`,
  ]);
});
