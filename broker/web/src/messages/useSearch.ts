// A search of a whole queue. Each request searches a part, so stopping it only means not to ask again.

import { useLayoutEffect, useState } from "preact/hooks";
import { api } from "../api/client";
import { withQuery } from "../browser/location";
import type { ListedMessage, SearchStep } from "./model";

/** A search pauses after this many further matches. */
const matchesPerRun = 100;

export interface Search extends SearchStep {
  error?: Error;
}

const nothingYet: Search = { messages: [], searched: 0, incomplete: 0, total: 0, cursor: "" };

/** A message that becomes due during a search can come twice, with and without its due time. */
const identity = ({ id }: ListedMessage) => id.split("@")[0];

function merged(search: Search, step: SearchStep): Search {
  const repeated = new Set(step.messages.map(identity));
  const searched = search.searched + step.searched;
  return {
    messages: [...search.messages.filter((one) => !repeated.has(identity(one))), ...step.messages],
    searched,
    incomplete: search.incomplete + step.incomplete,
    total: Math.max(search.total, step.total, searched),
    cursor: step.cursor,
  };
}

/** It starts at once. The caller must be mounted again for another path. */
export function useSearch(path: string) {
  const [search, setSearch] = useState(nothingYet);
  /** The number of matches at which the search pauses, or 0 if it is stopped. */
  const [goal, setGoal] = useState(matchesPerRun);
  const count = Math.min(goal - search.messages.length, matchesPerRun);
  const running = search.cursor !== null && count > 0;
  useLayoutEffect(() => {
    if (!running) return;
    const request = new AbortController();
    api.get<SearchStep>(withQuery(path, { count, cursor: search.cursor }), request.signal).then(
      (step) => request.signal.aborted || setSearch(merged(search, step)),
      (error) => {
        if (request.signal.aborted) return;
        setGoal(0);
        setSearch({ ...search, error });
      },
    );
    return () => request.abort();
  }, [path, search, count, running]);
  function resume() {
    setSearch({ ...search, error: undefined });
    setGoal(search.messages.length + matchesPerRun);
  }
  return { search, running, stop: () => setGoal(0), resume };
}
