// Shows a queue's messages without consuming them, and sends dead letters back.

import { useState } from "preact/hooks";
import type { InVhost } from "../api/types";
import { changeQuery, hrefWith, navigate, queryValue } from "../browser/location";
import { Button } from "../components/Button";
import { Empty, Pending } from "../components/status";
import { useDebounced } from "../components/useDebounced";
import { DialogButton } from "../forms/dialogs";
import { MessageView } from "./MessageView";
import { type BrowsedMessage, deathsOf } from "./model";
import { MoveDialog, RedriveDialog } from "./transfer";
import { messagesPerPage, reloadMessages, useMessages } from "./useMessages";

interface Props {
  queue: InVhost;
  mayMove: boolean;
}

function SelectableMessages({ queue, mayMove, messages }: Props & { messages: BrowsedMessage[] }) {
  const [selected, setSelected] = useState<number[]>([]);
  const all = selected.length === messages.length;
  const hasDeadLetters = messages.some((message) => deathsOf(message).length > 0);
  const toggleAll = () => setSelected(all ? [] : messages.map(({ position }) => position));
  const toggle = (position: number) =>
    setSelected(
      selected.includes(position)
        ? selected.filter((other) => other !== position)
        : [...selected, position],
    );
  const positions = selected.length > 0 ? selected : undefined;
  return (
    <>
      {mayMove && (
        <div class="toolbar selection">
          <label class="check">
            <input type="checkbox" checked={all} onChange={toggleAll} />
            Select page
          </label>
          <span class="grow muted">{positions && `${selected.length} selected`}</span>
          {positions && (
            <DialogButton label="Move selected">
              <MoveDialog queue={queue} positions={positions} />
            </DialogButton>
          )}
          {hasDeadLetters && (
            <DialogButton kind="primary" label={positions ? "Send selected back" : "Send all back"}>
              <RedriveDialog queue={queue} positions={positions} />
            </DialogButton>
          )}
        </div>
      )}
      <ul class="messages">
        {messages.map((message, index) => (
          <li key={message.position}>
            {mayMove && (
              <input
                type="checkbox"
                aria-label={`Select message ${index + 1}`}
                checked={selected.includes(message.position)}
                onChange={() => toggle(message.position)}
              />
            )}
            <MessageView vhost={queue.vhost} message={message} expanded={messages.length === 1} />
          </li>
        ))}
      </ul>
    </>
  );
}

export function MessageBrowser({ queue, mayMove }: Props) {
  const [search, from] = [queryValue("search"), queryValue("from")];
  const { data, error } = useMessages(queue, useDebounced(search), from);
  const next = data?.next ?? null;
  const latest = (data?.last_offset ?? 0) + 1 - messagesPerPage;

  function content() {
    if (!data) return <Pending error={error} />;
    if (data.messages.length > 0)
      return <SelectableMessages queue={queue} mayMove={mayMove} messages={data.messages} />;
    return search ? (
      <Empty title="No matching messages">
        Enter a whole message ID, correlation ID, routing key or x-message-key.
      </Empty>
    ) : (
      <Empty title="No messages">
        Publish one, or use the routing tester to see where messages go.
      </Empty>
    );
  }

  return (
    <div class="card">
      <div class="toolbar">
        <input
          type="search"
          aria-label="Find by ID or key"
          placeholder="Find by ID or key"
          value={search}
          onInput={(event) => changeQuery({ search: event.currentTarget.value, from: null })}
        />
        <span class="grow muted">Browsing does not consume or reorder messages.</span>
        <Button onClick={reloadMessages}>Refresh</Button>
        <Button disabled={!from} onClick={() => navigate(hrefWith({ from: null }))}>
          First
        </Button>
        <Button disabled={next === null} onClick={() => navigate(hrefWith({ from: next }))}>
          Next
        </Button>
        {latest > 0 && <Button onClick={() => navigate(hrefWith({ from: latest }))}>Latest</Button>}
      </div>
      {content()}
    </div>
  );
}
