import { api } from "../api/client";
import type { InVhost } from "../api/types";
import { UnlessAllPaused } from "../archive/pausedLinks";
import { changeQuery, encoded, queryValue } from "../browser/location";
import { Button } from "../components/Button";
import { ExchangeLink, NodeLink, PolicyLink, QueueLink } from "../components/links";
import { State } from "../components/status";
import { notifyOutcome } from "../components/Toasts";
import { Value } from "../components/values";
import { type Column, clipped, numberColumn, optional, vhostColumn } from "../lists/columns";
import { List } from "../lists/List";
import { scoped } from "../lists/VhostFilter";
import { mayMakePolicy } from "../session/access";
import { formatRate, formatTime } from "../text/format";
import { Name } from "../text/untrusted";
import { PauseButton } from "./upstreams";

/** `name` is that of the federated exchange or queue. */
interface FederationLink extends InVhost {
  id: string;
  type: "exchange" | "queue";
  node: string;
  upstream: string;
  policy: string;
  uri: string;
  status: string;
  paused: boolean;
  upstream_exchange?: string;
  upstream_queue?: string;
  error?: string;
  last_error?: string;
  last_error_ms?: number;
  last_message_ms?: number;
}

const stateOf = (link: FederationLink) => (link.paused ? "paused" : link.status);

const columns: Column<FederationLink>[] = [
  {
    label: "Exchange or queue",
    field: "name",
    clipped: true,
    render: ({ type, vhost, name }) => (
      <>
        {type === "queue" ? (
          <QueueLink vhost={vhost} name={name} />
        ) : (
          <ExchangeLink vhost={vhost} name={name} />
        )}
        <small>{type}</small>
      </>
    ),
  },
  clipped(vhostColumn),
  {
    label: "Upstream",
    field: "upstream",
    clipped: true,
    render: (link) => (
      <>
        <Name>{link.upstream}</Name>
        <small>
          <Value value={link.upstream_exchange ?? link.upstream_queue} />
        </small>
      </>
    ),
  },
  {
    label: "State",
    field: "status",
    render: (link) => <State state={stateOf(link)} />,
    exported: stateOf,
  },
  numberColumn("Backlog", "backlog"),
  numberColumn("Rate", "rate", formatRate),
  {
    label: "Last error",
    field: "last_error",
    clipped: true,
    render: ({ error, last_error, last_error_ms }) =>
      (error ?? last_error) && (
        <>
          <span class={error ? undefined : "muted"}>
            <Value value={error ?? last_error} />
          </span>
          {last_error_ms && <small>{formatTime(last_error_ms)}</small>}
        </>
      ),
  },
  optional(numberColumn("Messages", "messages")),
  optional(numberColumn("Last message", "last_message_ms", formatTime)),
  optional({ label: "URI", field: "uri" }),
  optional({
    label: "Policy",
    field: "policy",
    render: ({ vhost, policy }) => <PolicyLink vhost={vhost} name={policy} />,
  }),
  optional({ label: "Node", field: "node", render: ({ node }) => <NodeLink name={node} /> }),
  optional({ label: "ID", field: "id" }),
];

function restart({ vhost, id, node }: FederationLink) {
  // Any node restarts any link, and a link may have none at the moment.
  const path = encoded`federation-links/vhost/${vhost}/${id}/${node || "any"}/restart`;
  return notifyOutcome(api.delete(path), "The link is restarting.");
}

function rowActions(link: FederationLink) {
  if (!mayMakePolicy(link.vhost)) return null;
  if (link.paused)
    return (
      <UnlessAllPaused>
        <PauseButton vhost={link.vhost} name={link.upstream} paused />
      </UnlessAllPaused>
    );
  return <Button onClick={() => restart(link)}>Restart</Button>;
}

export function Links() {
  const onlyDown = queryValue("down") !== "";
  return (
    <List
      title="Links"
      noun="links"
      path={scoped("federation-links") + (onlyDown ? "/state/down" : "")}
      columns={columns}
      identity={["vhost", "id"]}
      extraFields={[
        "type",
        "paused",
        "error",
        "last_error_ms",
        "upstream_exchange",
        "upstream_queue",
      ]}
      filterBy={["name", "upstream", "status", "node", "last_error"]}
      rowActions={rowActions}
      actions={
        <label class="check muted">
          <input
            type="checkbox"
            checked={onlyDown}
            onChange={() => changeQuery({ down: !onlyDown, page: null })}
          />
          Only links that are down
        </label>
      }
      empty={
        onlyDown
          ? "No link is down or paused."
          : "A policy with the key federation-upstream links each matching exchange or queue."
      }
    />
  );
}
