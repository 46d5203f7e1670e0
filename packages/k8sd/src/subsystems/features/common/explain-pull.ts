/** kubelet and containerd repeat the image before the cause. Without these parts, the text stays the same during a back-off. */
const wrappers =
  /Back-off pulling image "[^"]*"(: |$)|ErrImagePull: |rpc error: code = \w+ desc = |failed to (pull and unpack|resolve) (image|reference)( "[^"]*")?: /g;
/** The cause is at the end of a longer message. */
const maxLength = 400;

const remedies: readonly (readonly [RegExp, string])[] = [
  [
    /too ?many ?requests|rate limit/i,
    "The registry limits the pulls from this address. Wait, give containerd a login or a mirror in /etc/containerd/hosts.d",
  ],
  [/unknown authority/, "Add the CA of the registry or the proxy to the nodes' system CAs and restart containerd"],
  [/proxyconnect|Proxy Authentication Required/, "Check the proxy of containerd"],
];

/** Explains a failed pull with kubelet's message, and the remedy that fits it. */
export function explainPull(image: string, message: string): string {
  const text = message
    .replace(wrappers, "")
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .replace(/\.$/, "");
  const cause = text.length > maxLength ? `…${text.slice(-maxLength)}` : text;
  const remedy = remedies.find(([pattern]) => pattern.test(text))?.[1] ?? "Let the nodes reach its registry";
  return `cannot pull ${image}${cause && `: ${cause}`}. ${remedy}, or import an archive of the image on each node.`;
}
