import { z } from "zod";
import { empty } from "./bounds.ts";
import { endpoint } from "./endpoint.ts";
import * as volumes from "./volumes.ts";

export const volumeEndpoints = {
  /** Lists the volumes of local storage with their usage. */
  listVolumes: endpoint({ access: "trusted-control-plane", response: volumes.listVolumesResponse }),
  /** Stops the volumes' Pods, copies the data to another node, and rebinds the claims. */
  moveVolumes: endpoint({
    access: "trusted-control-plane",
    request: volumes.moveVolumesRequest,
    response: volumes.moveVolumesResponse,
  }),
  /** Deletes data that no PersistentVolume refers to. */
  removeVolume: endpoint({ access: "trusted-control-plane", request: volumes.removeVolumeRequest, response: empty }),
  /** Control planes call this and the following endpoints on the node of a volume. */
  createVolume: endpoint({
    access: "trusted",
    request: volumes.createVolumeRequest,
    response: volumes.createVolumeResponse,
  }),
  /** Mounts a volume, and grows it to the size. */
  maintainVolume: endpoint({
    access: "trusted",
    request: volumes.maintainVolumeRequest,
    response: volumes.volumeUsage,
  }),
  inspectVolumes: endpoint({
    access: "trusted",
    request: volumes.inspectVolumesRequest,
    response: volumes.inspectVolumesResponse,
  }),
  deleteVolume: endpoint({ access: "trusted", request: volumes.volumePath, response: empty }),
  /** Lets the holder of the ticket read the volume once, within a minute. */
  offerVolume: endpoint({ access: "trusted", request: volumes.offerVolumeRequest, response: empty }),
  volumeJob: endpoint({ access: "trusted", request: volumes.volumeJobRequest, response: volumes.volumeJobResponse }),
  /** The files of an offered volume as a tar archive. The ID is the ticket. */
  volumeArchive: endpoint({ access: "member", plain: "application/octet-stream", response: z.string() }),
} as const;
