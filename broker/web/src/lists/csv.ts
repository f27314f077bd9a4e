import { api } from "../api/client";
import { saveFile } from "../browser/saveFile";
import { asText, printable } from "../text/untrusted";
import { type Column, valueAt } from "./columns";

function cell(value: unknown): string {
  if (value == null) return "";
  if (typeof value === "number") return String(value);
  // A spreadsheet would run text that begins like a formula. Some split cells at semicolons.
  const text = printable(asText(value)).replace(/(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'");
  return `"${text.replaceAll('"', '""')}"`;
}

/** Saves all rows of the listing at `path`. */
export async function downloadCsv<Row>(name: string, path: string, columns: Column<Row>[]) {
  const rows = await api.get<Row[]>(path);
  const lines = [
    columns.map(({ label }) => label),
    ...rows.map((row) =>
      columns.map(({ field, exported }) => (exported ? exported(row) : valueAt(row, field))),
    ),
  ];
  const text = lines.map((line) => `${line.map(cell).join()}\r\n`).join("");
  // The byte order mark makes Excel read UTF-8.
  saveFile(`${name}.csv`, new Blob(["\ufeff", text], { type: "text/csv" }));
}
