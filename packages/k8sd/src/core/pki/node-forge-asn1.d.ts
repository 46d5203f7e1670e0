/** @types/node-forge only declares the package as a whole. These are the functions of its ASN.1 module that are used here. */
declare module "node-forge/lib/asn1.js" {
  import type { asn1 as whole } from "node-forge";

  interface ParseOptions {
    readonly decodeBitStrings: boolean;
    readonly maxDepth: number;
  }

  const asn1: Omit<typeof whole, "fromDer"> & { fromDer(bytes: string, options: ParseOptions): whole.Asn1 };
  export = asn1;
}
