// The move of a queue to another Raft group, as the pages show it.

import { api } from "../api/client";
import type { InVhost } from "../api/types";
import { Button } from "../components/Button";
import { notifyOutcome } from "../components/Toasts";
import { queuePath } from "../queues/model";
import { formatBytes } from "../text/format";
import { printable } from "../text/untrusted";
import "./balance.css";

export interface Move {
  state: "waiting" | "copying" | "switching" | "none";
  group: number;
  target_group: number | null;
  waiting_for: string | null;
  bytes_copied: number;
  bytes_total: number;
}

export const movePath = (queue: InVhost) => `${queuePath(queue)}/move`;

function describe({ state, waiting_for, bytes_copied, bytes_total }: Move): string {
  if (waiting_for) return `Waiting for ${printable(waiting_for)}`;
  if (state === "waiting") return "Waiting";
  if (state === "switching") return "Switching to the new group";
  return `Copied ${formatBytes(bytes_copied)} of ${formatBytes(bytes_total)}`;
}

export function MoveProgress({ move }: { move: Move }) {
  const copied = move.state === "switching" ? 1 : move.bytes_copied / Math.max(move.bytes_total, 1);
  return (
    <span class="move-progress">
      <progress aria-label="Progress of the move" value={copied} />
      {describe(move)}
    </span>
  );
}

export function CancelMoveButton({ queue, move }: { queue: InVhost; move: Move }) {
  const cancel = () => notifyOutcome(api.delete(movePath(queue)), "The move is cancelled.");
  return (
    <Button disabled={move.state === "switching"} onClick={cancel}>
      Cancel move
    </Button>
  );
}
