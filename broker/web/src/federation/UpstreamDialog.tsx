import { api, putNew } from "../api/client";
import type { FieldTable, InVhost } from "../api/types";
import { encoded } from "../browser/location";
import { FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { TextField, useVhostNames, VhostField } from "../forms/fields";
import { type Suggestion, TableField } from "../forms/TableField";
import { mayMakePolicy } from "../session/access";
import { withoutPasswords } from "../text/secrets";

export interface Upstream extends InVhost {
  /**
   * `paused` is a list of link ids if an import has paused only the links that it added, and a
   * table while an import is unfinished.
   */
  value: FieldTable & { uri: string | string[]; paused?: boolean | string[] | FieldTable };
}

export const upstreamPath = ({ vhost, name }: InVhost) =>
  encoded`parameters/federation-upstream/${vhost}/${name}`;

export const shownUris = ({ value }: Upstream) =>
  [value.uri].flat().map(withoutPasswords).join(" ");

export function optionsOf({ value }: Upstream): FieldTable {
  const { uri: _uri, paused: _paused, ...options } = value;
  return options;
}

const optionKeys: Suggestion[] = [
  ["exchange", "String", "The upstream exchange, if its name differs"],
  ["queue", "String", "The upstream queue, if its name differs"],
  ["max-hops", "Number", "1"],
  ["expires", "Number", "Milliseconds"],
  ["message-ttl", "Number", "Milliseconds"],
  ["queue-type", "String", "classic or quorum"],
  ["prefetch-count", "Number", "1000"],
  ["reconnect-delay", "Number", "Seconds"],
  ["ack-mode", "String", "on-confirm, on-publish or no-ack"],
  ["trust-user-id", "Boolean", "false"],
  ["resource-cleanup-mode", "String", "default or never"],
  ["consumer-tag", "String"],
];

function enteredUris(form: FormValues) {
  const uris = form.text("uri").split(/\s+/).filter(Boolean);
  return uris.length > 1 ? uris : uris[0];
}

function add(form: FormValues) {
  const value = { ...form.table("options"), uri: enteredUris(form) };
  return putNew(upstreamPath({ vhost: form.text("vhost"), name: form.text("name") }), { value });
}

export function AddUpstreamDialog() {
  const vhosts = useVhostNames().filter(mayMakePolicy);
  return (
    <FormDialog title="Add upstream" action={add} success="Upstream added.">
      <div class="field-row">
        <TextField label="Name" name="name" required />
        <VhostField names={vhosts} />
      </div>
      <TextField
        label="URI"
        name="uri"
        placeholder="amqps://user:password@host/vhost"
        required
        hint="Separate the URIs of several nodes with spaces. Links start when a policy names this upstream."
      />
      <TableField label="Options" name="options" suggestions={optionKeys} />
    </FormDialog>
  );
}

export function UpdateUpstreamDialog({ upstream }: { upstream: Upstream }) {
  // Only an administrator receives the password, and so can send it back.
  const needsUri = [upstream.value.uri].flat().some((uri) => uri.includes("********"));
  async function save(form: FormValues) {
    const options = form.table("options");
    // It may have been paused or resumed while the dialog was open.
    const { uri, paused } = (await api.get<Upstream>(upstreamPath(upstream))).value;
    const value = { ...options, uri: enteredUris(form) ?? uri, paused };
    return api.put(upstreamPath(upstream), { value });
  }
  return (
    <FormDialog title="Update upstream" action={save} success="Upstream saved.">
      <TextField
        label="URI"
        name="uri"
        placeholder={shownUris(upstream)}
        required={needsUri}
        hint={needsUri ? "Enter it again, with its password." : "Leave it empty to keep it."}
      />
      <TableField
        label="Options"
        name="options"
        initial={optionsOf(upstream)}
        suggestions={optionKeys}
      />
    </FormDialog>
  );
}
