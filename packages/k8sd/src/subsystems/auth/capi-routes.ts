import { AppError } from "@k8sd/lib/app-error.ts";
import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import { always } from "../../core/http/errors.ts";
import type { AuthApi } from "./api.ts";

export function capiRoutes(api: Pick<AuthApi, "setCapiAuthToken">): readonly Endpoint[] {
  return [
    answers(
      "setCapiAuthToken",
      async ({ caller, signal }, { token }) => {
        if (token === "") throw new AppError("invalid", "token cannot be empty", { field: "token" });
        await api.setCapiAuthToken(token, signal, caller);
        return {};
      },
      { failure: always(500, "") },
    ),
  ];
}
