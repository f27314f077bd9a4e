import { useLive } from "../api/hooks";
import type { Sampled } from "../api/types";
import { liveness } from "../api/updates";

export interface ClusterNode
  extends Sampled<
    | "mem_used"
    | "disk_free"
    | "fd_used"
    | "connection_created"
    | "channel_created"
    | "queue_created"
  > {
  name: string;
  running: boolean;
  uptime?: number;
  mem_limit?: number;
  mem_alarm?: boolean;
  disk_free_limit?: number;
  disk_free_alarm?: boolean;
  fd_total?: number;
  processors?: number;
  os_pid?: string;
  db_dir?: string;
  config_files?: string[];
  log_files?: string[];
  warren_version?: string;
}

export interface Member {
  name: string;
  state: "running" | "drained" | "leaving" | "down" | "away";
  leaving: boolean;
  /** The number of its replicas. */
  copies: number;
  moving: number;
  /** Estimates of what it needs to catch up. A node of an older version omits them. */
  remaining_bytes?: number | null;
  remaining_seconds?: number | null;
}

export interface RaftGroup {
  group: number;
  /** Empty during an election. */
  leader: string;
  members: { node: string; voter: boolean; online: boolean; match: number }[];
  commit: number;
  /** The number of its queues that are in use. */
  queues: number;
}

/** Where the replicas of a group are meant to be. */
export interface Placement {
  group: number;
  members: string[];
  /** Empty while that node is down or drained. */
  leader: string;
}

export const catalogGroup = 0;

export const groupTitle = ({ group }: { group: number }) =>
  group === catalogGroup ? "Catalog" : `Group ${group}`;

export const isDown = (node: string) =>
  liveness.value.some(({ name, running }) => name === node && !running);

export const memberState = ({ name, state }: Member) => (isDown(name) ? "down" : state);

export const useMembers = () => useLive<Member[]>("warren/members");
