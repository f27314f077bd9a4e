// Draws a queue or exchange between its sources and its destinations.

import { useLive } from "../api/hooks";
import type { Paged } from "../api/types";
import { withQuery } from "../browser/location";
import { Icon } from "../components/Icon";
import { Card } from "../components/Page";
import { Code } from "../components/values";
import { formatCount } from "../text/format";
import { Name } from "../text/untrusted";
import { type Binding, destinationLink, type EndKind, sourceLink } from "./model";
import "./bindings.css";

const maxDrawn = 8;

/** The boxes of a side have equal heights, so the edges need no measurements. */
function Edges({ count }: { count: number }) {
  const ends = Array.from({ length: count }, (_, index) => ((index + 0.5) / count) * 100);
  return (
    <div class="graph-edges">
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
        <path d={ends.map((y) => `M0 50C50 50 50 ${y} 100 ${y}`).join("")} />
      </svg>
    </div>
  );
}

function Side({ side, path }: { side: "Sources" | "Destinations"; path: string }) {
  const { data } = useLive<Paged<Binding>>(withQuery(path, { page: 1, page_size: maxDrawn }));
  if (!data?.items.length) return null;
  const more = data.filtered_count - data.items.length;
  const link = side === "Sources" ? sourceLink : destinationLink;
  return (
    <div class="graph-side" data-side={side}>
      <Edges count={data.items.length + Math.sign(more)} />
      <ul aria-label={side}>
        {data.items.map((binding, index) => (
          <li class="graph-box" key={index}>
            {link(binding)}
            {binding.routing_key && <Code>{binding.routing_key}</Code>}
          </li>
        ))}
        {more > 0 && <li class="graph-box muted">and {formatCount(more)} more</li>}
      </ul>
    </div>
  );
}

interface Props {
  kind: EndKind;
  name: string;
  /** API paths of the bindings. */
  incoming: string;
  outgoing?: string;
}

export function BindingGraph({ kind, name, incoming, outgoing }: Props) {
  return (
    <Card title="Message flow">
      <div class="graph">
        <Side side="Sources" path={incoming} />
        <strong class="graph-box binding-end">
          <Icon name={kind} />
          <Name>{name}</Name>
        </strong>
        {outgoing && <Side side="Destinations" path={outgoing} />}
      </div>
    </Card>
  );
}
