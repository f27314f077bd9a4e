// Numbers, sizes and times as the pages show them. A missing value is a dash, never 0.

export const missing = "–";

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const tenths = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 4 });
const dateAndTime = new Intl.DateTimeFormat("en", {
  dateStyle: "medium",
  timeStyle: "medium",
  hourCycle: "h23",
});

const rounded = (value: number) => (value < 100 ? tenths : whole).format(value);

export const formatCount = (value?: number) => (value == null ? missing : whole.format(value));
export const formatCompact = (value: number) => compact.format(value);
export const formatRate = (value?: number) => (value == null ? missing : `${rounded(value)}/s`);
export const formatByteRate = (value?: number) =>
  value == null ? missing : `${formatBytes(value)}/s`;
export const formatClock = (ms: number) => new Date(ms).toTimeString().slice(0, 8);

export function formatBytes(value?: number): string {
  if (value == null) return missing;
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), 5);
  return `${rounded(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}

/** A client can send a timestamp that is not a valid date. */
export function formatTime(ms?: number): string {
  const date = new Date(ms ?? Number.NaN);
  return Number.isNaN(date.getTime()) ? missing : dateAndTime.format(date);
}

export const formatUnixTime = (seconds?: number | null) =>
  seconds == null ? missing : formatTime(seconds * 1000);

export function formatDuration(ms?: number): string {
  if (ms == null) return missing;
  const minutes = Math.floor(ms / 60_000);
  const hours = Math.floor(minutes / 60);
  if (hours >= 24) return `${Math.floor(hours / 24)} d ${hours % 24} h`;
  if (hours > 0) return `${hours} h ${minutes % 60} min`;
  return minutes > 0 ? `${minutes} min` : `${Math.floor(ms / 1000)} s`;
}

export const formatSeconds = (seconds?: number | null) =>
  seconds == null ? missing : formatDuration(seconds * 1000);
export const formatPercent = (fraction?: number | null) =>
  fraction == null ? missing : `${whole.format(fraction * 100)}%`;

export function counted(count: number | undefined, noun: string): string {
  if (count === undefined) return `an unknown number of ${noun}s`;
  return `${formatCount(count)} ${noun}${count === 1 ? "" : "s"}`;
}
