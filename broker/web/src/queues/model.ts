import type { FieldTable, InVhost, Lengths, MessageStats } from "../api/types";
import { encoded } from "../browser/location";
import type { Suggestion } from "../forms/TableField";

/** opening + received = present + acknowledged + the sum of removed */
export interface Ledger {
  opening: number;
  received: number;
  present: number;
  acknowledged: number;
  removed: Record<string, number>;
  dead_lettered: Record<string, number>;
  refused: number;
  duplicates: number;
  dead_letters_lost: number;
  dead_letters_purged: number;
}

/** The counts are missing while the queue has no leader. */
export interface Queue extends InVhost, Lengths {
  type: string;
  state: string;
  node: string;
  durable: boolean;
  auto_delete: boolean;
  exclusive: boolean;
  arguments: FieldTable;
  policy: string | null;
  operator_policy: string | null;
  effective_policy_definition?: FieldTable;
  members?: string[];
  online?: string[];
  warren_group?: number;
  /** Set if the row stands for a Kafka topic. */
  warren_partitions?: number;
  warren_paused?: boolean;
  warren_paused_by?: string;
  /** ISO 8601 */
  warren_paused_at?: string;
  delivery_limit?: number | string;
  consumers?: number;
  messages_delayed?: number;
  message_bytes?: number;
  message_bytes_delayed?: number;
  memory?: number;
  /** These are null if there is no such message, or if they are unknown. */
  oldest_ready_age_seconds?: number | null;
  oldest_unacknowledged_age_seconds?: number | null;
  head_message_timestamp?: number | null;
  message_stats?: MessageStats;
  /** Null if it is unknown. Listings omit it. */
  ledger?: Ledger | null;
  /** Only a stream has these. The offsets are null while it is empty. */
  first_offset?: number;
  last_offset?: number;
  max_offset_lag?: number;
  behind?: boolean;
}

export const queuePath = ({ vhost, name }: InVhost) => encoded`queues/${vhost}/${name}`;

export const queueFeatures = (queue: Queue) => [
  queue.durable ? "durable" : "transient",
  queue.auto_delete && "auto-delete",
  queue.exclusive && "exclusive",
  "x-order-key" in queue.arguments && "ordered by key",
];

/** Keys that a policy can set. As a queue's arguments, they begin with "x-". */
export const limitKeys: Suggestion[] = [
  ["message-ttl", "Number", "Milliseconds"],
  ["expires", "Number", "Milliseconds"],
  ["max-length", "Number", "Messages"],
  ["max-length-bytes", "Number", "Bytes"],
  ["overflow", "String", "reject-publish"],
];
export const deadLetterKeys: Suggestion[] = [
  ["dead-letter-exchange", "String"],
  ["dead-letter-routing-key", "String"],
];
export const deliveryLimitKey: Suggestion = ["delivery-limit", "Number", "Deliveries"];
export const maxAgeKey: Suggestion = ["max-age", "String", "7D"];
