// Moves messages to another queue, or dead letters back to where they died.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { ApiError, api, errorText } from "../api/client";
import type { InVhost } from "../api/types";
import { encoded } from "../browser/location";
import { Notice } from "../components/status";
import { FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { NameField } from "../forms/fields";
import { queuePath } from "../queues/model";
import { counted, formatCount } from "../text/format";
import { Name } from "../text/untrusted";
import { reloadMessages } from "./useMessages";

interface Props {
  queue: InVhost;
  /** The selected messages. The default is all. */
  positions?: number[];
}

interface Step {
  moved: number;
  reasons: { reason: string; count: number }[];
  cursor: string | null;
}

/** Each request moves a part of the messages, and returns the cursor for the next. */
async function transfer(path: string, body: object, onProgress: (moved: number) => void) {
  const skipped = new Map<string, number>();
  let moved = 0;
  let cursor: string | undefined;
  try {
    do {
      const step = await api.post<Step>(path, { ...body, cursor });
      for (const { reason, count } of step.reasons)
        skipped.set(reason, (skipped.get(reason) ?? 0) + count);
      moved += step.moved;
      cursor = step.cursor ?? undefined;
      onProgress(moved);
    } while (cursor);
  } catch (error) {
    if (error instanceof ApiError) moved += error.body?.moved ?? 0;
    throw new Error(`Stopped after ${counted(moved, "message")}: ${errorText(error)}`);
  } finally {
    reloadMessages();
  }
  const outcome = `Moved ${counted(moved, "message")}.`;
  const remarks = [...skipped].map(([reason, count]) => `Skipped ${formatCount(count)}: ${reason}`);
  if (remarks.length > 0) throw new Error([outcome, ...remarks].join("\n"));
  return outcome;
}

interface DialogProps extends Props {
  title: string;
  route: "move" | "redrive";
  children: ComponentChildren;
}

function TransferDialog({ queue, positions, title, route, children }: DialogProps) {
  const [moved, setMoved] = useState<number | null>(null);
  function action(form: FormValues) {
    const body = { positions, destination: form.text("destination") || undefined };
    return transfer(`warren/${queuePath(queue)}/${route}`, body, setMoved).finally(() =>
      setMoved(null),
    );
  }
  return (
    <FormDialog title={title} action={action} success={String}>
      {children}
      <small>
        A message is removed here only after the other queue has stored it. If a node fails
        meanwhile, some may arrive twice.
      </small>
      {moved !== null && (
        <Notice tone="good">Moved {counted(moved, "message")} so far. Keep this tab open.</Notice>
      )}
    </FormDialog>
  );
}

export function MoveDialog({ queue, positions }: Props) {
  return (
    <TransferDialog title="Move messages" route="move" queue={queue} positions={positions}>
      <p>
        This moves{" "}
        {positions ? counted(positions.length, "selected message") : "all ready messages"} out of{" "}
        <Name>{queue.name}</Name>.
      </p>
      <NameField
        label="Destination queue"
        name="destination"
        path={encoded`queues/${queue.vhost}`}
      />
    </TransferDialog>
  );
}

export function RedriveDialog({ queue, positions }: Props) {
  return (
    <TransferDialog
      title="Send dead letters back"
      route="redrive"
      queue={queue}
      positions={positions}
    >
      <p>
        This sends{" "}
        {positions
          ? counted(positions.length, "selected message")
          : "all dead letters, not only those shown,"}{" "}
        from <Name>{queue.name}</Name> back to the queue in which each last died.
      </p>
    </TransferDialog>
  );
}
