const lineBreaksAndControls = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]+/gu;

/** Makes text that a worker or a user of Kubernetes has written fit into a message: one line of limited length. */
export function excerpt(text: string, limit = 1_000): string {
  const kept = text.length > limit ? `${text.slice(0, limit - 1).toWellFormed()}…` : text;
  return kept.replace(lineBreaksAndControls, " ");
}
