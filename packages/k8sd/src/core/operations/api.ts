import type { GetOperationResponse, OperationStatus } from "@k8sd/api-types";
import type { Journal } from "../node-db/journal.ts";
import type { OperationRun, Runner } from "./runner.ts";
import { operationStatus } from "./status.ts";

/** This node's operations, as clients see them. */
export interface OperationsApi {
  list(): readonly OperationStatus[];
  get(id: string): GetOperationResponse | undefined;
  /** The running operation, or a replay of a finished one. */
  follow(id: string): OperationRun<unknown> | undefined;
  /** Returns false when the operation has ended or passed its point of no return. */
  cancel(id: string): boolean;
}

/** @param cancelPending cancels a request whose operation has not started yet */
export function createOperationsApi(
  { runner, journal }: { readonly runner: Runner; readonly journal: Pick<Journal, "byId"> },
  cancelPending: (id: string) => boolean,
): OperationsApi {
  return {
    list: () => runner.list().map(operationStatus),
    get: (id) => {
      const operation = journal.byId(id);
      return operation && { operation: operationStatus(operation), events: [...runner.events(id)] };
    },
    follow: (id) => {
      const operation = journal.byId(id);
      return operation && runner.find(operation.requestId);
    },
    cancel: (id) => runner.cancel(id) || cancelPending(id),
  };
}
