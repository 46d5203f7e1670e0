import type { KubeObject, ObjectMeta } from "../../../core/kube/resources.ts";

/** Says why a user's object is not served as it asks. It appears in the status, and as an Event of the object. */
export interface Note {
  readonly about: { readonly apiVersion: string; readonly kind: string; readonly metadata?: ObjectMeta | undefined };
  /** One word for programs. */
  readonly reason: string;
  /** The cause and the remedy. */
  readonly message: string;
}

/** Returns a function that makes notes about the objects of one kind. The items of a list do not name theirs. */
export const notesAbout =
  (apiVersion: string, kind: string) =>
  ({ metadata }: KubeObject, reason: string, message: string): Note => ({
    about: { apiVersion, kind, metadata },
    reason,
    message,
  });
