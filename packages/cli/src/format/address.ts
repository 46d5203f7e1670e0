import type { SetAddressResponse } from "@k8sd/api-types";
import type { Output } from "./output.ts";

export function addressOutput(response: SetAddressResponse): Output {
  const { name, address, addresses, "public-address": publicAddress, peers, advice } = response;
  const value = () => ({
    name,
    address,
    addresses: [...addresses],
    ...(publicAddress === undefined ? {} : { "public-address": publicAddress }),
    peers: { ...peers },
    ...(advice === undefined ? {} : { advice }),
  });
  return {
    plain: () =>
      [
        `${name} has the address ${addresses.join(", ")}; its k8sd listens on ${address}.`,
        ...(publicAddress === undefined ? [] : [`Its public address is ${publicAddress}.`]),
        ...Object.entries(peers).map(([peer, problem]) =>
          problem === "" ? `${peer} knows the new addresses.` : `Could not inform ${peer}: ${problem}.`,
        ),
        ...(advice === undefined ? [] : [advice]),
      ].join("\n"),
    json: value,
    yaml: value,
  };
}
