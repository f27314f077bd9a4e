// The Raft groups as a matrix, with a column for each node.

import { useState } from "preact/hooks";
import { api } from "../api/client";
import { useLive } from "../api/hooks";
import { RebalanceButton } from "../balance/RebalanceDialog";
import { Card } from "../components/Page";
import { Badge, Notice, Pending } from "../components/status";
import { Value } from "../components/values";
import { DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { SelectField } from "../forms/fields";
import { type Column, numberColumn } from "../lists/columns";
import { Table } from "../lists/Table";
import { isAdministrator } from "../session/access";
import { formatCount } from "../text/format";
import {
  catalogGroup,
  groupTitle,
  isDown,
  type Placement,
  type RaftGroup,
  useMembers,
} from "./model";

function Replica({
  group,
  node,
  placement,
}: {
  group: RaftGroup;
  node: string;
  placement?: Placement;
}) {
  const replica = group.members.find((member) => member.node === node);
  const wanted = placement?.members.includes(node);
  if (!replica) return wanted ? <Badge tone="warning">joining</Badge> : <Value value={null} />;
  if (isDown(node)) return <Badge tone="critical">down</Badge>;
  if (group.leader === node) return <Badge tone="good">leader</Badge>;
  if (!group.leader || isDown(group.leader)) return <Badge tone="warning">no leader</Badge>;
  if (!replica.online) return <Badge tone="critical">unreachable</Badge>;
  if (wanted === false) return <Badge tone="warning">leaving</Badge>;
  if (placement?.leader === node && group.group !== catalogGroup)
    return <Badge tone="warning">next leader</Badge>;
  const lag = group.commit - replica.match;
  return (
    <span class="replica">
      {replica.voter ? "follower" : "learner"}
      {lag > 0 && ` · lag ${formatCount(lag)}`}
    </span>
  );
}

function ChangeGroupDialog({ group, nodes }: { group: RaftGroup; nodes: string[] }) {
  const titles = { lead: "Transfer leadership", add: "Add replica", delete: "Delete replica" };
  const [change, setChange] = useState<keyof typeof titles>("lead");
  const members = group.members.map(({ node }) => node);
  const candidates = {
    lead: members.filter((node) => node !== group.leader && !isDown(node)),
    add: nodes.filter((node) => !members.includes(node)),
    delete: members,
  }[change];
  const action = (form: FormValues) =>
    api.post(`warren/copies/${change}`, { group: group.group, node: form.text("node") });
  return (
    <FormDialog
      title={groupTitle(group)}
      submit={titles[change]}
      destructive={change === "delete"}
      action={action}
      success="The change has started."
    >
      <p>The change applies to all queues of this group.</p>
      <div class="field-row">
        <SelectField
          label="Change"
          name="change"
          options={titles}
          onChange={(value) => setChange(value as typeof change)}
        />
        <SelectField
          label="Node"
          name="node"
          options={candidates}
          hint={candidates.length ? undefined : "No node is eligible for this change."}
        />
      </div>
      {change === "delete" && (
        <Notice tone="warning">
          The node's copy of the messages is deleted, so the group may tolerate fewer failures.
        </Notice>
      )}
    </FormDialog>
  );
}

export function GroupsCard() {
  const { data, error } = useLive<RaftGroup[]>("warren/groups");
  const placements = useLive<Placement[]>("warren/copies").data;
  const nodes = useMembers().data?.map(({ name }) => name) ?? [];
  const nodeColumn = (node: string): Column<RaftGroup> => ({
    label: node,
    field: node,
    render: (row) => (
      <Replica
        group={row}
        node={node}
        placement={placements?.find(({ group }) => group === row.group)}
      />
    ),
  });
  const columns = [
    { label: "Group", field: "group", render: groupTitle },
    ...nodes.map(nodeColumn),
    numberColumn("Queues in use", "queues"),
    numberColumn("Messages", "messages"),
    numberColumn("Term", "term"),
    numberColumn("Commit index", "commit"),
    numberColumn("Lag", "lag"),
  ];
  const mayChange = isAdministrator() && nodes.length > 1;
  const changeButton = (group: RaftGroup) =>
    group.group !== catalogGroup && (
      <DialogButton label="Change">
        <ChangeGroupDialog group={group} nodes={nodes} />
      </DialogButton>
    );
  return (
    <Card title="Raft groups" actions={mayChange && <RebalanceButton />}>
      {data ? (
        <Table
          label="Raft groups"
          columns={columns}
          rows={data}
          identity={["group"]}
          rowActions={mayChange && changeButton}
        />
      ) : (
        <Pending error={error} />
      )}
    </Card>
  );
}
