import { useLayoutEffect } from "preact/hooks";
import { currentView, withQuery } from "../browser/location";
import { Button } from "../components/Button";
import { Icon, type IconName } from "../components/Icon";
import { notifyFailure } from "../components/Toasts";
import { findOutAboutKafka, isKafkaInUse } from "../kafka/model";
import { lastVhost } from "../lists/VhostFilter";
import { ProblemCount } from "../overview/Problems";
import { signOutWithProvider } from "../session/oauth";
import { session } from "../session/session";
import { Name } from "../text/untrusted";
import { mayOpen } from "./routes";

type Item = [label: string, path: string, icon: IconName];

const groups: Record<string, Item[]> = {
  "": [
    ["Overview", "/", "overview"],
    ["Cluster", "/cluster", "cluster"],
  ],
  Messaging: [
    ["Queues", "/queues", "queue"],
    ["Streams", "/streams", "stream"],
    ["Kafka topics", "/kafka-topics", "topic"],
    ["Retained messages", "/retained", "retained"],
    ["Exchanges", "/exchanges", "exchange"],
    ["Routing tester", "/routing", "route"],
    ["Shovels", "/shovels", "shovel"],
    ["Federation", "/federation", "federation"],
  ],
  Clients: [
    ["Connections", "/connections", "connection"],
    ["Channels", "/channels", "channel"],
    ["Consumers", "/consumers", "consumer"],
    ["Kafka groups", "/kafka-groups", "group"],
    ["Kafka transactions", "/kafka-transactions", "transaction"],
    ["MQTT sessions", "/mqtt-sessions", "device"],
  ],
  Admin: [
    ["Users", "/users", "user"],
    ["Virtual hosts", "/vhosts", "vhost"],
    ["Policies", "/policies", "policy"],
    ["Usage", "/usage", "usage"],
    ["Limits", "/limits", "limit"],
    ["Feature flags", "/feature-flags", "flag"],
    ["Definitions", "/definitions", "file"],
    ["Archive", "/archive", "archive"],
  ],
};

/** Pages that have no item of their own. */
const parents: Record<string, string> = {
  "/nodes": "/cluster",
  "/cluster-name": "/cluster",
  "/dynamic-shovels": "/shovels",
  "/federation-upstreams": "/federation",
  "/operator-policies": "/policies",
  "/deprecated-features": "/feature-flags",
};

function ItemLink({ item: [label, path, icon] }: { item: Item }) {
  if (!mayOpen(path) || (path.startsWith("/kafka-") && !isKafkaInUse.value)) return null;
  const section = `/${currentView.value.path.split("/")[1]}`;
  return (
    <a
      href={withQuery(`#${path}`, { vhost: lastVhost.value })}
      aria-current={(parents[section] ?? section) === path && "page"}
    >
      <Icon name={icon} />
      <span class="grow">{label}</span>
      {path === "/" && <ProblemCount />}
    </a>
  );
}

export function Sidebar() {
  useLayoutEffect(findOutAboutKafka, []);
  if (!session.value) return null;
  return (
    <nav class="sidebar" aria-label="Main">
      <div class="brand">
        <img src="icon.svg" alt="" width="30" height="30" />
        <div>
          <strong>Warren</strong>
          <small>
            <Name>{session.value.cluster_name}</Name>
          </small>
        </div>
      </div>
      {Object.entries(groups).map(([title, items]) => (
        <div class="sidebar-group" key={title}>
          {title && <small>{title}</small>}
          {items.map((item) => (
            <ItemLink key={item} item={item} />
          ))}
        </div>
      ))}
      <div class="account">
        <Name>{session.value.name}</Name>
        <Button kind="quiet" onClick={() => signOutWithProvider().catch(notifyFailure)}>
          Sign out
        </Button>
      </div>
    </nav>
  );
}
