import { useLayoutEffect, useState } from "preact/hooks";
import { ApiError, api } from "./client";
import { subscribe, type Update } from "./updates";

/** Has neither member while it is loading. */
export interface Resource<Data> {
  data?: Data;
  error?: Error;
}

/** The response to a GET, kept current. After `path` changes, it stays until the next arrives. */
export function useLive<Data>(path: string | null): Resource<Data> {
  const [resource, setResource] = useState<Resource<Data>>({});
  useLayoutEffect(() => {
    if (path === null) return setResource({});
    const receive = ({ status, body }: Update) =>
      setResource(
        status === 200 ? { data: body as Data } : { error: new ApiError(status, body as object) },
      );
    return subscribe({ path, receive });
  }, [path]);
  return resource;
}

/** The response to a GET, fetched once. */
export function useFetched<Data>(path: string | null): Resource<Data> {
  const [resource, setResource] = useState<Resource<Data>>({});
  useLayoutEffect(() => {
    setResource({});
    if (path === null) return;
    const request = new AbortController();
    api.get<Data>(path, request.signal).then(
      (data) => setResource({ data }),
      (error) => request.signal.aborted || setResource({ error }),
    );
    return () => request.abort();
  }, [path]);
  return resource;
}
