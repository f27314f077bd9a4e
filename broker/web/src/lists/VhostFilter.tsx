import { signal } from "@preact/signals";
import { changeQuery, queryValue } from "../browser/location";
import { useVhostNames } from "../forms/fields";
import { percentEncode } from "../text/percentEncoding";
import { printable } from "../text/untrusted";

/** The navigation carries the last choice over to the other lists. */
export const lastVhost = signal("");

/** The path of a listing, limited to the vhost that the URL names. */
export function scoped(listing: string): string {
  const vhost = percentEncode(queryValue("vhost"));
  if (!vhost) return listing;
  return ["connections", "channels"].includes(listing)
    ? `vhosts/${vhost}/${listing}`
    : `${listing}/${vhost}`;
}

function choose(vhost: string) {
  lastVhost.value = vhost;
  changeQuery({ vhost, page: null });
}

export function VhostFilter() {
  const current = queryValue("vhost");
  const names = new Set(["", ...useVhostNames(), current]);
  return (
    <select
      class="vhost-filter"
      aria-label="Show virtual host"
      value={current}
      onChange={(event) => choose(event.currentTarget.value)}
    >
      {[...names].map((name) => (
        <option key={name} value={name}>
          {printable(name) || "All virtual hosts"}
        </option>
      ))}
    </select>
  );
}
