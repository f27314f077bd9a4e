import type { FieldTable, InVhost } from "../api/types";
import { encoded } from "../browser/location";
import type { Suggestion } from "../forms/TableField";
import { deadLetterKeys, deliveryLimitKey, limitKeys, maxAgeKey } from "../queues/model";
import { isAdministrator, mayMakePolicy } from "../session/access";

const countsNacksKey: Suggestion = ["delivery-limit-counts-nacks", "Boolean", "true"];

export interface Policy extends InVhost {
  pattern: string;
  "apply-to": string;
  priority: number;
  definition: FieldTable;
}

/** What differs between policies and operator policies. */
export interface PolicyKind {
  route: string;
  noun: string;
  targets: Record<string, string>;
  keys: Suggestion[];
  mayChange: (vhost: string) => boolean;
}

const queueTargets = {
  queues: "Queues",
  classic_queues: "Classic queues",
  quorum_queues: "Quorum queues",
  streams: "Streams",
};

export const userPolicies: PolicyKind = {
  route: "policies",
  noun: "policy",
  targets: { all: "Exchanges and queues", exchanges: "Exchanges", ...queueTargets },
  keys: [
    ...limitKeys,
    ...deadLetterKeys,
    deliveryLimitKey,
    countsNacksKey,
    maxAgeKey,
    ["consumer-timeout", "Number", "Milliseconds"],
    ["alternate-exchange", "String"],
    ["federation-upstream", "String", "The name of one upstream"],
    ["federation-upstream-set", "String", "all, or the name of a set"],
    ["federation-upstream-pattern", "String", "A regular expression for upstreams"],
  ],
  mayChange: mayMakePolicy,
};

export const operatorPolicies: PolicyKind = {
  route: "operator-policies",
  noun: "operator policy",
  targets: queueTargets,
  keys: [...limitKeys, deliveryLimitKey, countsNacksKey],
  mayChange: isAdministrator,
};

export const policyPath = (kind: PolicyKind, { vhost, name }: InVhost) =>
  encoded`${kind.route}/${vhost}/${name}`;
