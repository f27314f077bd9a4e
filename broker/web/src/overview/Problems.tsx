import { useState } from "preact/hooks";
import { useLive } from "../api/hooks";
import { outage } from "../api/updates";
import { encoded, withQuery } from "../browser/location";
import { Button } from "../components/Button";
import { Notice, Pending } from "../components/status";
import { groupHref, transactionHref } from "../kafka/model";
import { isMonitor } from "../session/access";
import { shovelHref } from "../shovels/pages";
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
  kafka_group?: string;
  kafka_transaction?: string;
  shovel?: string;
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

/** The pages of what a problem concerns, by their nouns. */
function pagesOf({ kind, node, vhost = "", queue, shovel, ...kafka }: Problem) {
  const pages = {
    group: kafka.kafka_group && groupHref({ vhost, name: kafka.kafka_group }),
    transaction:
      kafka.kafka_transaction && transactionHref({ vhost, name: kafka.kafka_transaction }),
    shovel:
      shovel &&
      (shovelHref({ vhost, name: shovel }) || withQuery("#/shovels", { vhost, filter: shovel })),
    queue: vhost && queue && encoded`#/queues/${vhost}/${queue}`,
    links: kind.startsWith("federation_") && withQuery("#/federation", { vhost }),
    archive: (kind.startsWith("archive_") || kind === "links_paused") && "#/archive",
    node: node && isMonitor() && encoded`#/nodes/${node}`,
  };
  return Object.entries(pages).flatMap(([noun, href]) => (href ? [{ noun, href }] : []));
}

function ProblemNotice(problem: Problem) {
  const { severity, summary, action, help } = problem;
  return (
    <Notice tone={severity}>
      <strong>{printable(summary)}</strong>
      <p>
        {printable(action)}{" "}
        {pagesOf(problem).map(({ noun, href }) => (
          <span key={noun}>
            <a href={href}>Open the {noun}</a> ·{" "}
          </span>
        ))}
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
