// Shows the plan of a rebalance, and starts it.

import { useState } from "preact/hooks";
import { api } from "../api/client";
import { useFetched } from "../api/hooks";
import type { InVhost } from "../api/types";
import { Notice, Pending } from "../components/status";
import { DialogButton, FormDialog } from "../forms/dialogs";
import { SelectField } from "../forms/fields";
import type { Column } from "../lists/columns";
import { Table } from "../lists/Table";
import { counted, formatCount, formatRate } from "../text/format";
import { Name } from "../text/untrusted";
import "./balance.css";

interface Load {
  rate: number;
  busy_queues: number;
  idle_queues: number;
}

interface NodeLoad {
  name: string;
  available: boolean;
  before: Load;
  after: Load;
}

interface QueueStep extends InVhost {
  target_group: number;
  target_leader: string;
  error?: string;
}

interface Plan {
  nodes: NodeLoad[];
  leaders: { group: number; from: string; to: string }[];
  queues: QueueStep[];
  queue_moves_would_help: boolean;
}

function changeColumn(label: string, field: keyof Load, format = formatCount): Column<NodeLoad> {
  const render = ({ before, after }: NodeLoad) =>
    before[field] === after[field]
      ? format(after[field])
      : `${format(before[field])} → ${format(after[field])}`;
  return { label, field: `after.${field}`, numeric: true, render };
}

const loadColumns: Column<NodeLoad>[] = [
  {
    label: "Node",
    field: "name",
    render: ({ name, available }) => (available ? name : `${name} (left out)`),
  },
  changeColumn("Busy queues", "busy_queues"),
  changeColumn("Messages", "rate", formatRate),
  changeColumn("Idle queues", "idle_queues"),
];

function Steps({ leaders, queues }: Plan) {
  if (leaders.length + queues.length === 0) return <p>Nothing moves.</p>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
    <ol class="plan-steps" aria-label="Steps" tabIndex={0}>
      {leaders.map(({ group, from, to }) => (
        <li key={group}>
          Move the leader of group {group} from <Name>{from}</Name> to <Name>{to}</Name>
        </li>
      ))}
      {queues.map(({ vhost, name, target_group, target_leader }) => (
        <li key={JSON.stringify([vhost, name])}>
          Move <Name>{name}</Name> in <Name>{vhost}</Name> to group {target_group} on{" "}
          <Name>{target_leader}</Name>
        </li>
      ))}
    </ol>
  );
}

async function start(movesQueues: boolean): Promise<Plan> {
  const plan = await api.post<Plan>("warren/rebalance", { move_queues: movesQueues });
  const refused = plan.queues.filter(({ error }) => error);
  if (refused[0])
    throw new Error(
      `Rebalancing has started, but ${counted(refused.length, "queue")} cannot move: ${refused[0].error}`,
    );
  return plan;
}

function announce(result: unknown): string {
  const { leaders, queues } = result as Plan;
  const steps = `${counted(leaders.length, "leader")} and ${counted(queues.length, "queue")}`;
  return `Rebalancing has started. It moves ${steps}.`;
}

function RebalanceDialog() {
  const [movesQueues, setMovesQueues] = useState(false);
  const { data: plan, error } = useFetched<Plan>(`warren/rebalance?move_queues=${movesQueues}`);
  return (
    <FormDialog title="Rebalance" action={() => start(movesQueues)} success={announce}>
      <SelectField
        label="Move"
        name="moves"
        options={{ leaders: "Only leaders", queues: "Leaders and queues" }}
        hint="The plan is made again from the current rates when you start it."
        onChange={(value) => setMovesQueues(value === "queues")}
      />
      {plan ? (
        <>
          <Table label="loads" columns={loadColumns} rows={plan.nodes} identity={["name"]} />
          <Steps {...plan} />
          {plan.queue_moves_would_help && (
            <Notice tone="warning">
              {movesQueues
                ? "One run moves a limited number of queues. Run it again to move more."
                : "Moving leaders cannot even out the load. Move queues too."}
            </Notice>
          )}
        </>
      ) : (
        <Pending error={error} />
      )}
    </FormDialog>
  );
}

export function RebalanceButton() {
  return (
    <DialogButton label="Rebalance">
      <RebalanceDialog />
    </DialogButton>
  );
}
