// An administrator's requests return URIs with their passwords, which no page shows.

import { asText } from "./untrusted";

// A stored URI may be malformed, so everything from its user to its last @ counts as the password.
const redacted = (text: string) =>
  text
    .replace(/(\/\/[^:/?@[]*):(?!\d+[/?])[^@]*@/, "$1:[redacted]@")
    .replace(/([?&]password=)[^&]*/g, "$1[redacted]")
    .replace(/(\/\/[^:]*):.*@/s, "$1:[redacted]@");

const jsonString = /"((?:[^"\\]|\\.)*)"/g;

export const withoutPasswords = (value: unknown) =>
  typeof value === "string"
    ? redacted(value)
    : asText(value).replace(jsonString, (_, text) => `"${redacted(text)}"`);
