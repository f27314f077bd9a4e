import { useLayoutEffect, useState } from "preact/hooks";

/** The value, once it has stopped changing. It saves a request for each key that is typed. */
export function useDebounced<Type>(value: Type): Type {
  const [settled, setSettled] = useState(value);
  useLayoutEffect(() => {
    const timer = setTimeout(() => setSettled(value), 150);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}
