import { useLive } from "../api/hooks";
import { withQuery } from "../browser/location";
import { NodeLink } from "../components/links";
import { Card } from "../components/Page";
import { Badge, Pending, State } from "../components/status";
import { Value } from "../components/values";
import { type Column, numberColumn } from "../lists/columns";
import { Table } from "../lists/Table";
import { formatBytes, formatCount, formatDuration, formatSeconds, missing } from "../text/format";
import { type ClusterNode, isDown, type Member, memberState, useMembers } from "./model";
import { NodeActions } from "./NodeActions";
import "./cluster.css";

type Row = Member & Partial<ClusterNode>;

const path = withQuery("nodes", {
  columns: [
    "name",
    "uptime",
    "mem_used",
    "mem_limit",
    "mem_alarm",
    "disk_free",
    "disk_free_limit",
    "disk_free_alarm",
    "fd_used",
    "fd_total",
  ].join(),
});

/** `share` is how close the value is to its limit, from 0 to 1. */
function Usage({ value, limit, share }: { value: string; limit: string; share: number }) {
  if (value === missing) return <Value value={null} />;
  return (
    <div class="usage" data-tone={share >= 1 ? "critical" : share >= 0.8 ? "warning" : undefined}>
      {value} <span class="muted">{limit}</span>
      <div class="usage-bar">
        <div style={{ width: `${Math.min(share, 1) * 100}%` }} />
      </div>
    </div>
  );
}

const ratio = (part = 0, whole = 0) => part / Math.max(whole, 1);

function CatchUp({ member }: { member: Member }) {
  const { remaining_bytes: bytes, remaining_seconds: seconds } = member;
  if (!bytes || isDown(member.name)) return null;
  const time = seconds ? `, about ${formatSeconds(seconds)}` : "";
  return <Badge tone="warning">{`${formatBytes(bytes)} to copy${time}`}</Badge>;
}

export function NodeState({ node }: { node: Row }) {
  return (
    <span class="row">
      <State state={memberState(node)} />
      {node.mem_alarm && <Badge tone="critical">memory alarm</Badge>}
      {node.disk_free_alarm && <Badge tone="critical">disk alarm</Badge>}
      {node.moving > 0 && <Badge tone="warning">{`${node.moving} moving`}</Badge>}
      <CatchUp member={node} />
    </span>
  );
}

const columns: Column<Row>[] = [
  { label: "Node", field: "name", render: ({ name }) => <NodeLink name={name} /> },
  { label: "State", field: "state", render: (node) => <NodeState node={node} /> },
  {
    label: "Memory",
    field: "mem_used",
    render: ({ mem_used: used, mem_limit: limit }) => (
      <Usage
        value={formatBytes(used)}
        limit={`of ${formatBytes(limit)}`}
        share={ratio(used, limit)}
      />
    ),
  },
  {
    label: "Disk",
    field: "disk_free",
    render: ({ disk_free: free, disk_free_limit: limit }) => (
      <Usage
        value={formatBytes(free)}
        limit={`free, alarm at ${formatBytes(limit)}`}
        share={ratio(limit, free)}
      />
    ),
  },
  {
    label: "File descriptors",
    field: "fd_used",
    render: ({ fd_used: used, fd_total: limit }) => (
      <Usage
        value={formatCount(used)}
        limit={`of ${formatCount(limit)}`}
        share={ratio(used, limit)}
      />
    ),
  },
  numberColumn("Uptime", "uptime", formatDuration),
];

export function NodesCard({ withActions = false }: { withActions?: boolean }) {
  const members = useMembers();
  const nodes = useLive<ClusterNode[]>(path).data;
  const rows = members.data?.map((member) => ({
    ...nodes?.find(({ name }) => name === member.name && !isDown(name)),
    ...member,
  }));
  return (
    <Card title="Nodes">
      {rows ? (
        <Table<Row>
          label="nodes"
          columns={columns}
          rows={rows}
          identity={["name"]}
          rowActions={withActions && ((row) => <NodeActions member={row} />)}
        />
      ) : (
        <Pending error={members.error} />
      )}
    </Card>
  );
}
