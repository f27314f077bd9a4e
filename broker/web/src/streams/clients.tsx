// The publishers and subscriptions of the stream protocol.

import type { InVhost } from "../api/types";
import { encoded } from "../browser/location";
import { ConnectionLink, QueueLink } from "../components/links";
import { State } from "../components/status";
import { type Column, clipped, fieldsColumn, numberColumn, optional } from "../lists/columns";
import { List } from "../lists/List";
import { formatRate } from "../text/format";
import { type Lagging, lagColumn } from "./lag";

interface StreamClient {
  queue: InVhost;
  connection_details: { name: string };
}

interface Subscription extends StreamClient, Lagging {
  activity_status: string;
}

const streamColumn = clipped<StreamClient>({
  label: "Stream",
  field: "queue.name",
  render: ({ queue }) => <QueueLink {...queue} />,
});

const connectionColumn = clipped<StreamClient>({
  label: "Connection",
  field: "connection_details.name",
  render: (row) => <ConnectionLink name={row.connection_details.name} />,
});

const subscriptionColumns: Column<Subscription>[] = [
  { label: "ID", field: "subscription_id" },
  streamColumn,
  clipped({ label: "Name", field: "properties.name" }),
  {
    label: "State",
    field: "activity_status",
    render: (row) => <State state={row.behind ? "behind" : row.activity_status} />,
  },
  optional(fieldsColumn("Properties", "properties")),
  numberColumn("Offset", "offset"),
  lagColumn("Lag", "offset_lag"),
  numberColumn("Credit", "credits"),
  numberColumn("Delivered", "consumed"),
  numberColumn("Rate", "consumed_details.rate", formatRate),
];

/** `owner` is the column that differs between the rows. */
function Publishers({ path, owner }: { path: string; owner: Column<StreamClient> }) {
  return (
    <List<StreamClient>
      title="Publishers"
      noun="publishers"
      path={path}
      columns={[
        { label: "ID", field: "publisher_id" },
        owner,
        clipped({ label: "Name", field: "reference" }),
        numberColumn("Published", "published"),
        numberColumn("Confirmed", "confirmed"),
        numberColumn("Refused", "errored"),
        numberColumn("Rate", "published_details.rate", formatRate),
      ]}
      identity={["connection_details.name", "publisher_id"]}
      extraFields={["queue.vhost"]}
      filterBy={["reference", owner.field]}
      empty="Only the publishers of the stream protocol are listed here."
    />
  );
}

export function StreamPublishers({ vhost, name }: InVhost) {
  return <Publishers path={encoded`stream/publishers/${vhost}/${name}`} owner={connectionColumn} />;
}

export function ConnectionStreams({ vhost, name }: InVhost) {
  const path = encoded`stream/connections/${vhost}/${name}`;
  return (
    <>
      <Publishers path={`${path}/publishers`} owner={streamColumn} />
      <List
        title="Subscriptions"
        noun="subscriptions"
        prefix="subscriptions_"
        path={`${path}/consumers`}
        columns={subscriptionColumns}
        identity={["subscription_id"]}
        extraFields={["queue.vhost", "behind"]}
        filterBy={["queue.name", "properties.name"]}
        empty="This connection reads no stream."
      />
    </>
  );
}
