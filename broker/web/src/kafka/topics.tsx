import type { InVhost } from "../api/types";
import { encoded, withQuery } from "../browser/location";
import { NodeLink, QueueLink, VhostLink } from "../components/links";
import { Card, ObjectPage, Page, Tabs } from "../components/Page";
import { Badge, Notice } from "../components/status";
import { Fields, Figures } from "../components/values";
import { type Column, clipped, numberColumn, optional, vhostColumn } from "../lists/columns";
import { List } from "../lists/List";
import { scoped, VhostFilter } from "../lists/VhostFilter";
import { counted, formatBytes } from "../text/format";
import { figure, figureColumn, TopicLink, unknown } from "./cells";
import { GroupList } from "./groups";
import { type Topic, topicPath } from "./model";

interface Partition {
  vhost: string;
  partition: number;
  /** Null if it was deleted. */
  stream: string | null;
  leader: string | null;
}

const topicColumns: Column<Topic>[] = [
  clipped({
    label: "Name",
    field: "name",
    render: ({ vhost, name }) => <TopicLink vhost={vhost} name={name} />,
  }),
  vhostColumn,
  { label: "Cleanup", field: "cleanup_policy" },
  numberColumn("Partitions", "partitions"),
  figureColumn("Records", "records"),
  figureColumn("Size", "bytes", formatBytes),
  optional({ label: "ID", field: "id" }),
];

const partitionColumns: Column<Partition>[] = [
  { label: "Partition", field: "partition", render: ({ partition }) => String(partition) },
  clipped({
    label: "Stream",
    field: "stream",
    render: ({ vhost, stream }) => (stream ? <QueueLink vhost={vhost} name={stream} /> : "deleted"),
  }),
  {
    label: "Leader",
    field: "leader",
    render: ({ leader }) => (leader ? <NodeLink name={leader} /> : unknown),
  },
  optional(figureColumn("Epoch", "epoch")),
  figureColumn("First offset", "first_offset"),
  figureColumn("End offset", "end_offset"),
  figureColumn("Size", "bytes", formatBytes),
];

export function TopicsPage() {
  return (
    <Page title="Kafka topics" actions={<VhostFilter />}>
      <List
        noun="topics"
        path={scoped("warren/kafka/topics")}
        columns={topicColumns}
        empty="Create a topic with a Kafka client. Every stream and super stream is a topic too."
      />
    </Page>
  );
}

function TopicTabs({ topic }: { topic: Topic }) {
  const groups = withQuery(encoded`warren/kafka/groups/${topic.vhost}`, { topic: topic.name });
  return (
    <Tabs
      tabs={{
        Partitions: (
          <List
            noun="partitions"
            path={`${topicPath(topic)}/partitions`}
            columns={partitionColumns}
            identity={["vhost", "partition"]}
            filterBy={["stream", "leader"]}
            empty="The topic has no partitions."
          />
        ),
        Groups: <GroupList path={groups} empty="No group has committed an offset in this topic." />,
        Settings: (
          <Card title="Settings">
            <Fields table={topic.settings} />
          </Card>
        ),
      }}
    />
  );
}

export function TopicPage(id: InVhost) {
  return (
    <ObjectPage<Topic>
      title={id.name}
      parent={["Kafka topics", "#/kafka-topics"]}
      path={topicPath(id)}
      summary={({ cleanup_policy: policy }) => (
        <>
          <Badge>{`cleanup: ${policy}`}</Badge>
          in <VhostLink name={id.vhost} />
        </>
      )}
    >
      {(topic) => (
        <>
          {topic.unavailable_partitions > 0 && (
            <Notice tone="critical">
              No leader responds for {counted(topic.unavailable_partitions, "partition")}. If this
              lasts, start the nodes that are down.
            </Notice>
          )}
          <Figures
            values={{
              Partitions: topic.partitions,
              Records: figure(topic.records),
              Size: figure(topic.bytes, formatBytes),
            }}
          />
          <TopicTabs topic={topic} />
        </>
      )}
    </ObjectPage>
  );
}
