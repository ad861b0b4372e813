// Arranges the rows of a windowed result for a table and for a chart.
import type { Samples } from "../api/jobs";
import type { Cells, RowTable } from "../api/rows";

export interface WindowSeries {
  /** The start of each window, in Unix seconds. */
  time: number[];
  /** One for each key, in the order of their labels. */
  series: { label: string; values: Samples }[];
  /** The number of keys, including those that were left out. */
  keys: number;
}

/** Reverses the rows, but keeps the order within each window, which may be a ranking. */
export function newestFirst({ rows, window }: RowTable): Cells[] {
  if (!window) return [...rows].reverse();
  const end = (row: Cells) => Date.parse(row[window.end] ?? "") || 0;
  return [...rows].sort((a, b) => end(b) - end(a));
}

/** The indexes of the columns that a chart can show. */
export function measureColumns(table: RowTable): number[] {
  return table.columns.flatMap((column, i) => (column.type === "number" && !column.key ? [i] : []));
}

/** Keeps the `limit` keys with the largest totals of the column `measure`. */
export function windowSeries(table: RowTable, measure: number, limit: number): WindowSeries {
  const { start = 0, end = 1 } = table.window ?? {};
  const keyColumns = table.columns.flatMap((column, i) => (column.key && i !== start && i !== end ? [i] : []));
  const byKey = new Map<string, Map<number, number>>();
  const times = new Set<number>();
  for (const row of table.rows) {
    const time = Date.parse(row[start] ?? "") / 1000;
    const value = parseFloat(row[measure] ?? "");
    if (Number.isNaN(time) || !Number.isFinite(value)) continue;
    const label = keyColumns.map((i) => row[i] ?? "null").join(", ");
    byKey.set(label, (byKey.get(label) ?? new Map<number, number>()).set(time, value));
    times.add(time);
  }

  const time = [...times].sort((a, b) => a - b);
  // The oldest window of a truncated result may lack some of its keys.
  if (table.more && keyColumns.length > 0 && time.length > 2) time.shift();
  const series = [...byKey]
    .map(([label, values]) => ({ label, values, total: [...values.values()].reduce((sum, each) => sum + Math.abs(each), 0) }))
    .sort((a, b) => b.total - a.total)
    .slice(0, limit)
    .sort((a, b) => (a.label < b.label ? -1 : 1))
    .map(({ label, values }) => ({ label, values: time.map((each) => values.get(each) ?? null) }));
  return { time, series, keys: byKey.size };
}
