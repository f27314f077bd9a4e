import { useFetched, useLive } from "../api/hooks";
import { encoded } from "../browser/location";
import { Chart } from "../charts/Chart";
import { RangePicker, withSamples } from "../charts/range";
import { gaugeSeries, rateSeries } from "../charts/series";
import { Card, ObjectPage } from "../components/Page";
import { Notice, Pending } from "../components/status";
import { Facts } from "../components/values";
import type { Column } from "../lists/columns";
import { Table } from "../lists/Table";
import { isAdministrator } from "../session/access";
import { formatBytes, formatDuration } from "../text/format";
import { type ClusterNode, isDown, useMembers } from "./model";
import { NodeActions, ResetStatisticsButton } from "./NodeActions";
import { NodeState } from "./NodesCard";

interface Listener {
  node: string;
  port: number;
}

const listenerColumns: Column<Listener>[] = [
  { label: "Protocol", field: "protocol" },
  { label: "Address", field: "ip_address" },
  { label: "Port", field: "port", numeric: true, render: ({ port }) => String(port) },
];

function ListenersCard({ name }: { name: string }) {
  const { data, error } = useFetched<{ listeners: Listener[] }>("overview?columns=listeners");
  const rows = data?.listeners.filter(({ node }) => node === name);
  return (
    <Card title="Listeners">
      {rows ? (
        <Table label="listeners" columns={listenerColumns} rows={rows} />
      ) : (
        <Pending error={error} />
      )}
    </Card>
  );
}

function MemoryCard({ name }: { name: string }) {
  const { data } = useLive<{ memory: Record<string, number> }>(encoded`nodes/${name}/memory`);
  const part = (field: string) => formatBytes(data?.memory[field]);
  return (
    <Card title="Memory details">
      <Facts
        values={{
          "Quorum queues": part("quorum_queue_procs"),
          "Classic queues": part("queue_procs"),
          Streams: part("stream_queue_procs"),
          "Read buffers": part("connection_readers"),
          "Write buffers": part("connection_writers"),
          Code: part("code"),
          Other: part("other_system"),
        }}
      />
    </Card>
  );
}

function NodeCharts({ node }: { node: ClusterNode }) {
  const churn = [
    rateSeries("Connections", node.connection_created_details),
    rateSeries("Channels", node.channel_created_details),
    rateSeries("Queues", node.queue_created_details),
  ];
  return (
    <>
      <div class="columns">
        <Chart
          title="Memory"
          unit="bytes"
          series={[gaugeSeries("Used", node.mem_used, node.mem_used_details)]}
        />
        <Chart
          title="Disk space"
          unit="bytes"
          series={[gaugeSeries("Free", node.disk_free, node.disk_free_details)]}
          actions={<RangePicker />}
        />
      </div>
      <div class="columns">
        <Chart
          title="File descriptors"
          unit="count"
          series={[gaugeSeries("Used", node.fd_used, node.fd_used_details)]}
        />
        <Chart title="Churn: objects created" unit="rate" series={churn} />
      </div>
    </>
  );
}

function RunningNode({ node }: { node: ClusterNode }) {
  return (
    <>
      <NodeCharts node={node} />
      <div class="columns">
        <Card title="Details">
          <Facts
            values={{
              Version: node.warren_version,
              Uptime: formatDuration(node.uptime),
              "Memory watermark": formatBytes(node.mem_limit),
              "Free disk limit": formatBytes(node.disk_free_limit),
              Processors: node.processors,
              "Process ID": node.os_pid,
              "Data directory": node.db_dir,
              Configuration: node.config_files?.join(", "),
              Log: node.log_files?.join(", "),
            }}
          />
        </Card>
        <MemoryCard name={node.name} />
        <ListenersCard name={node.name} />
      </div>
    </>
  );
}

export function NodePage({ name }: { name: string }) {
  const member = useMembers().data?.find((other) => other.name === name);
  return (
    <ObjectPage<ClusterNode>
      title={name}
      parent={["Cluster", "#/cluster"]}
      path={withSamples(encoded`nodes/${name}`, "node_stats", "msg_rates")}
      summary={(node) => member && <NodeState node={{ ...node, ...member }} />}
      actions={() =>
        member &&
        isAdministrator() && (
          <>
            <NodeActions member={member} />
            <ResetStatisticsButton node={name} />
          </>
        )
      }
    >
      {(node) =>
        node.running && !isDown(name) ? (
          <RunningNode node={node} />
        ) : (
          <>
            <Notice tone="critical">
              This node is down or unreachable. Start it again, or remove it if it is permanently
              lost.
            </Notice>
            <NodeCharts node={node} />
          </>
        )
      }
    </ObjectPage>
  );
}
