import { useLayoutEffect, useState } from "preact/hooks";
import { useLive } from "../api/hooks";
import type { FieldTable, InVhost, Paged } from "../api/types";
import { encoded, type Query, withQuery } from "../browser/location";
import { ChannelLink, ConnectionLink, Link, QueueLink, UserLink } from "../components/links";
import { Card, ObjectPage, Page } from "../components/Page";
import { Empty, Pending, State } from "../components/status";
import { Facts, InlineFields } from "../components/values";
import { type Column, clipped, fieldsColumn, numberColumn, optional } from "../lists/columns";
import { List } from "../lists/List";
import { Pager } from "../lists/Pager";
import { Table } from "../lists/Table";
import { scoped, VhostFilter } from "../lists/VhostFilter";
import { Lag, type Lagging, lagColumn } from "../streams/lag";
import {
  formatCount,
  formatDuration,
  formatPercent,
  formatRate,
  formatSeconds,
} from "../text/format";

export interface Consumer extends Lagging {
  consumer_tag: string;
  queue: InVhost;
  channel_details: { name: string; connection_name: string; user: string };
  ack_required: boolean;
  exclusive: boolean;
  activity_status: string;
  prefetch_count: number;
  consumer_timeout?: number;
  arguments: FieldTable;
  /** These are null if they are unknown. */
  client_name: string | null;
  messages_unacknowledged?: number;
  held_seconds?: number;
  deliver_rate?: number;
  ack_rate?: number;
  capacity?: number;
  offset?: number;
  offset_lag?: number;
}

const identity = ["channel_details.name", "consumer_tag"];
const advice = "Subscribe to a queue from a client, and the consumer appears here.";

/** A client without a name is shown by its address. */
function ClientLink({ client_name: name, channel_details: channel }: Consumer) {
  const address = channel.connection_name.split(" -> ")[0];
  return <Link href={encoded`#/connections/${channel.connection_name}`}>{name ?? address}</Link>;
}

/** A subscription of the stream protocol has its connection in place of a channel. */
const hasChannel = ({ channel_details: one }: Consumer) => one.name !== one.connection_name;

function ConsumerState({ behind, activity_status: status }: Consumer) {
  return <State state={behind ? "behind" : status} />;
}

const columns: Column<Consumer>[] = [
  clipped({
    label: "Consumer tag",
    field: "consumer_tag",
    render: ({ queue, consumer_tag: tag }) => (
      <Link href={encoded`#/consumers/${queue.vhost}/${queue.name}/${tag}`}>{tag}</Link>
    ),
  }),
  clipped({ label: "Client", field: "client_name", render: (one) => <ClientLink {...one} /> }),
  clipped({ label: "Queue", field: "queue.name", render: ({ queue }) => <QueueLink {...queue} /> }),
  clipped({ label: "Virtual host", field: "queue.vhost" }),
  optional({
    label: "Channel",
    field: "channel_details.name",
    render: (one) => (hasChannel(one) ? <ChannelLink name={one.channel_details.name} /> : null),
  }),
  {
    label: "State",
    field: "activity_status",
    render: (consumer) => <ConsumerState {...consumer} />,
  },
  optional({ label: "Ack required", field: "ack_required" }),
  optional({ label: "Exclusive", field: "exclusive" }),
  optional(fieldsColumn("Arguments", "arguments")),
  numberColumn("Prefetch", "prefetch_count"),
  numberColumn("Unacked", "messages_unacknowledged"),
  numberColumn("Held for", "held_seconds", formatSeconds),
  optional(numberColumn("Offset", "offset")),
  lagColumn("Lag", "offset_lag"),
  numberColumn("Deliver", "deliver_rate", formatRate),
  optional(numberColumn("Ack", "ack_rate", formatRate)),
  numberColumn("Capacity", "capacity", formatPercent),
];

export function ConsumersPage() {
  return (
    <Page title="Consumers" actions={<VhostFilter ofClients />}>
      <List
        noun="consumers"
        path={scoped("consumers")}
        columns={columns}
        identity={identity}
        extraFields={["channel_details.connection_name", "behind"]}
        filterBy={["consumer_tag", "client_name", "queue.name"]}
        empty={advice}
      />
    </Page>
  );
}

/** The listing of the consumers in a vhost whose `field` is exactly `name`. */
function consumersWith(field: string, { vhost, name }: InVhost): string {
  const literal = name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  return withQuery(encoded`consumers/${vhost}`, {
    filter_by: field,
    use_regex: true,
    name: `(?-i)^${literal}\\z`,
  });
}

/** The consumers of a queue or a channel. They are paged, because there may be thousands. */
export function ConsumersCard({
  field,
  owner,
  ofStream,
}: {
  field: "queue.name" | "channel_details.name";
  owner: InVhost;
  /** Undefined if the consumers read different queues. */
  ofStream?: boolean;
}) {
  const [{ page, size }, setPaging] = useState<Query>({ page: 1, size: 50 });
  const { data, error } = useLive<Paged<Consumer>>(
    withQuery(consumersWith(field, owner), { page, page_size: size }),
  );
  const change = (query: Query) => setPaging({ page: 1, size, ...query });
  useLayoutEffect(() => {
    if (error && page !== 1) change({});
  });
  const omitted = [field, "queue.vhost", ofStream === false && "offset_lag"];
  const shown = columns.filter((column) =>
    column.field === "offset" ? ofStream : !column.optional && !omitted.includes(column.field),
  );
  return (
    <Card title="Consumers">
      {data?.items.length === 0 && <Empty title="No consumers">{advice}</Empty>}
      {data?.items[0] && (
        <Table label="consumers" columns={shown} rows={data.items} identity={identity} />
      )}
      {data ? <Pager paged={data} change={change} /> : <Pending error={error} />}
    </Card>
  );
}

function ConsumerCard({ consumer }: { consumer: Consumer }) {
  const channel = consumer.channel_details;
  return (
    <Card
      title={`On ${hasChannel(consumer) ? "channel" : "connection"} ${channel.name}`}
      actions={<ConsumerState {...consumer} />}
    >
      <Facts
        values={{
          Queue: <QueueLink {...consumer.queue} />,
          Client: consumer.client_name,
          Channel: hasChannel(consumer) ? <ChannelLink name={channel.name} /> : undefined,
          Connection: <ConnectionLink name={channel.connection_name} />,
          User: <UserLink name={channel.user} />,
          Offset: consumer.offset ?? undefined,
          Lag:
            consumer.offset_lag == null ? undefined : (
              <Lag records={consumer.offset_lag} behind={consumer.behind} />
            ),
          "Ack required": consumer.ack_required,
          "Ack timeout": formatDuration(consumer.consumer_timeout),
          Prefetch: consumer.prefetch_count || "Unlimited",
          Unacked: formatCount(consumer.messages_unacknowledged),
          "Held for": formatSeconds(consumer.held_seconds),
          "Deliver rate": formatRate(consumer.deliver_rate),
          "Ack rate": formatRate(consumer.ack_rate),
          Capacity: formatPercent(consumer.capacity),
          Exclusive: consumer.exclusive,
          Arguments: <InlineFields table={consumer.arguments} />,
        }}
      />
    </Card>
  );
}

/** A tag is unique only within a channel, so a queue can have several consumers with it. */
export function ConsumerPage({ queue, tag }: { queue: InVhost; tag: string }) {
  function cards(tagged: Consumer[]) {
    const consumers = tagged.filter((consumer) => consumer.queue.name === queue.name);
    if (consumers.length === 0)
      return (
        <Empty title="Not found">
          The consumer has ended. See the others of <QueueLink {...queue} />.
        </Empty>
      );
    return consumers.map((consumer) => (
      <ConsumerCard key={consumer.channel_details.name} consumer={consumer} />
    ));
  }
  return (
    <ObjectPage
      title={tag}
      parent={["Consumers", "#/consumers"]}
      path={consumersWith("consumer_tag", { vhost: queue.vhost, name: tag })}
    >
      {cards}
    </ObjectPage>
  );
}
