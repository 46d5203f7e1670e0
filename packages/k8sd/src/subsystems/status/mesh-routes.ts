import { answers } from "../../core/http/endpoint.ts";

export const mesh = [
  answers("meshStatus", ({ domain, signal }) => domain.mesh(signal)),
  answers("meshLinks", ({ domain, signal }) => domain.meshLinks(signal)),
];
