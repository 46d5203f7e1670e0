import { AppError } from "@k8sd/lib/app-error.ts";
import { answers } from "../../core/http/endpoint.ts";
import { always } from "../../core/http/errors.ts";

export const capi = [
  answers(
    "setCapiAuthToken",
    async ({ domain, signal }, { token }) => {
      if (token === "") throw new AppError("invalid", "token cannot be empty", { field: "token" });
      await domain.setCapiAuthToken(token, signal);
      return {};
    },
    { failure: always(500, "") },
  ),
];
