// The time axis of a chart.

import type uPlot from "uplot";

export const formatDay = (ms: number) =>
  new Date(ms).toLocaleDateString("en", { month: "short", day: "numeric" });

export function spansDays(times: ArrayLike<number>): boolean {
  return (times[times.length - 1] ?? 0) - (times[0] ?? 0) > 12 * 3_600_000;
}

/** The stretches in which no line has a value, each between the known times around it. */
export function unknownTimes([times, ...lines]: uPlot.AlignedData): [number, number][] {
  const stretches: [number, number][] = [];
  let from: number | undefined;
  for (const [index, time] of [...times].entries()) {
    const isKnown = lines.some((line) => line[index] != null);
    if (!isKnown) from ??= times[index - 1] ?? time;
    if (from === undefined || (!isKnown && index < times.length - 1)) continue;
    stretches.push([from, time]);
    from = undefined;
  }
  return stretches;
}
