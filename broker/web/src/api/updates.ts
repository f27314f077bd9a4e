// The page's one event stream. It carries the current response of each API path that a component
// subscribes to, and is reopened when the subscriptions change or the connection is lost.

import { signal } from "@preact/signals";
import { withQuery } from "../browser/location";
import { endSession, loadSession } from "../session/session";
import { ApiError, withExactNames } from "./client";
import { serverEvents } from "./serverEvents";

export interface Update {
  id: string;
  status: number;
  body: unknown;
}

interface Subscription {
  path: string;
  receive: (update: Update) => void;
}

// The broker sends an event at least every 2 s.
const silenceLimitMs = 6000;
const retryMs = 1000;

/** Since when and why no updates arrive. Null while they do. */
export const outage = signal<{ since: number; reason?: string } | null>(null);
/** It reports a dead node sooner than the listings do. */
export const liveness = signal<{ name: string; running: boolean }[]>([]);

const subscriptions = new Set<Subscription>();
let stream: AbortController | undefined;
// Either the start of the next stream, or the silence limit of the open one.
let timer: number | undefined;

function schedule(action: () => void, delayMs: number) {
  clearTimeout(timer);
  timer = setTimeout(action, delayMs);
}

function reopen(delayMs = 0) {
  stream?.abort();
  schedule(open, delayMs);
}

function retry(error?: unknown) {
  const reason = error instanceof ApiError ? error.message : undefined;
  outage.value = { since: outage.value?.since ?? Date.now(), reason };
  reopen(retryMs);
}

function deliver(path: string | undefined, update: Update) {
  for (const subscription of subscriptions)
    if (subscription.path === path) subscription.receive(update);
}

async function follow(paths: string[], abort: AbortSignal) {
  const url = withQuery("warren/updates", Object.fromEntries(paths.map(withExactNames).entries()));
  for await (const { type, data } of serverEvents(url, abort)) {
    if (abort.aborted) return;
    schedule(retry, silenceLimitMs);
    outage.value = null;
    if (type === "update") deliver(paths[Number(data.id)], data);
    if (type === "liveness") liveness.value = data;
    if (type === "end") {
      await loadSession();
      reopen();
    }
  }
}

async function open() {
  // A browser allows only six connections to a host, so hidden tabs must not hold any.
  if (document.hidden || subscriptions.size === 0) return;
  stream = new AbortController();
  const abort = stream.signal;
  schedule(retry, silenceLimitMs);
  const paths = new Set([...subscriptions].map(({ path }) => path));
  const error = await follow([...paths], abort).catch((thrown: unknown) => thrown);
  if (abort.aborted) return;
  if (error instanceof ApiError && error.status === 401) endSession();
  else retry(error);
}

document.addEventListener("visibilitychange", () => reopen());

/** Returns the function that ends the subscription. */
export function subscribe(subscription: Subscription): () => void {
  subscriptions.add(subscription);
  reopen();
  return () => {
    subscriptions.delete(subscription);
    reopen();
  };
}
