/** A time as Go and Kubernetes write it: RFC 3339 without milliseconds. */
export function timeText(at: number | Date): string {
  return new Date(at).toISOString().replace(/\.\d+Z$/, "Z");
}
