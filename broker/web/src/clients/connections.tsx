import { api } from "../api/client";
import type { FieldTable, InVhost, Traffic } from "../api/types";
import { encoded, withQuery } from "../browser/location";
import { Chart } from "../charts/Chart";
import { withSamples } from "../charts/range";
import { rateSeries } from "../charts/series";
import { ConnectionLink, NodeLink, UserLink, VhostLink } from "../components/links";
import { Card, ObjectPage, Page } from "../components/Page";
import { Badges, State } from "../components/status";
import { Facts, Fields } from "../components/values";
import { DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { TextField } from "../forms/fields";
import { type Column, numberColumn, optional, stateColumn, vhostColumn } from "../lists/columns";
import { List } from "../lists/List";
import { scoped, VhostFilter } from "../lists/VhostFilter";
import { isAdministrator } from "../session/access";
import { session } from "../session/session";
import { ConnectionStreams } from "../streams/clients";
import { counted, formatByteRate, formatBytes, formatTime } from "../text/format";
import { Name } from "../text/untrusted";
import { ChannelList } from "./channels";
import { Sessions } from "./sessions";

interface Connection extends InVhost, Traffic {
  user_provided_name?: string;
  container_id?: string;
  user: string;
  node: string;
  state: string;
  protocol: string;
  auth_mechanism: string;
  ssl: boolean;
  ssl_protocol: string | null;
  ssl_cipher: string | null;
  peer_cert_subject: string | null;
  channels: number;
  channel_max: number;
  frame_max: number;
  timeout: number;
  connected_at: number;
  client_properties: FieldTable;
}

const columns: Column<Connection>[] = [
  { label: "Name", field: "name", render: ({ name }) => <ConnectionLink name={name} /> },
  { label: "Client name", field: "user_provided_name" },
  vhostColumn,
  { label: "User", field: "user" },
  optional({ label: "Node", field: "node" }),
  stateColumn,
  { label: "TLS", field: "ssl" },
  { label: "Protocol", field: "protocol" },
  optional({ label: "Container ID", field: "container_id" }),
  optional({ label: "MQTT client ID", field: "client_properties.client_id" }),
  optional({ label: "Library", field: "client_properties.product" }),
  numberColumn("Channels", "channels"),
  numberColumn("From client", "recv_oct_details.rate", formatByteRate),
  numberColumn("To client", "send_oct_details.rate", formatByteRate),
  optional(numberColumn("Heartbeat", "timeout")),
  optional(numberColumn("Connected at", "connected_at", formatTime)),
];

const searched = [
  "name",
  "user",
  "user_provided_name",
  "container_id",
  "client_properties.client_id",
];

export function ConnectionsPage() {
  return (
    <Page title="Connections" actions={<VhostFilter ofClients />}>
      <List
        noun="connections"
        path={scoped("connections")}
        columns={columns}
        filterBy={searched}
        empty="Connect a client to any node, and it appears here."
      />
    </Page>
  );
}

function CloseButton({ name, user, channels, protocol }: Connection) {
  if (!isAdministrator() && user !== session.value?.name) return null;
  const close = (form: FormValues) =>
    api.delete(withQuery(encoded`connections/${name}`, { reason: form.text("reason") }));
  return (
    <DialogButton label="Close connection" kind="danger">
      <FormDialog
        destructive
        title="Close connection"
        submit="Force close"
        action={close}
        success="Connection closed."
        next="#/connections"
      >
        {protocol === "stream" ? (
          <p>
            This closes <Name>{name}</Name>, and ends its publishers and subscriptions.
          </p>
        ) : (
          <p>
            This closes <Name>{name}</Name> and its {counted(channels, "channel")}. Its exclusive
            queues are deleted with their messages. Its unacknowledged messages are requeued.
          </p>
        )}
        <TextField label="Reason" name="reason" hint="The client receives this text." />
      </FormDialog>
    </DialogButton>
  );
}

function DetailsCard({ connection }: { connection: Connection }) {
  return (
    <Card title="Details">
      <Facts
        values={{
          User: <UserLink name={connection.user} />,
          Node: <NodeLink name={connection.node} />,
          "Container ID": connection.container_id,
          "Connected at": formatTime(connection.connected_at),
          Authentication: connection.auth_mechanism,
          TLS: connection.ssl && `${connection.ssl_protocol}, ${connection.ssl_cipher}`,
          "Client certificate": connection.peer_cert_subject ?? undefined,
          Heartbeat: connection.timeout ? `${connection.timeout} s` : "Off",
          "Frame limit": formatBytes(connection.frame_max),
          "Channel limit": connection.protocol.startsWith("AMQP")
            ? connection.channel_max
            : undefined,
        }}
      />
    </Card>
  );
}

function ConnectionParts({ connection, path }: { connection: Connection; path: string }) {
  const { protocol, vhost, name } = connection;
  if (protocol === "stream") return <ConnectionStreams vhost={vhost} name={name} />;
  if (protocol === "AMQP 1-0") return <Sessions path={`${path}/sessions`} vhost={vhost} />;
  return <ChannelList title="Channels" path={`${path}/channels`} />;
}

export function ConnectionPage({ name }: { name: string }) {
  const path = encoded`connections/${name}`;
  return (
    <ObjectPage<Connection>
      title={name}
      parent={["Connections", "#/connections"]}
      path={withSamples(path, "data_rates")}
      summary={(connection) => (
        <>
          <State state={connection.state} />
          <Badges labels={[connection.user_provided_name, connection.protocol]} />
          in <VhostLink name={connection.vhost} />
        </>
      )}
      actions={(connection) => <CloseButton {...connection} />}
    >
      {(connection) => (
        <>
          <div class="columns">
            <Chart
              title="Data rates"
              unit="byteRate"
              series={[
                rateSeries("From client", connection.recv_oct_details),
                rateSeries("To client", connection.send_oct_details),
              ]}
            />
            <DetailsCard connection={connection} />
          </div>
          <ConnectionParts connection={connection} path={path} />
          <Card title="Client properties">
            <Fields table={connection.client_properties} />
          </Card>
        </>
      )}
    </ObjectPage>
  );
}
