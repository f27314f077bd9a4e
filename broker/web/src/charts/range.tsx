// The period that a page's charts cover.

import { changeQuery, queryValue, withQuery } from "../browser/location";

const ranges = [
  { label: "1 min", seconds: 60, step: 5 },
  { label: "10 min", seconds: 600, step: 10 },
  { label: "1 h", seconds: 3600, step: 60 },
  { label: "8 h", seconds: 28_800, step: 600 },
  { label: "24 h", seconds: 86_400, step: 600 },
  { label: "7 d", seconds: 604_800, step: 3600 },
] as const;

const current = () =>
  ranges.find(({ seconds }) => String(seconds) === queryValue("range")) ?? ranges[0];

type SampleKind = "msg_rates" | "lengths" | "data_rates" | "node_stats";

/** Asks for the history of these kinds of value. */
export function withSamples(path: string, ...kinds: SampleKind[]): string {
  const { seconds, step } = current();
  return kinds.reduce(
    (url, kind) => withQuery(url, { [`${kind}_age`]: seconds, [`${kind}_incr`]: step }),
    path,
  );
}

/** `longest` is how many seconds of history the broker keeps for the object. */
export function RangePicker({ longest = 604_800 }: { longest?: number }) {
  return (
    <fieldset class="segments" aria-label="Period of the charts">
      {ranges
        .filter(({ seconds }) => seconds <= longest)
        .map((range) => (
          <button
            type="button"
            key={range.label}
            aria-pressed={range === current()}
            onClick={() => changeQuery({ range: range.seconds })}
          >
            {range.label}
          </button>
        ))}
    </fieldset>
  );
}
