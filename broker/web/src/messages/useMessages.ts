// A page of a queue's messages. It is not live, so that messages stay still while they are read.

import { signal } from "@preact/signals";
import { useLayoutEffect, useState } from "preact/hooks";
import { api } from "../api/client";
import type { Resource } from "../api/hooks";
import type { InVhost } from "../api/types";
import { withQuery } from "../browser/location";
import { queuePath } from "../queues/model";
import { type BrowsedMessage, maxPayloadBytes } from "./model";

export interface MessagePage {
  messages: BrowsedMessage[];
  next: number | null;
  /** Only a stream has it. */
  last_offset?: number;
}

export const messagesPerPage = 25;

export const revision = signal(0);

export function reloadMessages() {
  revision.value++;
}

/** One request searches only a part of a long queue, so this continues until it has a match. */
async function firstMatches(
  path: string,
  from: string | number,
  abort: AbortSignal,
): Promise<MessagePage> {
  const page = await api.get<MessagePage>(withQuery(path, { from }), abort);
  return page.messages.length > 0 || page.next === null
    ? page
    : firstMatches(path, page.next, abort);
}

export function useMessages(queue: InVhost, search: string, from: string): Resource<MessagePage> {
  const [resource, setResource] = useState<Resource<MessagePage>>({});
  const path = withQuery(`${queuePath(queue)}/messages`, {
    search,
    count: messagesPerPage,
    truncate: maxPayloadBytes,
  });
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new revision repeats the request
  useLayoutEffect(() => {
    const request = new AbortController();
    setResource({});
    firstMatches(path, from, request.signal).then(
      (data) => setResource({ data }),
      (error) => request.signal.aborted || setResource({ error }),
    );
    return () => request.abort();
  }, [path, from, revision.value]);
  return resource;
}
