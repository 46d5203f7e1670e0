/** The environment in which a source creates a program's files. */
export interface SourceContext {
  /** The directory for the files, as `bin/…` or `usr/…`. */
  readonly tree: string;
  /** For temporary files, on the same file system as `tree`. */
  readonly scratch: string;
  /** amd64 or arm64, as in Go and Debian. */
  readonly architecture: string;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
}

export interface Obtained {
  readonly version: string;
  /** Its origin, for the output: `forky containerd 2.1.9+ds1-5`. */
  readonly detail: string;
}
