// Edits arguments, headers or a policy's definition as rows of key, value and type.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { FieldTable } from "../api/types";
import { IconButton } from "../components/Button";
import { asText } from "../text/untrusted";
import { type ValueType, valueTypeOf, valueTypes } from "./FormValues";

/** A well-known key, which one click adds. */
export type Suggestion = [key: string, type: ValueType, placeholder?: string];

interface Row {
  key: string;
  type: ValueType;
  value?: string;
  placeholder?: string;
  isNew?: boolean;
}

interface RowProps {
  name: string;
  row: Row;
  untyped?: boolean;
  remove: () => void;
}

function RowInputs({ name, row, untyped, remove }: RowProps) {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (row.isNew) element.current?.querySelectorAll("input")[row.key ? 1 : 0]?.focus();
  }, [row]);
  return (
    <div class="table-field-row" ref={element}>
      <input name={`${name}.key`} aria-label="Key" placeholder="Key" defaultValue={row.key} />
      <input
        name={`${name}.value`}
        aria-label="Value"
        placeholder={row.placeholder ?? "Value"}
        defaultValue={row.value}
      />
      <select name={`${name}.type`} aria-label="Value type" hidden={untyped}>
        {valueTypes.map((type) => (
          <option key={type} selected={type === row.type}>
            {type}
          </option>
        ))}
      </select>
      <IconButton icon="close" label="Remove row" onClick={remove} />
    </div>
  );
}

interface Props {
  label: string;
  name: string;
  initial?: FieldTable;
  suggestions?: Suggestion[];
  /** All values are strings. */
  untyped?: boolean;
}

export function TableField({ label, name, initial = {}, suggestions = [], untyped }: Props) {
  const [rows, setRows] = useState<Row[]>(() =>
    Object.entries(initial).map(([key, value]) => ({
      key,
      value: asText(value),
      type: valueTypeOf(value),
    })),
  );
  const add = ([key, type, placeholder]: Suggestion) =>
    setRows([...rows, { key, type, placeholder, isNew: true }]);
  const unused = suggestions.filter(([key]) => !rows.some((row) => row.key === key));
  return (
    <fieldset class="field">
      <legend>{label}</legend>
      {rows.map((row) => (
        <RowInputs
          key={row}
          name={name}
          row={row}
          untyped={untyped}
          remove={() => setRows(rows.filter((other) => other !== row))}
        />
      ))}
      <div class="suggestions">
        <button type="button" onClick={() => add(["", "String"])}>
          + Add row
        </button>
        {unused.map((suggestion) => (
          <button type="button" key={suggestion[0]} onClick={() => add(suggestion)}>
            {suggestion[0]}
          </button>
        ))}
      </div>
    </fieldset>
  );
}
