import { api } from "../api/client";
import { changeQuery, encoded, queryValue, withQuery } from "../browser/location";
import {
  ConnectionLink,
  Link,
  NodeLink,
  QueueLink,
  UserLink,
  VhostLink,
} from "../components/links";
import { Card, ObjectPage, Page } from "../components/Page";
import { Badge, Badges } from "../components/status";
import { Facts, Figures } from "../components/values";
import { ConfirmButton } from "../forms/dialogs";
import { type Column, codeColumn, numberColumn, optional, vhostColumn } from "../lists/columns";
import { List } from "../lists/List";
import { scoped, VhostFilter } from "../lists/VhostFilter";
import { isAdministrator, isDenied } from "../session/access";
import { session as signedIn } from "../session/session";
import { counted, formatDuration, formatTime } from "../text/format";
import { Name } from "../text/untrusted";
import { Payload, type WithPayload } from "./Payload";

interface Will extends Partial<WithPayload> {
  delay_interval: number;
  due_at: number | null;
  /** Missing if the user may not read the topic. */
  topic?: string;
  qos?: number;
  retain?: boolean;
  user?: string;
}

interface Session {
  vhost: string;
  client_id: string;
  state: "online" | "offline";
  imported: boolean;
  node: string | null;
  user: string | null;
  connection: string | null;
  protocol: string | null;
  connected_at: number | null;
  subscriptions: number;
  queues: string[];
  messages: number | null;
  messages_unacknowledged: number | null;
  expiry_interval: number | null;
  expires_at: number | null;
  has_will: boolean;
  will?: Will | null;
  qos2_from_client?: number;
  qos2_to_client?: number;
}

const neverExpires = 2 ** 32 - 1;

const pathOf = (vhost: string, clientId: string) =>
  encoded`warren/mqtt-sessions/${vhost}/${clientId}`;

function expiryOf({ expires_at: time, expiry_interval: interval }: Session) {
  if (time !== null) return formatTime(time * 1000);
  if (interval === null) return "As its queues do";
  if (interval === neverExpires) return "Never";
  return interval === 0 ? "On disconnect" : `After ${formatDuration(interval * 1000)} offline`;
}

function StateBadge({ state }: Pick<Session, "state">) {
  return <Badge tone={state === "online" ? "good" : undefined}>{state}</Badge>;
}

const unsortable = <Row,>(column: Column<Row>): Column<Row> => ({ ...column, unsortable: true });

const columns: Column<Session>[] = [
  {
    label: "Client ID",
    field: "client_id",
    render: ({ vhost, client_id: id }) => (
      <Link href={encoded`#/mqtt-sessions/${vhost}/${id}`}>{id}</Link>
    ),
  },
  vhostColumn,
  { label: "State", field: "state", render: ({ state }) => <StateBadge state={state} /> },
  unsortable({ label: "User", field: "user" }),
  optional(unsortable({ label: "Connection", field: "connection" })),
  optional(unsortable({ label: "Node", field: "node" })),
  unsortable(numberColumn("Subscriptions", "subscriptions")),
  unsortable(numberColumn("Queued", "messages")),
  { label: "Expires", field: "expires_at", render: expiryOf, exported: expiryOf },
  unsortable({ label: "Will", field: "has_will" }),
];

export function MqttSessionsPage() {
  const state = queryValue("state");
  const filters = (
    <>
      <select
        aria-label="Show state"
        value={state}
        onChange={(event) => changeQuery({ state: event.currentTarget.value, page: null })}
      >
        <option value="">Online and offline</option>
        <option value="online">Online</option>
        <option value="offline">Offline</option>
      </select>
      <VhostFilter />
    </>
  );
  return (
    <Page title="MQTT sessions" actions={filters}>
      <List
        noun="sessions"
        path={withQuery(scoped("warren/mqtt-sessions"), { state })}
        columns={columns}
        identity={["vhost", "client_id"]}
        extraFields={["expiry_interval"]}
        empty="An MQTT client's session appears here while it is connected, and then until it expires."
      />
    </Page>
  );
}

function Actions({ session }: { session: Session }) {
  const { vhost, client_id: id, state, user, queues } = session;
  const path = pathOf(vhost, id);
  const judged = queues.length > 0 ? queues : [`mqtt-subscription-${id}qos1`];
  const mayDelete = isAdministrator() || !judged.some((name) => isDenied(vhost, "configure", name));
  return (
    <>
      {state === "online" && (isAdministrator() || user === signedIn.value?.name) && (
        <ConfirmButton
          title="Disconnect"
          action={() => api.delete(`${path}/connection`)}
          success="Client disconnected."
          next={session.expiry_interval === 0 ? "#/mqtt-sessions" : undefined}
        >
          This closes the connection of <Name>{id}</Name>.{" "}
          {session.expiry_interval === 0
            ? "Its session ends with it, and its queued messages are lost."
            : "Its session stays until it expires."}
          {session.has_will && " Its will is published, unless it returns within the will's delay."}
        </ConfirmButton>
      )}
      {mayDelete && (
        <ConfirmButton
          label="Delete"
          title="Delete session"
          action={() => api.delete(path)}
          success="Session deleted."
          next="#/mqtt-sessions"
        >
          This deletes the session of <Name>{id}</Name> with{" "}
          {counted(session.subscriptions, "subscription")} and{" "}
          {counted(session.messages ?? undefined, "queued message")}.
          {state === "online" && " The client is disconnected."}
          {session.has_will && " Its will is published at once."}
        </ConfirmButton>
      )}
    </>
  );
}

function DetailsCard({ session }: { session: Session }) {
  const { vhost, user, connection, node, connected_at: since, queues } = session;
  return (
    <Card title="Details">
      <Facts
        values={{
          User: user === null ? undefined : <UserLink name={user} />,
          Connection: connection === null ? undefined : <ConnectionLink name={connection} />,
          Node: node === null ? undefined : <NodeLink name={node} />,
          "Connected at": since === null ? undefined : formatTime(since),
          Expires: expiryOf(session),
          ...Object.fromEntries(
            queues.map((name) => [
              name.endsWith("0") ? "Queue for QoS 0" : "Queue for QoS 1 and 2",
              <QueueLink key={name} vhost={vhost} name={name} />,
            ]),
          ),
          "Open QoS 2 exchanges": `${session.qos2_from_client} from the client, ${session.qos2_to_client} to it`,
        }}
      />
    </Card>
  );
}

function WillCard({ will }: { will?: Will | null }) {
  if (!will)
    return (
      <Card title="Will">
        <p class="card-body muted">None.</p>
      </Card>
    );
  return (
    <Card title="Will">
      <Facts
        values={{
          Topic: will.topic ?? "Hidden: your user may not read it",
          QoS: will.qos,
          Retain: will.retain,
          "Set by": will.user,
          Delay: formatDuration(will.delay_interval * 1000),
          "Due at": will.due_at === null ? undefined : formatTime(will.due_at * 1000),
        }}
      />
      {will.payload && <Payload of={will as WithPayload} />}
    </Card>
  );
}

const subscriptionColumns: Column<unknown>[] = [
  codeColumn("Topic filter", "name"),
  { label: "QoS", field: "qos" },
  { label: "No local", field: "no_local" },
  { label: "Retain as published", field: "retain_as_published" },
  { label: "Retain handling", field: "retain_handling" },
  { label: "Identifier", field: "id" },
];

export function MqttSessionPage({ vhost, clientId }: { vhost: string; clientId: string }) {
  const path = pathOf(vhost, clientId);
  return (
    <ObjectPage<Session>
      title={clientId}
      parent={["MQTT sessions", "#/mqtt-sessions"]}
      path={path}
      summary={({ state, protocol, imported }) => (
        <>
          <StateBadge state={state} />
          {(protocol || imported) && <Badges labels={[protocol ?? "imported"]} />}
          in <VhostLink name={vhost} />
        </>
      )}
      actions={(session) => <Actions session={session} />}
    >
      {(session) => (
        <>
          <Figures
            values={{
              Subscriptions: session.subscriptions,
              Queued: session.messages,
              Unacked: session.messages_unacknowledged,
            }}
          />
          <div class="columns">
            <DetailsCard session={session} />
            <WillCard will={session.will} />
          </div>
          <List
            title="Subscriptions"
            noun="subscriptions"
            path={`${path}/subscriptions`}
            columns={subscriptionColumns}
            identity={["name"]}
            empty="The client has not subscribed to anything."
          />
        </>
      )}
    </ObjectPage>
  );
}
