import { preferences, setPreferences } from "../browser/preferences";
import { DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { CheckField } from "../forms/fields";
import type { Column } from "./columns";

/** The first column names the row, and is always shown. */
export function chosenColumns<Row>(list: string, columns: Column<Row>[]): Column<Row>[] {
  const chosen = preferences.value.columns?.[list];
  return columns.filter(
    (column, index) => index === 0 || (chosen?.includes(column.field) ?? !column.optional),
  );
}

export function ColumnChooser<Row>({ list, columns }: { list: string; columns: Column<Row>[] }) {
  const shown = chosenColumns(list, columns);
  const save = async (form: FormValues) =>
    setPreferences({ columns: { ...preferences.value.columns, [list]: form.texts("field") } });
  return (
    <DialogButton label="Columns">
      <FormDialog title="Choose columns" submit="Apply" action={save} success="Columns saved.">
        <div class="field-row">
          {columns.slice(1).map((column) => (
            <CheckField
              key={column.field}
              name="field"
              value={column.field}
              label={column.label}
              initial={shown.includes(column)}
            />
          ))}
        </div>
      </FormDialog>
    </DialogButton>
  );
}
