import type { ComponentChildren } from "preact";
import { ApiError } from "../api/client";
import { longName, printable, printableLines } from "../text/untrusted";
import { Icon } from "./Icon";

export type Tone = "good" | "warning" | "critical";

export function Badge({ tone, children }: { tone?: Tone; children: string }) {
  return (
    <span class={children.length > longName ? "badge long" : "badge"} data-tone={tone}>
      {printable(children)}
    </span>
  );
}

export function Badges({ labels }: { labels: (string | false | undefined)[] }) {
  return (
    <span class="badges">{labels.map((label) => label && <Badge key={label}>{label}</Badge>)}</span>
  );
}

function toneOf(state: string): Tone {
  const good = [
    "running",
    "idle",
    "up",
    "single_active",
    "enabled",
    "permitted",
    "current",
    "passed",
  ];
  const critical = ["down", "minority", "blocked", "terminated", "error", "halted", "failed"];
  if (good.includes(state)) return "good";
  return critical.includes(state) ? "critical" : "warning";
}

export function State({ state }: { state: string }) {
  return (
    <span class="state" data-tone={toneOf(state)}>
      {state.replaceAll("_", " ")}
    </span>
  );
}

export function Notice({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return (
    <div class="notice" data-tone={tone} role={tone === "critical" ? "alert" : "status"}>
      <Icon name={tone} />
      <div>{typeof children === "string" ? printableLines(children) : children}</div>
    </div>
  );
}

export function Empty({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      <p>{children}</p>
    </div>
  );
}

/** Stands in for a resource that has no data. */
export function Pending({ error }: { error?: Error }) {
  if (!error)
    return (
      <p class="empty loading" role="status">
        Loading…
      </p>
    );
  if (error instanceof ApiError && error.status === 404)
    return (
      <Empty title="Not found">
        {error.body?.explanation
          ? `The ${printable(error.body.explanation)}.`
          : "It does not exist, or you have no access to it."}{" "}
        Check the name, or try the search box.
      </Empty>
    );
  return <Notice tone="critical">{error.message}</Notice>;
}
