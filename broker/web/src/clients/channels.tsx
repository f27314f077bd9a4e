import type { InVhost, MessageStats } from "../api/types";
import { encoded } from "../browser/location";
import { RatesChart } from "../charts/common";
import { withSamples } from "../charts/range";
import { ChannelLink, ConnectionLink, NodeLink, UserLink, VhostLink } from "../components/links";
import { Card, ObjectPage, Page } from "../components/Page";
import { State } from "../components/status";
import { Facts, Figures } from "../components/values";
import {
  type Column,
  numberColumn,
  optional,
  rateColumn,
  stateColumn,
  vhostColumn,
} from "../lists/columns";
import { List } from "../lists/List";
import { scoped, VhostFilter } from "../lists/VhostFilter";
import { ConsumersCard } from "./consumers";

interface Channel extends InVhost {
  user: string;
  node: string;
  state: string;
  confirm: boolean;
  transactional: boolean;
  prefetch_count: number;
  global_prefetch_count: number;
  consumer_count: number;
  messages_unacknowledged: number;
  messages_unconfirmed: number;
  messages_uncommitted: number;
  acks_uncommitted: number;
  connection_details: { name: string };
  message_stats?: MessageStats;
}

function modeOf({ confirm, transactional }: Channel) {
  if (transactional) return "transactional";
  return confirm ? "confirm" : null;
}

const columns: Column<Channel>[] = [
  { label: "Channel", field: "name", render: ({ name }) => <ChannelLink name={name} /> },
  vhostColumn,
  { label: "User", field: "user" },
  optional({ label: "Node", field: "node" }),
  { label: "Mode", field: "confirm", render: modeOf, exported: modeOf },
  stateColumn,
  optional(numberColumn("Consumers", "consumer_count")),
  optional(numberColumn("Unconfirmed", "messages_unconfirmed")),
  numberColumn("Prefetch", "prefetch_count"),
  numberColumn("Unacked", "messages_unacknowledged"),
  rateColumn("Publish", "publish"),
  optional(rateColumn("Confirm", "confirm")),
  optional(rateColumn("Unroutable", "drop_unroutable")),
  rateColumn("Deliver", "deliver_get"),
  rateColumn("Ack", "ack"),
];

export function ChannelList(props: { title?: string; path: string }) {
  return (
    <List
      {...props}
      noun="channels"
      columns={columns}
      extraFields={["transactional"]}
      filterBy={["name", "user"]}
      empty="Open a channel in a connected client, and it appears here."
    />
  );
}

export function ChannelsPage() {
  return (
    <Page title="Channels" actions={<VhostFilter ofClients />}>
      <ChannelList path={scoped("channels")} />
    </Page>
  );
}

export function ChannelPage({ name }: { name: string }) {
  return (
    <ObjectPage<Channel>
      title={name}
      parent={["Channels", "#/channels"]}
      path={withSamples(encoded`channels/${name}`, "msg_rates")}
      summary={(channel) => (
        <>
          <State state={channel.state} />
          in <VhostLink name={channel.vhost} />
        </>
      )}
    >
      {(channel) => (
        <>
          <Figures
            values={{
              Unacked: channel.messages_unacknowledged,
              Unconfirmed: channel.messages_unconfirmed,
              Prefetch: channel.prefetch_count || "Unlimited",
              Consumers: channel.consumer_count,
            }}
          />
          <div class="columns">
            <RatesChart stats={channel.message_stats} />
            <Card title="Details">
              <Facts
                values={{
                  Connection: <ConnectionLink name={channel.connection_details.name} />,
                  User: <UserLink name={channel.user} />,
                  Node: <NodeLink name={channel.node} />,
                  Mode: modeOf(channel),
                  "Global prefetch": channel.global_prefetch_count || "Unlimited",
                  "Uncommitted messages": channel.messages_uncommitted,
                  "Uncommitted acks": channel.acks_uncommitted,
                }}
              />
            </Card>
          </div>
          <ConsumersCard field="channel_details.name" owner={channel} />
        </>
      )}
    </ObjectPage>
  );
}
