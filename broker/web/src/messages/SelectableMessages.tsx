import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { InVhost } from "../api/types";
import { Badge } from "../components/status";
import { type Change, ChangeButtons, resultLabels } from "./changes";
import { MessageView } from "./MessageView";
import type { ListedMessage } from "./model";
import { reloadMessages } from "./useMessages";

interface Props<Item> {
  queue: InVhost;
  messages: Item[];
  /** Further buttons of the toolbar. */
  actions?: (selected: Item[]) => ComponentChildren;
}

/** Messages that can be selected and changed. Each then shows what happened to it. */
export function SelectableMessages<Item extends ListedMessage>(props: Props<Item>) {
  const { queue, messages, actions } = props;
  const [ids, setIds] = useState<string[]>([]);
  const [results, setResults] = useState<Record<string, Change["result"]>>({});
  const isRemoved = (id: string) => ["deleted", "gone"].includes(results[id] ?? "");
  // Only retention removes what a stream has appended.
  const selectable = messages.filter(({ id, offset }) => offset === undefined && !isRemoved(id));
  const selected = selectable.filter(({ id }) => ids.includes(id));
  const all = selected.length === selectable.length;
  const toggle = (id: string) =>
    setIds(ids.includes(id) ? ids.filter((other) => other !== id) : [...ids, id]);
  function onChanged(changes: Change[]) {
    setResults({ ...results, ...Object.fromEntries(changes.map((one) => [one.id, one.result])) });
    setIds([]);
    reloadMessages();
  }
  return (
    <>
      {selectable.length > 0 && (
        <div class="toolbar selection">
          <label class="check">
            <input
              type="checkbox"
              checked={all}
              onChange={() => setIds(all ? [] : selectable.map(({ id }) => id))}
            />
            Select page
          </label>
          <span class="grow muted">{selected.length > 0 && `${selected.length} selected`}</span>
          {selected.length > 0 && (
            <ChangeButtons queue={queue} messages={selected} onChanged={onChanged} />
          )}
          {actions?.(selected)}
        </div>
      )}
      <ul class="messages">
        {messages.map((message, index) => {
          const result = results[message.id];
          return (
            <li key={message.offset ?? message.id}>
              {message.offset === undefined && (
                <input
                  type="checkbox"
                  aria-label={`Select message ${index + 1}`}
                  checked={ids.includes(message.id)}
                  disabled={isRemoved(message.id)}
                  onChange={() => toggle(message.id)}
                />
              )}
              <MessageView
                vhost={queue.vhost}
                message={message}
                expanded={messages.length === 1}
                note={result && <Badge tone="warning">{resultLabels[result]}</Badge>}
              />
            </li>
          );
        })}
      </ul>
    </>
  );
}
