import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { resourceOf } from "./kinds.ts";
import { statusError } from "./kube-error.ts";
import { type KubeconfigContent, parseKubeconfig } from "./kubeconfig.ts";
import { type KubeObject, type Manifest, type ObjectRef, pods, type Resource, resourcePath } from "./resources.ts";
import { type ApiRequest, createTransport, parseJson } from "./transport.ts";

export interface CallOptions {
  readonly signal: AbortSignal;
  /** Default 10 s; a healthy API server answers in milliseconds. */
  readonly deadlineMs?: number;
}

interface ReadOptions extends CallOptions {
  /** Leaves out all fields but `metadata`. */
  readonly onlyMetadata?: boolean;
}

export interface Selectors {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface ListOptions extends ReadOptions, Selectors {
  readonly namespace?: string;
  /** Reads the list in parts of this many objects, because an answer has a largest size. */
  readonly pageSize?: number;
}

export interface KubeList<T extends KubeObject> {
  readonly items: readonly T[];
  readonly resourceVersion: string;
}

export interface WatchOptions extends Selectors {
  readonly resourceVersion: string;
  readonly signal: AbortSignal;
}

export interface Change<T extends KubeObject> {
  /** A bookmark only tells a later version. */
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK";
  readonly object: T;
}

export interface NamedRef {
  readonly namespace?: string;
  readonly name: string;
  readonly subresource?: string;
}

/** A client for the Kubernetes API. Errors are AppErrors with the API's reason in `details.reason`. */
export interface KubeClient extends Disposable {
  get<T extends KubeObject>(resource: Resource<T>, ref: NamedRef, options: ReadOptions): Promise<T>;
  list<T extends KubeObject>(resource: Resource<T>, options: ListOptions): Promise<KubeList<T>>;
  /**
   * Yields each change since a version of the list, until the API server ends the stream after a minute. An error of kind "conflict"
   * means that the version is too old.
   */
  watch<T extends KubeObject>(resource: Resource<T>, options: WatchOptions): AsyncGenerator<Change<T>>;
  create<T extends KubeObject>(resource: Resource<T>, object: T, options: CallOptions): Promise<T>;
  /** Evicts a Pod. Errors of kind "conflict" or "unavailable" mean that its disruption budget does not allow it now. */
  evict(ref: { readonly namespace: string; readonly name: string }, options: CallOptions): Promise<void>;
  /** JSON merge patch: null removes a field. */
  patch<T extends KubeObject>(resource: Resource<T>, ref: NamedRef, patch: object, options: WriteOptions): Promise<T>;
  /**
   * Creates or changes an object so that it has all fields of the manifest, also those that others have changed (server-side
   * apply). Fields of an earlier manifest that are not in this one are removed.
   */
  apply(manifest: Manifest, options: WriteOptions): Promise<KubeObject>;
  /** @returns false when there was nothing to delete */
  delete(resource: Resource<KubeObject>, ref: NamedRef, options: DeleteOptions): Promise<boolean>;
  /** Reads any other path as text: `/readyz`, `/version`, a Pod's log. */
  raw(path: `/${string}`, options: CallOptions): Promise<string>;
}

interface WriteOptions extends CallOptions {
  /** Owns the written fields. Default for `apply`: k8sd's own. */
  readonly fieldManager?: string;
}

export interface DeleteOptions extends CallOptions {
  /** Deletes only the object with this UID. A new object with the same name causes an error of kind "conflict". */
  readonly uid?: string;
  /** Deletes only this version of the object, with the same error otherwise. */
  readonly resourceVersion?: string;
  /** 0 does not wait until kubelet confirms the end of a Pod. */
  readonly graceSeconds?: number;
}

/** Owns the fields of applied objects. */
export const fieldManager = "k8sd";

const defaultDeadlineMs = 10_000;
/** Short, so that a client notices soon when the connection has died silently. */
const watchSeconds = 60;

const accepted = ({ onlyMetadata }: ReadOptions, as: string): Pick<ApiRequest, "accept"> =>
  onlyMetadata ? { accept: `application/json;as=${as};g=meta.k8s.io;v=v1` } : {};

/** @param kubeconfig its content, or its text with embedded certificates */
export function createKubeClient(kubeconfig: string | KubeconfigContent): KubeClient {
  const transport = createTransport(typeof kubeconfig === "string" ? parseKubeconfig(kubeconfig) : kubeconfig);

  async function json<T>(call: Omit<ApiRequest, "signal" | "deadlineMs">, options: CallOptions): Promise<T> {
    const text = await transport.text({ ...call, signal: options.signal, deadlineMs: deadlineOf(options) });
    const value = parseJson(text);
    if (typeof value !== "object" || value === null)
      throw new AppError("internal", `cannot ${call.what}: the Kubernetes API answered with something other than JSON`);
    // Objects are not validated: the API server is trusted, and all fields of the types are optional.
    return value as T;
  }

  async function list<T extends KubeObject>(resource: Resource<T>, options: ListOptions): Promise<KubeList<T>> {
    const { labelSelector, fieldSelector, pageSize } = options;
    const items: T[] = [];
    for (let next: string | undefined; ; ) {
      const page = { limit: pageSize === undefined ? undefined : String(pageSize), continue: next };
      const path = `${resourcePath(resource, options)}${query({ labelSelector, fieldSelector, ...page })}`;
      const found = await json<{
        items?: T[] | null;
        metadata?: { resourceVersion?: string; continue?: string };
      }>(
        { what: `list ${resource.plural}`, method: "GET", path, ...accepted(options, "PartialObjectMetadataList") },
        options,
      );
      for (const item of found.items ?? []) items.push(item);
      const { resourceVersion = "", continue: rest = "" } = found.metadata ?? {};
      if (rest === "") return { items, resourceVersion };
      next = rest;
    }
  }

  async function* watch<T extends KubeObject>(
    resource: Resource<T>,
    { resourceVersion, labelSelector, fieldSelector, signal }: WatchOptions,
  ): AsyncGenerator<Change<T>> {
    const options = { watch: "1", allowWatchBookmarks: "true", timeoutSeconds: String(watchSeconds), resourceVersion };
    const path = `${resourcePath(resource, {})}${query({ ...options, labelSelector, fieldSelector })}`;
    const what = `watch ${resource.plural}`;
    const deadlineMs = watchSeconds * 1000 + defaultDeadlineMs;
    for await (const line of transport.lines({ what, method: "GET", path, signal, deadlineMs })) {
      const change = parseJson(line) as Change<T> | { readonly type: "ERROR"; readonly object: { code?: number } };
      if (change.type === "ERROR") throw statusError(what, change.object.code ?? 0, change.object);
      yield change;
    }
  }

  return {
    list,
    watch,
    get: (resource, ref, options) =>
      json(
        {
          what: `read ${title(resource, ref)}`,
          method: "GET",
          path: resourcePath(resource, ref),
          ...accepted(options, "PartialObjectMetadata"),
        },
        options,
      ),
    create: (resource, object, options) => {
      const { name, namespace } = object.metadata ?? {};
      const what = `create ${title(resource, { name: name ?? "", ...definedNamespace(namespace) })}`;
      return json(
        { what, method: "POST", path: resourcePath(resource, definedNamespace(namespace)), body: object },
        options,
      );
    },
    evict: async (ref, options) => {
      const path = resourcePath(pods, { ...ref, subresource: "eviction" });
      const body = { apiVersion: "policy/v1", kind: "Eviction", metadata: ref };
      await json({ what: `evict ${title(pods, ref)}`, method: "POST", path, body }, options);
    },
    patch: (resource, ref, patch, options) =>
      json(
        {
          what: `change ${title(resource, ref)}`,
          method: "PATCH",
          path: `${resourcePath(resource, ref)}${query({ fieldManager: options.fieldManager })}`,
          body: patch,
          contentType: "application/merge-patch+json",
        },
        options,
      ),
    apply: (manifest, options) => {
      const resource = resourceOf(manifest);
      const { name, namespace } = manifest.metadata;
      const ref = { name, ...definedNamespace(namespace) };
      return json(
        {
          what: `apply ${title(resource, ref)}`,
          method: "PATCH",
          path: `${resourcePath(resource, ref)}${query({ fieldManager: options.fieldManager ?? fieldManager, force: "true" })}`,
          body: manifest,
          contentType: "application/apply-patch+yaml",
        },
        options,
      );
    },
    delete: async (resource, ref, options) => {
      const path = resourcePath(resource, ref);
      try {
        const { uid, resourceVersion, graceSeconds } = options;
        const isPlain = (uid ?? resourceVersion ?? graceSeconds) === undefined;
        const body = isPlain
          ? {}
          : { body: { preconditions: { uid, resourceVersion }, gracePeriodSeconds: graceSeconds } };
        await json({ what: `delete ${title(resource, ref)}`, method: "DELETE", path, ...body }, options);
        return true;
      } catch (error) {
        if (isKind(error, "not-found")) return false;
        throw error;
      }
    },
    raw: (path, options) =>
      transport.text({
        what: `read ${path}`,
        method: "GET",
        path,
        signal: options.signal,
        deadlineMs: deadlineOf(options),
      }),
    [Symbol.dispose]: () => transport.close(),
  };
}

function deadlineOf(options: CallOptions): number {
  return options.deadlineMs ?? defaultDeadlineMs;
}

function definedNamespace(namespace: string | undefined): Pick<ObjectRef, "namespace"> {
  return namespace === undefined ? {} : { namespace };
}

function query(values: Readonly<Record<string, string | undefined>>): string {
  const given = Object.entries(values).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return given.length === 0 ? "" : `?${new URLSearchParams(given)}`;
}

function title(resource: Resource<KubeObject>, ref: NamedRef): string {
  return `${resource.plural}/${ref.namespace === undefined ? "" : `${ref.namespace}/`}${ref.name}`;
}
