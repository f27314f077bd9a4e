import type { InVhost } from "../api/types";
import { exchangePath } from "../exchanges/model";
import { DialogButton } from "../forms/dialogs";
import { List } from "../lists/List";
import { queuePath } from "../queues/model";
import type { Access } from "../session/access";
import { BindDestinationDialog, BindSourceDialog, UnbindButton } from "./actions";
import { BindingGraph } from "./BindingGraph";
import {
  type Binding,
  bindingColumns,
  destinationColumn,
  type EndKind,
  sourceColumn,
} from "./model";

const identity = ["vhost", "source", "destination", "destination_type", "properties_key"];

const unbindButton = (binding: Binding) => <UnbindButton binding={binding} />;

function Incoming({
  kind,
  id,
  path,
  access,
}: {
  kind: EndKind;
  id: InVhost;
  path: string;
  access: Access;
}) {
  return (
    <List<Binding>
      title={`Bindings to this ${kind}`}
      noun="incoming bindings"
      prefix="in_"
      path={path}
      identity={identity}
      columns={[sourceColumn, ...bindingColumns]}
      filterBy={["source", "routing_key"]}
      empty="Add a binding to receive messages from another exchange."
      actions={
        access.write && (
          <DialogButton label="Add binding">
            <BindSourceDialog kind={kind} {...id} />
          </DialogButton>
        )
      }
      rowActions={access.write && unbindButton}
    />
  );
}

export function QueueBindings({ queue, access }: { queue: InVhost; access: Access }) {
  const path = `${queuePath(queue)}/bindings`;
  return (
    <>
      <BindingGraph kind="queue" name={queue.name} incoming={path} />
      <Incoming kind="queue" id={queue} path={path} access={access} />
    </>
  );
}

export function ExchangeBindings({ exchange, access }: { exchange: InVhost; access: Access }) {
  const incoming = `${exchangePath(exchange)}/bindings/destination`;
  const outgoing = `${exchangePath(exchange)}/bindings/source`;
  return (
    <>
      <BindingGraph kind="exchange" name={exchange.name} incoming={incoming} outgoing={outgoing} />
      <List<Binding>
        title="Bindings from this exchange"
        noun="outgoing bindings"
        path={outgoing}
        identity={identity}
        columns={[destinationColumn, ...bindingColumns]}
        filterBy={["destination", "routing_key"]}
        empty="Add a binding, so that messages reach a queue."
        actions={
          access.read && (
            <DialogButton label="Add binding">
              <BindDestinationDialog {...exchange} />
            </DialogButton>
          )
        }
        rowActions={access.read && unbindButton}
      />
      <Incoming kind="exchange" id={exchange} path={incoming} access={access} />
    </>
  );
}
