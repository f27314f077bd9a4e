import { api } from "../api/client";
import { encoded } from "../browser/location";
import { Page } from "../components/Page";
import { ConfirmButton, DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { NameField, SelectField, TextField } from "../forms/fields";
import { numberColumn } from "../lists/columns";
import { List } from "../lists/List";
import { isAdministrator } from "../session/access";
import { formatCount } from "../text/format";
import { Name } from "../text/untrusted";

type Owner = "vhost" | "user";
type Limits = Record<Owner, string> & { value: Record<string, number> };

const kinds = {
  vhost: { label: "Virtual host", limits: ["max-connections", "max-queues"] },
  user: { label: "User", limits: ["max-connections", "max-channels"] },
};

const limitPath = (owner: Owner, name: string, limit: string) =>
  encoded`${owner}-limits/${name}/${limit}`;

function SetLimitDialog({ owner }: { owner: Owner }) {
  const { label, limits } = kinds[owner];
  const save = (form: FormValues) =>
    api.put(limitPath(owner, form.text("name"), form.text("limit")), {
      value: Number(form.text("value")),
    });
  return (
    <FormDialog title="Set limit" action={save} success="Limit set.">
      <NameField label={label} name="name" path={`${owner}s`} />
      <div class="field-row">
        <SelectField label="Limit" name="limit" options={limits} />
        <TextField
          label="Value"
          name="value"
          type="number"
          min={-1}
          required
          hint="0 allows none, and -1 any number."
        />
      </div>
    </FormDialog>
  );
}

function LimitList({ owner }: { owner: Owner }) {
  const { label, limits } = kinds[owner];
  const noun = `${label.toLowerCase()} limit`;
  const clearButtons = (row: Limits) =>
    Object.entries(row.value ?? {}).map(([limit, value]) => (
      <ConfirmButton
        key={limit}
        title={`Clear ${limit}`}
        action={() => api.delete(limitPath(owner, row[owner], limit))}
        success="Limit cleared."
      >
        This removes the limit of {formatCount(value)} from <Name>{row[owner]}</Name>.
      </ConfirmButton>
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
        { label, field: owner },
        ...limits.map((limit) => numberColumn(limit, `value.${limit}`)),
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
