// Searches all messages of a queue by a header, or by text in the body.

import { useState } from "preact/hooks";
import type { InVhost } from "../api/types";
import { changeQuery, queryValue, withQuery } from "../browser/location";
import { Button } from "../components/Button";
import { Empty, Notice } from "../components/status";
import { type FormValues, withValues } from "../forms/FormValues";
import { SelectField, TextField } from "../forms/fields";
import { queuePath } from "../queues/model";
import { counted, formatCount } from "../text/format";
import { maxPayloadBytes } from "./model";
import { SelectableMessages } from "./SelectableMessages";
import { useSearch } from "./useSearch";

const conditionNames = ["text", "header", "value", "state"];
const states = { "": "Any", ready: "Ready", unacknowledged: "Unacked", delayed: "Delayed" };

const conditionsFrom = (read: (name: string) => string) =>
  Object.fromEntries(conditionNames.map((name) => [name, read(name)]));

function Results({ queue, path }: { queue: InVhost; path: string }) {
  const { search, running, stop, resume } = useSearch(path);
  const { messages, searched, total, incomplete, cursor, error } = search;
  const complete = cursor === null;
  const progress = complete
    ? `Searched ${counted(searched, "message")}`
    : `${running ? "Searching" : "Paused"}: ${formatCount(searched)} of ${counted(total, "message")}`;
  return (
    <>
      <div class="toolbar search-progress">
        {!complete && <progress aria-label="Search progress" value={searched} max={total || 1} />}
        <span class="grow" role="status">
          {progress}, {formatCount(messages.length)} found
        </span>
        {!complete && (
          <Button onClick={running ? stop : resume}>{running ? "Stop" : "Continue"}</Button>
        )}
      </div>
      {error && <Notice tone="critical">{error.message}</Notice>}
      {incomplete > 0 && (
        <Notice tone="warning">
          {`Not searched completely: ${counted(incomplete, "message")}, damaged or with a compression other than gzip and deflate.`}
        </Notice>
      )}
      {complete && messages.length === 0 && (
        <Empty title="No matching messages">Case matters, and all conditions must be met.</Empty>
      )}
      <SelectableMessages queue={queue} messages={messages} />
    </>
  );
}

export function MessageSearch({ queue }: { queue: InVhost }) {
  const [runs, setRuns] = useState(0);
  const conditions = conditionsFrom(queryValue);
  const path = withQuery(`warren/${queuePath(queue)}/search`, {
    ...conditions,
    truncate: maxPayloadBytes,
  });
  function start(form: FormValues) {
    changeQuery(conditionsFrom((name) => form.text(name)));
    setRuns(runs + 1);
  }
  return (
    <div class="card">
      <form key={path} class="search-form" onSubmit={withValues(start)}>
        <TextField label="Text in the body" name="text" defaultValue={conditions.text} />
        <TextField label="Header" name="header" defaultValue={conditions.header} />
        <TextField label="Header value" name="value" defaultValue={conditions.value} />
        <SelectField label="State" name="state" options={states} initial={conditions.state} />
        <Button submit kind="primary">
          Search
        </Button>
      </form>
      {runs > 0 || Object.values(conditions).some(Boolean) ? (
        <Results key={`${runs} ${path}`} queue={queue} path={path} />
      ) : (
        <Empty title="Search this queue">
          A search covers ready, unacknowledged and delayed messages, and changes none of them.
        </Empty>
      )}
    </div>
  );
}
