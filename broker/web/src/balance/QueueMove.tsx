// The controls on a queue's page that move it to another Raft group. For administrators.

import { api } from "../api/client";
import { useFetched, useLive } from "../api/hooks";
import { catalogGroup, type RaftGroup } from "../cluster/model";
import { Card } from "../components/Page";
import { Pending } from "../components/status";
import { DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { SelectField } from "../forms/fields";
import type { Queue } from "../queues/model";
import { isAdministrator } from "../session/access";
import { counted } from "../text/format";
import { Name } from "../text/untrusted";
import { CancelMoveButton, type Move, MoveProgress, movePath } from "./moves";

const mayMove = (queue: Queue) => isAdministrator() && !!queue.members && queue.type !== "stream";

function targetLabel({ group, leader, queues }: RaftGroup): string {
  return `Group ${group}, led by ${leader || "no node"}, ${counted(queues, "queue")} in use`;
}

function MoveQueueDialog({ queue }: { queue: Queue }) {
  const { data, error } = useFetched<RaftGroup[]>("warren/groups");
  const targets = data?.filter(({ group }) => ![catalogGroup, queue.warren_group].includes(group));
  const move = (form: FormValues) =>
    api.put(movePath(queue), { group: Number(form.text("group")) });
  return (
    <FormDialog title="Move queue" action={move} success="The move has started.">
      <p>
        This copies <Name>{queue.name}</Name> from group {queue.warren_group} to another Raft group.
        Its publishers and consumers stay connected, and pause briefly at the end.
      </p>
      {targets ? (
        <SelectField
          label="Target"
          name="group"
          options={Object.fromEntries(targets.map((row) => [row.group, targetLabel(row)]))}
        />
      ) : (
        <Pending error={error} />
      )}
    </FormDialog>
  );
}

export function MoveQueueButton({ queue }: { queue: Queue }) {
  if (!mayMove(queue)) return null;
  return (
    <DialogButton label="Move queue">
      <MoveQueueDialog queue={queue} />
    </DialogButton>
  );
}

/** Shown only while the queue is moving. */
export function QueueMoveCard({ queue }: { queue: Queue }) {
  const move = useLive<Move>(mayMove(queue) ? movePath(queue) : null).data;
  if (!move || move.state === "none") return null;
  return (
    <Card
      title={`Moving from group ${move.group} to group ${move.target_group}`}
      actions={<CancelMoveButton queue={queue} move={move} />}
    >
      <MoveProgress move={move} />
    </Card>
  );
}
