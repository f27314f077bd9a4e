// Reads server-sent events. Unlike EventSource, it reports the status of a refusal.

import { parseJson } from "../text/parseJson";
import { fetchApi } from "./client";

export async function* serverEvents(path: string, abort: AbortSignal) {
  const { body } = await fetchApi(path, { signal: abort });
  if (!body) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let incomplete = "";
  let type = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (incomplete + chunk.value).split("\n");
    incomplete = lines.pop() ?? "";
    for (const line of lines) {
      if (line.startsWith("event:")) type = line.slice("event:".length).trim();
      if (line.startsWith("data:")) yield { type, data: parseJson(line.slice("data:".length)) };
    }
  }
}
