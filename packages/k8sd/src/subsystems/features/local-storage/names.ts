/** The values of `provisioner` in StorageClasses. */
export const provisioners = {
  /** Local Path Provisioner. Not its own default, because two provisioners of one name would both create and delete every volume. */
  directories: "k8sd.io/local-path",
  /** The subsystem `volumes`. */
  sized: "k8sd.io/rawfile",
} as const;

/** On PersistentVolumes. */
export const volumeAnnotations = {
  provisioner: "pv.kubernetes.io/provisioned-by",
  /** The node with the data. The node affinity does not name it during a move. */
  node: "k8sd.io/node",
  /** "false" for a sparse image. */
  reserve: "k8sd.io/reserve",
  /** Why the volume has no limit or no reserved space. */
  note: "k8sd.io/note",
  /** What was wrong with the volume when its node was last asked. */
  problem: "k8sd.io/problem",
  /** The ID of a running move, and that of its control plane. */
  move: "k8sd.io/move",
  /** The sources of moves, until a Pod runs on the copy. */
  formerCopies: "k8sd.io/former-copies",
} as const;
