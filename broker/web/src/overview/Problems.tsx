import { useState } from "preact/hooks";
import { useLive } from "../api/hooks";
import { outage } from "../api/updates";
import { encoded, withQuery } from "../browser/location";
import { Button } from "../components/Button";
import { Notice, Pending } from "../components/status";
import { isMonitor } from "../session/access";
import { printable } from "../text/untrusted";

interface Problem {
  severity: "critical" | "warning";
  kind: string;
  summary: string;
  action: string;
  help: string;
  node?: string;
  vhost?: string;
  queue?: string;
}

const shownAtFirst = 3;

const useProblems = () => useLive<Problem[]>("warren/problems");

export function ProblemCount() {
  const { data } = useProblems();
  if (!data?.[0]) return null;
  return (
    <span class="badge" data-tone={data[0].severity}>
      {data.length}
      <span class="visually-hidden"> problems</span>
    </span>
  );
}

function ProblemNotice({ severity, kind, summary, action, help, node, vhost, queue }: Problem) {
  return (
    <Notice tone={severity}>
      <strong>{printable(summary)}</strong>
      <p>
        {printable(action)}{" "}
        {vhost && queue && <a href={encoded`#/queues/${vhost}/${queue}`}>Open the queue</a>}{" "}
        {kind.startsWith("federation_") && (
          <a href={withQuery("#/federation", { vhost })}>Open the links</a>
        )}{" "}
        {node && isMonitor() && <a href={encoded`#/nodes/${node}`}>Open the node</a>}{" "}
        <a href={help} target="_blank" rel="noopener">
          Troubleshooting
        </a>
      </p>
    </Notice>
  );
}

export function Problems() {
  const { data, error } = useProblems();
  const [showsAll, setShowsAll] = useState(false);
  if (!data) return <Pending error={error} />;
  if (data.length === 0)
    return outage.value ? null : <Notice tone="good">No problems detected.</Notice>;
  const shown = showsAll ? data : data.slice(0, shownAtFirst);
  return (
    <section class="field" aria-label="Problems">
      {shown.map((problem, index) => (
        <ProblemNotice key={index} {...problem} />
      ))}
      {shown.length < data.length && (
        <Button onClick={() => setShowsAll(true)}>Show all {data.length} problems</Button>
      )}
    </section>
  );
}
