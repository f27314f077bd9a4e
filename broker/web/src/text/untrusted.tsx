// Text that clients control. Preact already keeps it from becoming markup. This also keeps it from
// hiding characters or reordering the text around it.

const invisible = /[\p{Cc}\p{Cs}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu;

function escaped(character: string): string {
  const hex = character.charCodeAt(0).toString(16).padStart(4, "0");
  // A lone surrogate stands for a byte that is not UTF-8.
  return hex.startsWith("dc") ? `\\x${hex.slice(2)}` : `\\u${hex}`;
}

export const printable = (text: string) => text.replace(invisible, escaped);

/** Keeps line breaks and tabs. */
export const printableLines = (text: string) =>
  text.replace(invisible, (found) => ("\r\n\t".includes(found) ? found : escaped(found)));

export function Name({ children }: { children: string }) {
  return <bdi class="name">{printable(children)}</bdi>;
}

/** Any JSON value on one line. */
export const asText = (value: unknown) =>
  typeof value === "string" ? value : JSON.stringify(value, null, 1).replace(/\n */g, " ");
