import { useState } from "preact/hooks";
import { useLive } from "../api/hooks";
import { Button } from "../components/Button";
import { QueueLink } from "../components/links";
import { Card } from "../components/Page";
import { Empty, Pending } from "../components/status";
import { type Column, numberColumn } from "../lists/columns";
import { Table } from "../lists/Table";

interface IncomingLink {
  target_address: string | null;
}

interface OutgoingLink {
  queue_name: string;
}

interface Session {
  channel_number: number;
  incoming_links: IncomingLink[];
  outgoing_links: OutgoingLink[];
}

/** A connection may have thousands of links. */
const linksPerStep = 100;

const sessionColumns: Column<Session>[] = [
  { label: "Session", field: "channel_number" },
  numberColumn("Publishing links", "incoming_links.length"),
  numberColumn("Consuming links", "outgoing_links.length"),
  numberColumn("Server's window", "incoming_window"),
  numberColumn("Client's window", "remote_incoming_window"),
  numberColumn("Unsettled deliveries", "outgoing_unsettled_deliveries"),
];

const incomingColumns: Column<IncomingLink>[] = [
  {
    label: "Target",
    field: "target_address",
    render: (link) => link.target_address ?? "Set by each message",
  },
  { label: "Settle mode", field: "snd_settle_mode" },
  numberColumn("Unconfirmed", "unconfirmed_messages"),
];

function outgoingColumns(vhost: string): Column<OutgoingLink>[] {
  return [
    { label: "Source", field: "source_address" },
    {
      label: "Queue",
      field: "queue_name",
      render: ({ queue_name: name }) => (name ? <QueueLink vhost={vhost} name={name} /> : null),
    },
    { label: "Pre-settled", field: "send_settled" },
  ];
}

interface LinksProps<Row> {
  title: string;
  sessions: Session[];
  linksOf: (session: Session) => Row[];
  columns: Column<Row>[];
}

function LinksCard<Row>({ title, sessions, linksOf, columns }: LinksProps<Row>) {
  const [shown, setShown] = useState(linksPerStep);
  const rows = sessions.flatMap((session) =>
    linksOf(session).map((link) => ({ ...link, session: session.channel_number })),
  );
  if (rows.length === 0) return null;
  const more = rows.length > shown && (
    <Button onClick={() => setShown(shown + linksPerStep)}>Show more</Button>
  );
  return (
    <Card title={title} actions={more}>
      <Table<Row>
        label={title.toLowerCase()}
        columns={[
          { label: "Name", field: "link_name" },
          { label: "Session", field: "session" },
          ...columns,
          numberColumn("Delivery count", "delivery_count"),
          numberColumn("Credit", "credit"),
        ]}
        rows={rows.slice(0, shown)}
        identity={["session", "handle"]}
      />
    </Card>
  );
}

/** The sessions and links of an AMQP 1.0 connection. */
export function Sessions({ path, vhost }: { path: string; vhost: string }) {
  const { data, error } = useLive<Session[]>(path);
  if (!data) return <Pending error={error} />;
  return (
    <>
      <Card title="Sessions">
        {data.length === 0 ? (
          <Empty title="No sessions">A client needs a session to publish or consume.</Empty>
        ) : (
          <Table
            label="sessions"
            columns={sessionColumns}
            rows={data}
            identity={["channel_number"]}
          />
        )}
      </Card>
      <LinksCard
        title="Publishing links"
        sessions={data}
        linksOf={(session) => session.incoming_links}
        columns={incomingColumns}
      />
      <LinksCard
        title="Consuming links"
        sessions={data}
        linksOf={(session) => session.outgoing_links}
        columns={outgoingColumns(vhost)}
      />
    </>
  );
}
