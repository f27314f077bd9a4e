// Reads a topic step by step, and adds its new records while it is followed.

import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { api } from "../api/client";
import type { Content } from "../messages/model";
import { type Topic, topicPath } from "./model";

export interface KafkaRecord {
  partition: number;
  offset: number;
  timestamp: number | null;
  key: Content | null;
  value: Content | null;
  headers: { name: string; value: Content | null }[];
  header_count: number;
}

export interface Failure {
  partition: number;
  reason: string;
}

interface Step {
  records: KafkaRecord[];
  /** Both count offsets. */
  searched: number;
  remaining: number;
  failed_partitions: Failure[];
  /** Null at the end. */
  cursor?: unknown;
  ends?: unknown;
}

interface Reading extends Step {
  /** The number of further records at which the reading pauses. */
  wanted: number;
  error?: Error;
}

interface Arrivals extends Step {
  /** The topic's `known_end_offsets` before the last request. */
  mark?: number;
  error?: Error;
}

const recordsPerRun = 50;
const followRetryMs = 2000;
export const maxFollowed = 200;
const nothingYet: Step = { records: [], searched: 0, remaining: 0, failed_partitions: [] };

/** A change starts the list of records again. */
export const recordReloads = signal(0);

const search = (topic: Topic, body: object) => api.post<Step>(`${topicPath(topic)}/search`, body);

const continued = (earlier: Step, step: Step): Step => ({
  ...step,
  records: [...earlier.records, ...step.records],
  searched: earlier.searched + step.searched,
  failed_partitions: [...earlier.failed_partitions, ...step.failed_partitions],
  ends: earlier.ends ?? step.ends,
});

/** Runs `request` whenever `trigger` is set and has changed. An outdated result is ignored. */
function useRequest(
  trigger: unknown,
  request: () => Promise<Step>,
  receive: (step: Step) => void,
  fail: (error: Error) => void,
) {
  // biome-ignore lint/correctness/useExhaustiveDependencies: a live update must not repeat it
  useLayoutEffect(() => {
    if (!trigger) return;
    let isCurrent = true;
    request().then(
      (step) => isCurrent && receive(step),
      (error) => isCurrent && fail(error),
    );
    return () => {
      isCurrent = false;
    };
  }, [trigger]);
}

/** It starts at once. The caller must be mounted again for another query. */
export function useRecords(topic: Topic, query: object) {
  const [reading, setReading] = useState<Reading>({ ...nothingYet, wanted: recordsPerRun });
  const { cursor, wanted } = reading;
  const running = cursor !== null && wanted > 0;
  useRequest(
    running && reading,
    () => search(topic, { ...query, cursor, count: wanted }),
    (step) => setReading({ ...continued(reading, step), wanted: wanted - step.records.length }),
    (error) => setReading({ ...reading, wanted: 0, error }),
  );
  const toggle = () =>
    setReading({ ...reading, wanted: running ? 0 : recordsPerRun, error: undefined });
  return { ...reading, running, toggle };
}

async function newestSince(topic: Topic, query: object, since: unknown) {
  // No record comes before each partition has been read once.
  const maxSteps = 5 + topic.partitions / 100;
  let all = nothingYet;
  let offsets: number | undefined;
  for (let steps = 0; steps < maxSteps && all.cursor !== null; steps++) {
    const count = maxFollowed - all.records.length;
    if (count === 0) break;
    all = continued(all, await search(topic, { ...query, since, cursor: all.cursor, count }));
    offsets ??= all.searched + all.remaining;
  }
  return { ...all, remaining: (offsets ?? 0) - all.searched };
}

/**
 * The newest records after `ends`. Without that, it pauses. `remaining` counts the offsets that were
 * left out, because they arrived too fast.
 */
export function useArrivals(topic: Topic, query: object, ends: unknown) {
  const [arrivals, setArrivals] = useState<Arrivals>(nothingYet);
  const mark = topic.known_end_offsets;
  useRequest(
    ends && mark !== arrivals.mark && arrivals,
    () => newestSince(topic, query, arrivals.ends ?? ends),
    (step) =>
      setArrivals({
        ...step,
        mark,
        records: [...step.records, ...arrivals.records].slice(0, maxFollowed),
        remaining: arrivals.remaining + step.remaining,
      }),
    (error) => setArrivals({ ...arrivals, mark, error }),
  );
  useEffect(() => {
    if (!arrivals.error || arrivals.mark === undefined) return;
    const timer = setTimeout(() => setArrivals({ ...arrivals, mark: undefined }), followRetryMs);
    return () => clearTimeout(timer);
  }, [arrivals]);
  return arrivals;
}
