// Deletes chosen messages, cancels delayed ones, or delivers them now.

import type { ComponentChildren } from "preact";
import { api } from "../api/client";
import type { InVhost } from "../api/types";
import { DialogButton, FormDialog } from "../forms/dialogs";
import { queuePath } from "../queues/model";
import { counted, formatCount } from "../text/format";
import { Name } from "../text/untrusted";
import type { ListedMessage } from "./model";

export const resultLabels = {
  deleted: "deleted",
  made_ready: "made ready",
  gone: "already gone",
  held: "held by a consumer",
  not_delayed: "not delayed any more",
  stale: "listed before the queue was moved or declared again",
};

export interface Change {
  id: string;
  result: keyof typeof resultLabels;
}

interface Props {
  queue: InVhost;
  messages: ListedMessage[];
  onChanged: (changes: Change[]) => void;
}

interface ActionProps extends Props {
  label: string;
  title: string;
  action: string;
  wanted: Change["result"];
  children: ComponentChildren;
}

const idsPerRequest = 1000;

function ChangeButton(props: ActionProps) {
  const { queue, messages, onChanged, label, title, action, wanted, children } = props;
  async function change() {
    const changes: Change[] = [];
    try {
      for (let at = 0; at < messages.length; at += idsPerRequest) {
        const ids = messages.slice(at, at + idsPerRequest).map(({ id }) => id);
        const path = `warren/${queuePath(queue)}/${action}`;
        changes.push(...(await api.post<{ messages: Change[] }>(path, { ids })).messages);
      }
    } finally {
      onChanged(changes);
    }
    const count = (result: string) => changes.filter((one) => one.result === result).length;
    const outcome = `${counted(count(wanted), "message")} ${resultLabels[wanted]}.`;
    const remarks = Object.entries(resultLabels)
      .filter(([result]) => result !== wanted && count(result) > 0)
      .map(([result, text]) => `Not changed: ${formatCount(count(result))} ${text}.`);
    if (remarks.length > 0) throw new Error([outcome, ...remarks].join("\n"));
    return outcome;
  }
  const destructive = wanted === "deleted";
  return (
    <DialogButton label={label} kind={destructive ? "danger" : undefined}>
      <FormDialog title={title} destructive={destructive} action={change} success={String}>
        <p>{children}</p>
      </FormDialog>
    </DialogButton>
  );
}

/** The buttons that apply to the selected messages. */
export function ChangeButtons(props: Props) {
  const chosen = (
    <>
      {counted(props.messages.length, "selected message")} of <Name>{props.queue.name}</Name>
    </>
  );
  if (props.messages.some(({ state }) => state !== "delayed"))
    return (
      <ChangeButton
        {...props}
        label="Delete selected"
        title="Delete messages"
        action="messages/delete"
        wanted="deleted"
      >
        This permanently deletes {chosen}, without dead-lettering. A message that a consumer holds
        is not deleted.
      </ChangeButton>
    );
  return (
    <>
      <ChangeButton
        {...props}
        label="Deliver now"
        title="Deliver now"
        action="delayed/deliver"
        wanted="made_ready"
      >
        This ends the delay of {chosen}. Consumers can get them at once.
      </ChangeButton>
      <ChangeButton
        {...props}
        label="Cancel delivery"
        title="Delete delayed messages"
        action="delayed/cancel"
        wanted="deleted"
      >
        This permanently deletes {chosen}, without dead-lettering. A message that is due by then is
        not deleted.
      </ChangeButton>
    </>
  );
}
