// The continuous archive as the API describes it. Only monitoring users may read it.

export const archivePath = "warren/archive";

/** Both ends can be restored, but nothing between them. */
export interface Gap {
  from_ms: number;
  to_ms: number;
}

export interface Archive {
  state: "off" | "starting" | "current" | "behind" | "halted";
  url: string | null;
  keep_ms: number;
  interval_ms: number;
  oldest_ms: number | null;
  newest_ms: number | null;
  lag_ms: number;
  problem: string | null;
  gaps: Gap[];
  written_bytes: number;
  written_objects: number;
  copying_groups: number;
  links_paused: boolean;
  restored_ms: number | null;
}

/** In UTC, so that it can be pasted into `--until`. */
export const momentText = (ms: number | null) => (ms == null ? null : new Date(ms).toISOString());

export function parseMoment(text: string): number {
  const ms = Date.parse(text);
  // Date.parse also accepts local times, and days that a month does not have.
  if (text.endsWith("Z") && ms >= 0 && momentText(ms)?.slice(0, 19) === text.slice(0, 19))
    return ms;
  throw new Error(`${text} is not a time in UTC. Write it like 2027-01-05T09:30:00Z.`);
}

const unitMs: Record<string, number> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };

/** Exact, and in the notation of warrenctl. */
export function durationText(ms: number): string {
  const [unit, size] = Object.entries(unitMs).find(([, size]) => ms % size === 0) ?? ["ms", 1];
  return `${ms / size}${unit}`;
}

export function parseDuration(text: string): number {
  const parts = [...text.matchAll(/(\d+)(ms|[dhms])/g)];
  if (parts.map(([part]) => part).join("") !== text)
    throw new Error(`${text} is not a duration. Write it like 7d, 1h30m or 500ms.`);
  return parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (unitMs[unit] ?? 0), 0);
}
