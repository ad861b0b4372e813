// Rows of a job as tables and charts. Results, samples and previews share these views.
import { useMemo, useState } from "preact/hooks";

import type { Cells, RefusedRow, RowTable } from "../api/rows";
import { Chart, SERIES_COLORS } from "../components/chart";
import { type Column, Table } from "../components/table";
import { compact, count } from "../format";
import { measureColumns, windowSeries } from "./windows";

const LONGEST_CELL = 2000;

const shortened = (text: string) => (text.length > LONGEST_CELL ? `${text.slice(0, LONGEST_CELL)}…` : text);

function cellColumns(table: RowTable): Column<Cells>[] {
  return table.columns.map(({ name, type }, i) => ({
    title: name,
    class: `data ${type}`,
    value: (row) => {
      const cell = row[i] ?? undefined;
      return type === "number" && cell !== undefined ? Number(cell) : cell;
    },
    cell: (row) => {
      const cell = row[i] ?? null;
      return cell === null ? <i class="muted">null</i> : shortened(cell);
    },
  }));
}

export function RowsTable({ table, ...rest }: { label: string; table: RowTable; rows: Cells[]; empty: string; pageSize?: number }) {
  return <Table columns={cellColumns(table)} {...rest} />;
}

export function WindowChart({ table }: { table: RowTable }) {
  const [chosen, setChosen] = useState<string>();
  const measures = measureColumns(table);
  const nameOf = (column: number) => table.columns[column]?.name ?? "";
  const measure = measures.find((column) => nameOf(column) === chosen) ?? measures[0];
  const chart = useMemo(
    () => (table.window && measure !== undefined ? windowSeries(table, measure, SERIES_COLORS) : undefined),
    [table, measure],
  );
  if (!chart || measure === undefined || chart.time.length === 0) return null;

  const choices = measures.length > 1 && (
    <span class="choices" role="group" aria-label="Column to chart">
      {measures.map((column) => (
        <button key={column} aria-pressed={column === measure} onClick={() => setChosen(nameOf(column))}>
          {nameOf(column)}
        </button>
      ))}
    </span>
  );
  const part = chart.keys > SERIES_COLORS ? `, for the largest ${SERIES_COLORS} of ${count(chart.keys)} keys` : "";
  return (
    <Chart
      title={`${nameOf(measure)} in each window${part}`}
      tools={choices}
      kind="points"
      height={220}
      time={chart.time}
      series={chart.series}
      format={compact}
    />
  );
}

const REFUSED_COLUMNS: Column<RefusedRow>[] = [
  { title: "Place", value: (row) => row.place, class: "data" },
  { title: "Row", value: (row) => row.line, cell: (row) => shortened(row.line), class: "data text" },
  {
    title: "Reason",
    value: (row) => row.reason,
    class: "text",
    cell: (row) => (
      <>
        {row.reason} <span class="error-code">{row.code}</span>
        {row.stderr && <pre class="muted">{shortened(row.stderr)}</pre>}
      </>
    ),
  },
];

export function RefusedTable({ label, rows, empty }: { label: string; rows: RefusedRow[]; empty: string }) {
  return <Table label={label} columns={REFUSED_COLUMNS} rows={rows} empty={empty} />;
}
