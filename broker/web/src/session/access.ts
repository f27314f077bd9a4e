// The signed-in user's permissions. Pages use them to hide actions; the broker enforces them.

import { useLive } from "../api/hooks";
import type { InVhost } from "../api/types";
import { encoded } from "../browser/location";
import { session } from "./session";

const hasTag = (tag: string) => session.value?.tags.includes(tag) ?? false;
const permissions = () => session.value?.permissions ?? [];

export const isAdministrator = () => hasTag("administrator");
export const isMonitor = () => isAdministrator() || hasTag("monitoring");
export const isPolicymaker = () => isAdministrator() || hasTag("policymaker");

export const usableVhosts = () => permissions().map(({ vhost }) => vhost);

/** Whether the user sees the vhost's queues, exchanges, bindings, policies and shovels. */
export const mayLookInto = (vhost: string) => isAdministrator() || usableVhosts().includes(vhost);

export const mayMakePolicy = (vhost: string) =>
  isAdministrator() || (isPolicymaker() && usableVhosts().includes(vhost));

export const configurableVhosts = () =>
  permissions()
    .filter(({ configure }) => configure !== "" && configure !== "^$")
    .map(({ vhost }) => vhost);

export interface Access {
  configure?: boolean;
  write?: boolean;
  read?: boolean;
}

type Kind = "queue" | "exchange" | "kafka-group";

export function useAccess(kind: Kind, { vhost, name }: InVhost): Access {
  return useLive<Access>(encoded`warren/access/${vhost}/${kind}/${name}`).data ?? {};
}

/** Judges by the user's patterns, where a request for each row of a list would be too many. */
export function isDenied(vhost: string, right: keyof Access, name: string): boolean {
  const pattern = permissions().find((permission) => permission.vhost === vhost)?.[right];
  try {
    return pattern != null && !new RegExp(pattern || "^$", "u").test(name);
  } catch {
    // Only the broker understands this pattern's syntax.
    return false;
  }
}
