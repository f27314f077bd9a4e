import type { Details } from "../api/types";

export interface Series {
  label: string;
  current?: number;
  /** Values by their time in milliseconds. Null marks both ends of a time that is not known. */
  points: Map<number, number | null>;
}

function gapsOf(details?: Details): Series["points"] {
  const ends = details?.gaps?.flatMap(({ from, to }) => [from, to]) ?? [];
  return new Map(ends.map((time) => [time, null]));
}

export function gaugeSeries(label: string, current?: number, details?: Details): Series {
  const points = gapsOf(details);
  for (const { timestamp, sample } of details?.samples ?? []) points.set(timestamp, sample);
  return { label, current, points };
}

/** There is no rate across a gap, or across a fall of the counter. */
export function rateSeries(label: string, details?: Details): Series {
  const samples = details?.samples ?? [];
  const points = gapsOf(details);
  for (const [index, { timestamp, sample }] of samples.entries()) {
    const earlier = samples[index + 1];
    if (!earlier) break;
    const isBroken =
      sample < earlier.sample ||
      details?.gaps?.some(({ from }) => from > earlier.timestamp && from < timestamp);
    const seconds = (timestamp - earlier.timestamp) / 1000;
    points.set(timestamp, isBroken ? null : (sample - earlier.sample) / seconds);
  }
  return { label, current: details?.rate ?? 0, points };
}
