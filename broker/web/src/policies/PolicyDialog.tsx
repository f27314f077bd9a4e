import { api, putNew } from "../api/client";
import { FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { SelectField, TextField, useVhostNames, VhostField } from "../forms/fields";
import { TableField } from "../forms/TableField";
import { type Policy, type PolicyKind, policyPath } from "./model";

export function PolicyDialog({ kind, policy }: { kind: PolicyKind; policy?: Policy }) {
  const vhosts = useVhostNames().filter(kind.mayChange);
  const target = policy?.["apply-to"];
  function save(form: FormValues) {
    const path = policyPath(kind, policy ?? { vhost: form.text("vhost"), name: form.text("name") });
    return (policy ? api.put : putNew)(path, {
      pattern: form.text("pattern"),
      "apply-to": form.text("target"),
      priority: Number(form.text("priority")),
      definition: form.table("definition"),
    });
  }
  return (
    <FormDialog
      title={`${policy ? "Update" : "Add"} ${kind.noun}`}
      action={save}
      success="Policy saved."
    >
      {!policy && (
        <div class="field-row">
          <TextField label="Name" name="name" required />
          <VhostField names={vhosts} />
        </div>
      )}
      <TextField
        label="Pattern"
        name="pattern"
        defaultValue={policy?.pattern}
        required={!policy}
        hint="A regular expression for names. Existing queues and messages are affected too."
      />
      <div class="field-row">
        <SelectField
          label="Apply to"
          name="target"
          options={{ ...(target && { [target]: target }), ...kind.targets }}
          initial={target}
        />
        <TextField
          label="Priority"
          name="priority"
          type="number"
          defaultValue={String(policy?.priority ?? 0)}
          hint="Only the highest matching policy applies."
        />
      </div>
      <TableField
        label="Definition"
        name="definition"
        initial={policy?.definition}
        suggestions={kind.keys}
      />
    </FormDialog>
  );
}
