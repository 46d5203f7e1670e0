import { AppError } from "@k8sd/lib/app-error.ts";
import { answers, type Endpoint } from "../../core/http/endpoint.ts";
import type { OperationsApi } from "../../core/operations/api.ts";

const unknownOperation = (id: string) =>
  new AppError("not-found", `cannot find operation ${JSON.stringify(id)}`, {
    remedy: "GET /1.0/k8sd/operations lists the known operations.",
  });

export function operationRoutes(operations: OperationsApi): readonly Endpoint[] {
  return [
    answers("listOperations", () => Promise.resolve({ operations: [...operations.list()] })),

    answers(
      "getOperation",
      async ({ id }) => {
        const operation = operations.get(id);
        if (operation === undefined) throw unknownOperation(id);
        return operation;
      },
      {
        follow: ({ id }) => {
          const run = operations.follow(id);
          if (run === undefined) throw unknownOperation(id);
          return run;
        },
      },
    ),

    answers("cancelOperation", async ({ id }) => {
      if (operations.cancel(id)) return {};
      if (operations.get(id) === undefined) throw unknownOperation(id);
      throw new AppError("conflict", `cannot cancel operation ${id}: it has ended or can no longer be undone`);
    }),
  ];
}
