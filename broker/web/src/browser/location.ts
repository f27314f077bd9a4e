// The current view, which is stored in the URL's fragment: #/queues/%2F/orders?tab=messages

import { signal } from "@preact/signals";
import { percentDecode, percentEncode } from "../text/percentEncoding";

export type Query = Record<string, string | number | boolean | null | undefined>;

/** A template tag that percent-encodes each name. */
export function encoded(parts: TemplateStringsArray, ...names: (string | number)[]): string {
  return String.raw(parts, ...names.map(percentEncode));
}

/** Appends the parameters that are not empty or false. */
export function withQuery(path: string, query: Query): string {
  const pairs = Object.entries(query)
    .filter(([, value]) => value || value === 0)
    .map(([name, value]) => encoded`${name}=${String(value)}`);
  return pairs.length ? `${path}${path.includes("?") ? "&" : "?"}${pairs.join("&")}` : path;
}

function read() {
  const [path, ...query] = location.hash.slice(1).split("?");
  const pairs = [
    ...query
      .join("?")
      .replaceAll("+", " ")
      .matchAll(/([^&=]+)=?([^&]*)/g),
  ].map(([, name = "", value = ""]) => [percentDecode(name), percentDecode(value)] as const);
  return { path: path || "/", query: Object.fromEntries(pairs) };
}

export const currentView = signal(read());
/** Counts the links that were followed, but not the changes by replaceView(). */
export const navigations = signal(0);

addEventListener("hashchange", () => {
  navigations.value++;
  currentView.value = read();
});

export const queryValue = (name: string) => currentView.value.query[name] ?? "";

export function navigate(href: string) {
  location.hash = href;
}

/** Changes the view without adding an entry to the browser's history. */
export function replaceView(href: string) {
  history.replaceState(null, "", href);
  currentView.value = read();
}

export function hrefWith(changes: Query): string {
  const { path, query } = currentView.value;
  return withQuery(`#${path}`, { ...query, ...changes });
}

export const changeQuery = (changes: Query) => replaceView(hrefWith(changes));
