import { api } from "../api/client";
import { useLive } from "../api/hooks";
import type { FieldTable, InVhost } from "../api/types";
import { UnlessAllPaused, WithPausedLinks } from "../archive/pausedLinks";
import { encoded } from "../browser/location";
import { Button } from "../components/Button";
import { Link, NodeLink, VhostLink } from "../components/links";
import { Card, ObjectPage, Page } from "../components/Page";
import { Notice, Pending, State } from "../components/status";
import { notifyOutcome } from "../components/Toasts";
import { Facts, Fields, Value } from "../components/values";
import { ConfirmButton, DialogButton } from "../forms/dialogs";
import { type Column, numberColumn, stateColumn, vhostColumn } from "../lists/columns";
import { List } from "../lists/List";
import { scoped, VhostFilter } from "../lists/VhostFilter";
import { isAdministrator, isMonitor, mayMakePolicy } from "../session/access";
import { parseJson } from "../text/parseJson";
import { withoutPasswords } from "../text/secrets";
import { Name } from "../text/untrusted";
import {
  AddShovelDialog,
  type ShovelDefinition,
  shovelPath,
  UpdateShovelDialog,
} from "./ShovelDialog";

interface ShovelStatus
  extends InVhost,
    Partial<Record<`${"src" | "dest"}_${"uri" | "queue" | "exchange" | "address"}`, string>> {
  state: string;
  node: string;
  reason?: string;
  forwarded?: number;
  pending?: number;
}

/** A static shovel has no vhost, and no page. */
export const shovelHref = ({ vhost, name }: InVhost) =>
  Boolean(vhost) && mayMakePolicy(vhost) && encoded`#/dynamic-shovels/${vhost}/${name}`;

function endColumn(label: string, end: "src" | "dest"): Column<ShovelStatus> {
  const render = (shovel: ShovelStatus) => (
    <>
      <Value
        value={shovel[`${end}_queue`] ?? shovel[`${end}_exchange`] ?? shovel[`${end}_address`]}
      />
      <small>
        <Value value={shovel[`${end}_uri`]} />
      </small>
    </>
  );
  return { label, field: `${end}_queue`, render };
}

const nameColumns: Column<InVhost>[] = [
  {
    label: "Name",
    field: "name",
    render: (shovel) => <Link href={shovelHref(shovel)}>{shovel.name}</Link>,
  },
  vhostColumn,
];

const statusColumns: Column<ShovelStatus>[] = [
  ...nameColumns,
  {
    ...stateColumn,
    render: ({ state, reason, vhost, name }) => (
      <>
        <State state={state} />
        {state === "paused" && isAdministrator() && (
          <UnlessAllPaused>
            <small>
              <ResumeButton vhost={vhost} name={name} />
            </small>
          </UnlessAllPaused>
        )}
        {reason && (
          <small>
            <Name>{reason}</Name>
          </small>
        )}
      </>
    ),
  },
  endColumn("Source", "src"),
  endColumn("Destination", "dest"),
  { label: "Node", field: "node" },
  numberColumn("Forwarded", "forwarded"),
  numberColumn("Pending", "pending"),
];

function definedEndColumn(label: string, end: "src" | "dest"): Column<ShovelDefinition> {
  const render = ({ value }: ShovelDefinition) =>
    value[`${end}-queue`] ?? value[`${end}-exchange`] ?? value[`${end}-address`];
  return { label, field: `value.${end}-queue`, render, exported: render };
}

const definitionColumns = [
  ...nameColumns,
  definedEndColumn("Source", "src"),
  definedEndColumn("Destination", "dest"),
];

function ShovelList() {
  const common = {
    noun: "shovels",
    empty: "An administrator can add one to forward messages to another queue or broker.",
  };
  // A policymaker may read the definitions, but not the status.
  if (!isMonitor())
    return (
      <List
        {...common}
        path={scoped("parameters/shovel")}
        columns={definitionColumns}
        extraFields={["value"]}
      />
    );
  return (
    <List<ShovelStatus>
      {...common}
      path={scoped("shovels")}
      columns={statusColumns}
      identity={["vhost", "name", "node"]}
      extraFields={[
        "reason",
        "src_uri",
        "src_exchange",
        "src_address",
        "dest_uri",
        "dest_exchange",
        "dest_address",
      ]}
    />
  );
}

export function ShovelsPage() {
  const add = isAdministrator() && (
    <DialogButton label="Add shovel" kind="primary">
      <AddShovelDialog />
    </DialogButton>
  );
  return (
    <Page
      title="Shovels"
      actions={
        <>
          <VhostFilter />
          {add}
        </>
      }
    >
      <WithPausedLinks>
        <ShovelList />
      </WithPausedLinks>
    </Page>
  );
}

function shownDefinition(definition: FieldTable): FieldTable {
  const entries = Object.entries(definition).map(([key, value]) => {
    const shown = withoutPasswords(value);
    return [key, typeof value === "string" ? shown : parseJson(shown)];
  });
  return Object.fromEntries(entries);
}

function StatusCard({ vhost, name }: InVhost) {
  const { data, error } = useLive<ShovelStatus[]>(encoded`shovels/${vhost}?name=${name}`);
  const status = data?.find((shovel) => shovel.name === name);
  return (
    <Card title="Status">
      {status ? (
        <Facts
          values={{
            State: <State state={status.state} />,
            Reason: status.reason,
            Node: <NodeLink name={status.node} />,
            Forwarded: status.forwarded,
            Pending: status.pending,
          }}
        />
      ) : (
        <Pending error={error} />
      )}
    </Card>
  );
}

function ResumeButton(shovel: InVhost) {
  async function resume() {
    const { paused: _, ...value } = (await api.get<ShovelDefinition>(shovelPath(shovel))).value;
    await api.put(shovelPath(shovel), { value });
  }
  return (
    <ConfirmButton label="Resume" title="Resume shovel" action={resume} success="Shovel resumed.">
      <Name>{shovel.name}</Name> starts to take messages away from its source. Leave it paused if
      this cluster is a rehearsal.
    </ConfirmButton>
  );
}

export function ShovelPage(id: InVhost) {
  const path = encoded`shovels/vhost/${id.vhost}/${id.name}`;
  const actions = (shovel: ShovelDefinition) => (
    <>
      {isAdministrator() && shovel.value.paused === true && <ResumeButton {...id} />}
      {isAdministrator() && (
        <DialogButton label="Update shovel">
          <UpdateShovelDialog shovel={shovel} />
        </DialogButton>
      )}
      <Button
        onClick={() => notifyOutcome(api.delete(`${path}/restart`), "The shovel is restarting.")}
      >
        Restart
      </Button>
      <ConfirmButton
        label="Delete"
        title="Delete shovel"
        action={() => api.delete(path)}
        success="Shovel deleted."
        next="#/shovels"
      >
        <Name>{id.name}</Name> stops forwarding messages, and its definition is lost. The messages
        that it has moved stay at the destination.
      </ConfirmButton>
    </>
  );
  return (
    <ObjectPage
      title={id.name}
      parent={["Shovels", "#/shovels"]}
      path={path}
      actions={actions}
      summary={() => (
        <>
          in <VhostLink name={id.vhost} />
        </>
      )}
    >
      {({ value }) => (
        <WithPausedLinks>
          {value.paused === true && !isAdministrator() && (
            <Notice tone="warning">
              This shovel is paused. Only an administrator can resume it.
            </Notice>
          )}
          <div class="columns">
            {isMonitor() && <StatusCard {...id} />}
            <Card title="Definition">
              <Fields table={shownDefinition(value)} />
            </Card>
          </div>
        </WithPausedLinks>
      )}
    </ObjectPage>
  );
}
