import type { Paged } from "../api/types";
import type { Query } from "../browser/location";
import { Button } from "../components/Button";
import { formatCount } from "../text/format";

const smallestSize = 25;
const sizes = [smallestSize, 50, 100, 250];

export function Pager({
  paged,
  change,
}: {
  paged: Paged<unknown>;
  change: (query: Query) => void;
}) {
  const { page, page_size: size, page_count: pages, filtered_count: total, items } = paged;
  if (total <= smallestSize && pages <= 1) return null;
  const skipped = (page - 1) * size;
  return (
    <footer class="toolbar">
      <span class="grow muted">
        {formatCount(skipped + 1)}–{formatCount(skipped + items.length)} of {formatCount(total)}
      </span>
      <select
        aria-label="Rows per page"
        value={size}
        onChange={(event) => change({ size: event.currentTarget.value })}
      >
        {sizes.map((rows) => (
          <option key={rows} value={rows}>
            {rows} rows
          </option>
        ))}
      </select>
      <Button disabled={page <= 1} onClick={() => change({ page: 1 })}>
        First
      </Button>
      <Button disabled={page <= 1} onClick={() => change({ page: page - 1 })}>
        Previous
      </Button>
      <Button disabled={page >= pages} onClick={() => change({ page: page + 1 })}>
        Next
      </Button>
      <Button disabled={page >= pages} onClick={() => change({ page: pages })}>
        Last
      </Button>
    </footer>
  );
}
