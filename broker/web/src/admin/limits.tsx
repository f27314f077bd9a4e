import { api } from "../api/client";
import { useLive } from "../api/hooks";
import type { Paged } from "../api/types";
import { encoded, withQuery } from "../browser/location";
import { Link, UserLink, VhostLink } from "../components/links";
import { Card, ObjectPage, Page } from "../components/Page";
import { Badge } from "../components/status";
import { Facts } from "../components/values";
import { ConfirmButton, DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { NameField, SelectField, TextField } from "../forms/fields";
import { numberColumn } from "../lists/columns";
import { List } from "../lists/List";
import { isAdministrator, isMonitor, mayLookInto } from "../session/access";
import { session } from "../session/session";
import { formatBytes, formatCount } from "../text/format";
import { Name } from "../text/untrusted";
import { StorageFacts, storageLimit } from "./storage";

type Owner = "vhost" | "user";
type Limits = Record<Owner, string> & { value: Record<string, number> };

const kinds = {
  vhost: { label: "Virtual host", limits: ["max-connections", "max-queues", storageLimit] },
  user: { label: "User", limits: ["max-connections", "max-channels"] },
};

const limitPath = (owner: Owner, name: string, limit: string) =>
  encoded`${owner}-limits/${name}/${limit}`;

const formatOf = (limit: string) => (limit === storageLimit ? formatBytes : formatCount);

interface Limit {
  owner: Owner;
  name: string;
  limit: string;
  value?: number;
}

function SetLimitDialog({ owner, name, limit, value }: Partial<Limit> & { owner: Owner }) {
  const { label, limits } = kinds[owner];
  const save = (form: FormValues) =>
    api.put(limitPath(owner, form.text("name"), form.text("limit")), {
      value: Number(form.text("value")),
    });
  return (
    <FormDialog title="Set limit" action={save} success="Limit set.">
      <NameField label={label} name="name" path={`${owner}s`} initial={name} />
      <div class="field-row">
        <SelectField label="Limit" name="limit" options={limits} initial={limit} />
        <TextField
          label="Value"
          name="value"
          type="number"
          min={-1}
          defaultValue={value?.toString()}
          required
          hint="A count, or a size in bytes. 0 allows none, and -1 any number."
        />
      </div>
    </FormDialog>
  );
}

function ClearButton({ owner, name, limit, value }: Limit) {
  return (
    <ConfirmButton
      title={`Clear ${limit}`}
      action={() => api.delete(limitPath(owner, name, limit))}
      success="Limit cleared."
    >
      This removes the limit of {formatOf(limit)(value)} from <Name>{name}</Name>.
    </ConfirmButton>
  );
}

function LimitList({ owner }: { owner: Owner }) {
  const { label, limits } = kinds[owner];
  const noun = `${label.toLowerCase()} limit`;
  const clearButtons = (row: Limits) =>
    Object.entries(row.value ?? {}).map(([limit, value]) => (
      <ClearButton key={limit} owner={owner} name={row[owner]} limit={limit} value={value} />
    ));
  return (
    <List<Limits>
      title={`${label} limits`}
      noun={`${noun}s`}
      prefix={`${owner}_`}
      path={`${owner}-limits`}
      identity={[owner]}
      filterBy={[owner]}
      columns={[
        {
          label,
          field: owner,
          render: (row) => (
            <Link href={encoded`#/limits/${owner}/${row[owner]}`}>{row[owner]}</Link>
          ),
        },
        ...limits.map((limit) => numberColumn(limit, `value.${limit}`, formatOf(limit))),
      ]}
      empty="An administrator can set one, so that a faulty application cannot exhaust the cluster."
      actions={
        isAdministrator() && (
          <DialogButton label={`Set ${noun}`}>
            <SetLimitDialog owner={owner} />
          </DialogButton>
        )
      }
      rowActions={isAdministrator() && clearButtons}
    />
  );
}

export function LimitsPage() {
  return (
    <Page title="Limits">
      <LimitList owner="vhost" />
      <LimitList owner="user" />
    </Page>
  );
}

/** The listing of what a limit counts. Null if the user may not see all of it. */
function usagePath({ owner, name, limit }: Limit): string | null {
  const countOnly = { page: 1, page_size: 1, columns: "name" };
  if (limit === "max-retained-messages") return null;
  if (limit === "max-queues")
    return mayLookInto(name) ? withQuery(encoded`queues/${name}`, countOnly) : null;
  if (owner === "vhost")
    return isMonitor() ? withQuery("connections", { ...countOnly, vhost: name }) : null;
  const query = limit === "max-channels" ? { columns: "channels" } : countOnly;
  return withQuery(encoded`connections/username/${name}`, query);
}

function CountFacts(props: Limit) {
  const { value = -1 } = props;
  const { data } = useLive<Paged<unknown> | { channels: number }[]>(usagePath(props));
  const used = Array.isArray(data)
    ? data.reduce((sum, { channels }) => sum + channels, 0)
    : data?.filtered_count;
  const left = value < 0 || used === undefined ? undefined : Math.max(value - used, 0);
  return (
    <Facts
      values={{
        Limit: value < 0 ? "None" : value,
        "In use": used,
        Available: left === 0 ? <Badge tone="critical">limit reached</Badge> : left,
      }}
    />
  );
}

function LimitCard(props: Limit) {
  const actions = (
    <>
      <DialogButton label="Set limit">
        <SetLimitDialog {...props} />
      </DialogButton>
      {props.value !== undefined && <ClearButton {...props} />}
    </>
  );
  return (
    <Card title={props.limit} actions={isAdministrator() && actions}>
      {props.limit === storageLimit ? (
        <StorageFacts vhost={props.name} limit={props.value} />
      ) : (
        <CountFacts {...props} />
      )}
    </Card>
  );
}

export const maySeeUserLimits = (name: string) => isMonitor() || name === session.value?.name;

export function LimitPage({ owner, name }: { owner: Owner; name: string }) {
  const { label, limits } = kinds[owner];
  const OwnerLink = owner === "vhost" ? VhostLink : UserLink;
  return (
    <ObjectPage<Limits[]>
      title={name}
      parent={["Limits", "#/limits"]}
      path={encoded`${owner}-limits/${name}`}
      summary={() => (
        <>
          {label} <OwnerLink name={name} />
        </>
      )}
    >
      {([row]) => (
        <div class="columns">
          {limits.map((limit) => (
            <LimitCard
              key={limit}
              owner={owner}
              name={name}
              limit={limit}
              value={row?.value[limit]}
            />
          ))}
        </div>
      )}
    </ObjectPage>
  );
}
