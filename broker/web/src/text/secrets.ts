// An administrator's requests return URIs with their passwords, which no page shows.

import { asText } from "./untrusted";

export const withoutPasswords = (value: unknown) =>
  asText(value)
    .replace(/(\/\/[^:/@"]*):[^"]*@/g, "$1:[redacted]@")
    .replace(/(password=)[^&"]*/g, "$1[redacted]");
