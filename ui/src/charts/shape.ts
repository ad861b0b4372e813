// Decides how the result of a query is drawn, from the types of its columns. Pure.
import type { Samples } from "../api/jobs";
import type { Cells, RowColumn, RowTable } from "../api/rows";

export const CHART_KINDS = ["lines", "bars", "number", "table"] as const;
export type ChartKind = (typeof CHART_KINDS)[number];

// A result with more columns of numbers is more likely a list of records than a set of measures.
const MOST_PROPOSED_MEASURES = 4;

const columnsOf = (columns: RowColumn[], type: RowColumn["type"]) => columns.flatMap((column, i) => (column.type === type ? [i] : []));

/** Returns Unix seconds, or NaN. The text is as PostgreSQL writes it, and a time without a zone is in UTC. */
export function parseTime(text: string | null | undefined): number {
  const [, date, time = "00:00:00", hours = "+00", minutes = "00"] =
    /^(\d{4}-\d\d-\d\d)(?:[ T]([\d:.]+)(?:Z|([+-]\d\d)(?::(\d\d))?)?)?$/.exec(text ?? "") ?? [];
  return date ? Date.parse(`${date}T${time}${hours}:${minutes}`) / 1000 : NaN;
}

function parseNumber(cell: string | null | undefined): number | null {
  const value = parseFloat(cell ?? "");
  return Number.isFinite(value) ? value : null;
}

export function canDraw(kind: ChartKind, columns: RowColumn[]): boolean {
  const hasNumber = columnsOf(columns, "number").length > 0;
  if (kind === "lines") return hasNumber && columnsOf(columns, "time").length > 0;
  if (kind === "bars") return hasNumber && columns.length > 1;
  return kind === "table" || hasNumber;
}

export function proposeKind({ columns, rows }: Pick<RowTable, "columns" | "rows">): ChartKind {
  const [numbers, texts] = [columnsOf(columns, "number").length, columnsOf(columns, "text").length];
  if (numbers === 0 || numbers > MOST_PROPOSED_MEASURES || texts > 1) return "table";
  if (canDraw("lines", columns)) return "lines";
  if (texts === 1) return "bars";
  if (rows.length <= 1) return "number";
  return numbers === 2 ? "bars" : "table";
}

const labelOf = (row: Cells, keys: number[]) => keys.map((i) => row[i] ?? "null").join(", ");

export interface TimeSeries {
  time: number[];
  /** In the order of their keys, so that a line keeps its colour. */
  series: { label: string; values: Samples }[];
  /** The number of series, including those that were left out. */
  total: number;
}

/** Texts tell the lines apart. So do the first numbers, such as an HTTP status, if rows would otherwise coincide. */
function keysAndMeasures({ columns, rows }: RowTable, time: number): { keys: number[]; measures: number[] } {
  const [keys, measures] = [columnsOf(columns, "text"), columnsOf(columns, "number")];
  const coincide = () => new Set(rows.map((row) => labelOf(row, [time, ...keys]))).size < rows.length;
  while (measures.length > 1 && coincide()) keys.push(...measures.splice(0, 1));
  return { keys, measures };
}

/** Keeps the `limit` series with the largest totals. Values of one series at the same time are added. */
export function timeSeries(table: RowTable, limit: number): TimeSeries {
  const [timeColumn = 0] = columnsOf(table.columns, "time");
  const { keys, measures } = keysAndMeasures(table, timeColumn);
  const lines = new Map<string, { key: string; label: string; points: Map<number, number>; size: number }>();
  const times = new Set<number>();
  for (const row of table.rows) {
    const time = parseTime(row[timeColumn]);
    if (Number.isNaN(time)) continue;
    times.add(time);
    const key = labelOf(row, keys);
    for (const measure of measures) {
      const name = table.columns[measure]?.name ?? "";
      const label = keys.length === 0 ? name : measures.length === 1 ? key : `${key} ${name}`;
      const line = lines.get(`${measure} ${key}`) ?? { key, label, points: new Map<number, number>(), size: 0 };
      lines.set(`${measure} ${key}`, line);
      const value = parseNumber(row[measure]);
      if (value === null) continue;
      line.points.set(time, (line.points.get(time) ?? 0) + value);
      line.size += Math.abs(value);
    }
  }
  const time = [...times].sort((a, b) => a - b);
  const largest = new Set([...lines.values()].sort((a, b) => b.size - a.size).slice(0, limit));
  const series = [...lines.values()]
    .filter((line) => largest.has(line))
    .sort((a, b) => a.key.localeCompare(b.key, "en", { numeric: true }))
    .map(({ label, points }) => ({ label, values: time.map((each) => points.get(each) ?? null) }));
  return { time, series, total: lines.size };
}

// A result is a little older than the moment at which it was asked for.
const RESULT_AGE_SECONDS = 0.25;

/** True if the times look like the starts of seconds or of longer periods, and the last of those has not ended `now`. */
export function endsUnfinished(time: number[], now: number): boolean {
  const last = time.at(-1) ?? 0;
  const period = Math.min(...time.slice(1).map((each, i) => each - (time[i] ?? 0)));
  return time.length > 1 && time.every(Number.isInteger) && last - period - 1 < now && now - RESULT_AGE_SECONDS < last + period;
}

export interface Categories {
  measures: string[];
  /** In the order of the result, with a value for each measure. */
  bars: { label: string; values: Samples }[];
}

/** The columns that are not numbers name a bar. If there are none, the first column does. */
export function categories({ columns, rows }: RowTable): Categories {
  const measures = columnsOf(columns, "number");
  const keys = measures.length === columns.length ? measures.splice(0, 1) : columns.flatMap((_, i) => (measures.includes(i) ? [] : [i]));
  return {
    measures: measures.map((i) => columns[i]?.name ?? ""),
    bars: rows.map((row) => ({ label: labelOf(row, keys), values: measures.map((i) => parseNumber(row[i])) })),
  };
}
