import { api } from "../api/client";
import type { InVhost } from "../api/types";
import { encoded } from "../browser/location";
import { State } from "../components/status";
import { InlineFields } from "../components/values";
import { ConfirmButton, DialogButton, FormDialog } from "../forms/dialogs";
import { type Column, clipped, vhostColumn } from "../lists/columns";
import { List } from "../lists/List";
import { scoped } from "../lists/VhostFilter";
import { Name } from "../text/untrusted";
import {
  optionsOf,
  shownUris,
  UpdateUpstreamDialog,
  type Upstream,
  upstreamPath,
} from "./UpstreamDialog";

export function PauseButton({ vhost, name, paused }: InVhost & { paused?: boolean }) {
  const path = encoded`warren/federation-upstreams/${vhost}/${name}/pause`;
  return paused ? (
    <DialogButton label="Resume">
      <FormDialog
        title="Resume upstream"
        action={() => api.delete(path)}
        success="Upstream resumed."
      >
        <p>
          All links of <Name>{name}</Name> start, and take messages from the upstream. If this
          cluster is a rehearsal or a copy, those messages do not reach the original cluster.
        </p>
      </FormDialog>
    </DialogButton>
  ) : (
    <DialogButton label="Pause">
      <FormDialog title="Pause upstream" action={() => api.put(path)} success="Upstream paused.">
        <p>
          All links of <Name>{name}</Name> stop until it is resumed. Their messages wait upstream,
          unless they expire there.
        </p>
      </FormDialog>
    </DialogButton>
  );
}

function stateOf({ value: { paused } }: Upstream) {
  if (paused === true) return "paused";
  return paused && Object.keys(paused).length > 0 ? "partly paused" : "enabled";
}

const columns: Column<Upstream>[] = [
  clipped({ label: "Name", field: "name" }),
  clipped(vhostColumn),
  clipped({
    label: "URI",
    field: "value.uri",
    render: shownUris,
    exported: shownUris,
    unsortable: true,
  }),
  {
    label: "Options",
    field: "value",
    render: (upstream) => <InlineFields table={optionsOf(upstream)} />,
    exported: optionsOf,
    unsortable: true,
  },
  {
    label: "State",
    field: "value.paused",
    render: (upstream) => <State state={stateOf(upstream)} />,
    exported: stateOf,
  },
];

const rowActions = (upstream: Upstream) => (
  <>
    <PauseButton
      vhost={upstream.vhost}
      name={upstream.name}
      paused={stateOf(upstream) !== "enabled"}
    />
    <DialogButton label="Update">
      <UpdateUpstreamDialog upstream={upstream} />
    </DialogButton>
    <ConfirmButton
      label="Delete"
      title="Delete upstream"
      action={() => api.delete(upstreamPath(upstream))}
      success="Upstream deleted."
    >
      All links of <Name>{upstream.name}</Name> stop.
      {upstream.value["resource-cleanup-mode"] !== "never" &&
        " The messages that wait upstream for its federated exchanges are lost."}{" "}
      To keep the links and their messages, pause it instead.
    </ConfirmButton>
  </>
);

export function Upstreams() {
  return (
    <List
      title="Upstreams"
      noun="upstreams"
      prefix="upstream_"
      path={scoped("parameters/federation-upstream")}
      columns={columns}
      rowActions={rowActions}
      empty="Add one to receive messages from another cluster or virtual host."
    />
  );
}
