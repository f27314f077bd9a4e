import type { FieldTable, InVhost } from "../api/types";
import { encoded } from "../browser/location";
import { Icon } from "../components/Icon";
import { ExchangeLink, QueueLink } from "../components/links";
import { codeColumn, fieldsColumn } from "../lists/columns";

export type EndKind = "queue" | "exchange";

export interface Binding {
  vhost: string;
  source: string;
  destination: string;
  destination_type: EndKind;
  routing_key: string;
  arguments: FieldTable;
  properties_key: string;
}

export type BindingEnds = Pick<Binding, "vhost" | "source" | "destination" | "destination_type">;

export const bindingsPath = ({ vhost, source, destination, destination_type: kind }: BindingEnds) =>
  encoded`bindings/${vhost}/e/${source}/${kind === "queue" ? "q" : "e"}/${destination}`;

export function EndLink({ kind, ...id }: InVhost & { kind: EndKind }) {
  return (
    <span class="binding-end">
      <Icon name={kind} />
      <span class="visually-hidden">{kind}</span>
      {kind === "queue" ? <QueueLink {...id} /> : <ExchangeLink {...id} />}
    </span>
  );
}

export const sourceLink = ({ vhost, source }: Binding) => (
  <EndLink kind="exchange" vhost={vhost} name={source} />
);

export const destinationLink = (binding: Binding) => (
  <EndLink kind={binding.destination_type} vhost={binding.vhost} name={binding.destination} />
);

export const sourceColumn = { label: "From", field: "source", render: sourceLink };
export const destinationColumn = { label: "To", field: "destination", render: destinationLink };
export const bindingColumns = [
  codeColumn("Routing key", "routing_key"),
  fieldsColumn("Arguments", "arguments"),
];
