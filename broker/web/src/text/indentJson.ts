const tokens = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
const maxIndent = 20;

/**
 * Returns null unless the text is JSON. Only white space changes: JSON.stringify would round 64-bit
 * IDs and drop duplicate keys.
 */
export function indentJson(text: string): string | null {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const newLine = (level: number) => `\n${"  ".repeat(Math.min(level, maxIndent))}`;
  return text.replace(tokens, (token) => {
    if (token === "{" || token === "[") return token + newLine(++depth);
    if (token === "}" || token === "]") return newLine(--depth) + token;
    if (token === ",") return token + newLine(depth);
    return token === ":" ? ": " : token.trim();
  });
}
