import type { CreateVolumeRequest } from "@k8sd/api-types";
import { type Bare, operationType, type Plan } from "../../../core/operations/plan.ts";

export interface MovedVolume {
  readonly name: string;
  readonly claim: string | undefined;
  readonly path: string;
  readonly hasImage: boolean;
  /** The ID of an abandoned move that still holds the volume. */
  readonly heldBy: string | undefined;
  /** Each move has a home of its own, so it never overwrites data. */
  readonly copy: CreateVolumeRequest;
}

interface End {
  readonly name: string;
  readonly hostname: string;
}

export interface MoveInput {
  readonly id: string;
  /** The member ID of this control plane. */
  readonly by: string;
  readonly from: End;
  readonly to: End;
  readonly volumes: readonly MovedVolume[];
  /** True when Pods use the volumes. */
  readonly hasPods: boolean;
}

export type MoveStep =
  | Bare<"create-copies">
  | Bare<"hold-volumes">
  | Bare<"stop-pods">
  | Bare<"copy-files">
  | Bare<"verify-copies">
  | Bare<"rebind-claims">
  | Bare<"delete-sources">;

export const moveOperation = operationType<MoveStep, MoveInput>("move-volumes");

/** The verification is the point of no return, because Pods may write to the copy as soon as the next step has begun. */
export function planMove(input: MoveInput, requestId: string): Plan<MoveStep, MoveInput, undefined> {
  const [from, to] = [input.from.name, input.to.name];
  return {
    operation: moveOperation,
    requestId,
    input,
    steps: [
      { kind: "create-copies", title: `Reserve space on ${to}`, args: null },
      { kind: "hold-volumes", title: "Keep new Pods from the volumes", args: null },
      { kind: "stop-pods", title: `Stop the Pods on ${from}`, args: null },
      { kind: "copy-files", title: "Copy the files", args: null },
      { kind: "verify-copies", title: "Compare checksums", args: null },
      { kind: "rebind-claims", title: `Bind the claims to ${to}`, args: null },
      { kind: "delete-sources", title: `Wait for the Pods, and delete the data on ${from}`, args: null },
    ],
    commit: 4,
    result: { moved: input.volumes.map(({ name, claim }) => ({ claim: claim ?? name, from, to })) },
  };
}
