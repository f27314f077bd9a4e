import type { FieldTable } from "../api/types";
import { indentJson } from "../text/indentJson";
import { parseJson } from "../text/parseJson";

export const valueTypes = ["String", "Number", "Boolean", "JSON"] as const;
export type ValueType = (typeof valueTypes)[number];

export function valueTypeOf(value: unknown): ValueType {
  if (typeof value === "string") return "String";
  if (typeof value === "number" || value instanceof Number) return "Number";
  return typeof value === "boolean" ? "Boolean" : "JSON";
}

function parse(name: string, text = "", type = "String"): unknown {
  if (type === "String") return text;
  const value = indentJson(text) === null ? undefined : parseJson(text);
  if (value === undefined || (type !== "JSON" && valueTypeOf(value) !== type))
    throw new Error(`The value of ${name} is not of type ${type}. Change the value or its type.`);
  if (Number.isInteger(value) && !Number.isSafeInteger(value))
    throw new Error(`The value of ${name} is too large for this browser. Use the HTTP API.`);
  return value;
}

/** What the user has entered in a form. */
export class FormValues extends FormData {
  constructor(private readonly form: HTMLFormElement) {
    super(form);
  }

  text(name: string): string {
    // FormData replaces the lone surrogates of a name that is not UTF-8.
    const control = this.form.querySelector<HTMLSelectElement>(
      `:is(select, [list])[name="${name}"]`,
    );
    if (control) return control.value;
    return String(this.get(name) ?? "");
  }

  texts(name: string): string[] {
    return this.getAll(name).map(String);
  }

  /** The rows of a TableField. Throws if one is invalid. */
  table(name: string): FieldTable {
    const values = this.texts(`${name}.value`);
    const types = this.texts(`${name}.type`);
    const table = new Map<string, unknown>();
    for (const [row, key] of this.texts(`${name}.key`).entries()) {
      if (table.has(key)) throw new Error(`${key} is given twice. Remove one of them.`);
      if (key) table.set(key, parse(key, values[row], types[row]));
      else if (values[row]) throw new Error(`The value ${values[row]} needs a key.`);
    }
    return Object.fromEntries(table);
  }
}

/** Makes a handler for a form's submit event. */
export const withValues = (handle: (form: FormValues) => void) => (event: Event) => {
  event.preventDefault();
  handle(new FormValues(event.currentTarget as HTMLFormElement));
};
