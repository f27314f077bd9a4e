import type { Details } from "../api/types";

export interface Series {
  label: string;
  current?: number;
  /** Values by their time in milliseconds. */
  points: Map<number, number>;
}

export function gaugeSeries(label: string, current?: number, details?: Details): Series {
  return {
    label,
    current,
    points: new Map(details?.samples?.map(({ timestamp, sample }) => [timestamp, sample])),
  };
}

/** A counter drops when a node restarts, which is not a negative rate. */
export function rateSeries(label: string, details?: Details): Series {
  const samples = details?.samples ?? [];
  const points = new Map<number, number>();
  for (const [index, { timestamp, sample }] of samples.entries()) {
    const earlier = samples[index + 1];
    if (!earlier) break;
    const seconds = (timestamp - earlier.timestamp) / 1000;
    points.set(timestamp, Math.max(0, sample - earlier.sample) / seconds);
  }
  return { label, current: details?.rate ?? 0, points };
}
