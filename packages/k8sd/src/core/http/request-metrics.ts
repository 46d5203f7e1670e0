import { type MetricSample, prometheusText } from "@k8sd/lib/prometheus.ts";

export interface RequestMetrics {
  /** @param path of the table of endpoints, not the client's, so that the number of metrics is limited */
  count(request: {
    readonly method: string;
    readonly path: string;
    readonly status: number;
    readonly ms: number;
  }): void;
  text(): string;
}

/** Upper limits in seconds. The last one is the longest that a request may take, unless it is an operation. */
const buckets = [0.005, 0.025, 0.1, 0.5, 2.5, 10, 60];

interface Durations {
  readonly labels: { readonly method: string; readonly path: string };
  /** Requests within each limit, which includes the shorter ones. */
  readonly within: number[];
  sum: number;
  count: number;
}

/** Counts the requests to k8sd's API since its start. */
export function createRequestMetrics(): RequestMetrics {
  const requests = new Map<string, { labels: Readonly<Record<string, string>>; value: number }>();
  const durations = new Map<string, Durations>();

  function durationsOf(method: string, path: string): Durations {
    const key = `${method} ${path}`;
    const known = durations.get(key) ?? { labels: { method, path }, within: buckets.map(() => 0), sum: 0, count: 0 };
    durations.set(key, known);
    return known;
  }

  return {
    count: ({ method, path, status, ms }) => {
      const key = `${method} ${path} ${status}`;
      const known = requests.get(key) ?? { labels: { method, path, status: String(status) }, value: 0 };
      known.value += 1;
      requests.set(key, known);
      const seconds = ms / 1000;
      const times = durationsOf(method, path);
      times.sum += seconds;
      times.count += 1;
      for (const [index, limit] of buckets.entries())
        if (seconds <= limit) times.within[index] = (times.within[index] ?? 0) + 1;
    },
    text: () =>
      prometheusText([
        {
          name: "k8sd_http_requests_total",
          help: "Requests to the API of k8sd by their answer.",
          type: "counter",
          samples: [...requests.values()],
        },
        {
          name: "k8sd_http_request_duration_seconds",
          help: "Time until the answer begins.",
          type: "histogram",
          samples: [...durations.values()].flatMap(histogram),
        },
      ]),
  };
}

function histogram({ labels, within, sum, count }: Durations): readonly MetricSample[] {
  const limits = [...buckets.map(String), "+Inf"];
  return [
    ...limits.map((le, index) => ({ suffix: "_bucket", labels: { ...labels, le }, value: within[index] ?? count })),
    { suffix: "_sum", labels, value: sum },
    { suffix: "_count", labels, value: count },
  ];
}
