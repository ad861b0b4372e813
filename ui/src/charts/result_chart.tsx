// The result of a query as lines over time, bars, numbers or a table.
import { useMemo, useState } from "preact/hooks";

import type { RowTable } from "../api/rows";
import { Legend, Plot, SERIES_COLORS, Swatch } from "../components/chart";
import { Empty } from "../components/notice";
import { compact, count, dateTime, exactFigure, figure, UNKNOWN } from "../format";
import { RowsTable } from "../job/rows";
import { canDraw, categories, type ChartKind, endsUnfinished, timeSeries } from "./shape";

const MOST_BARS = 50;

function OverTime({ table, kind, height }: { table: RowTable; kind: "values" | "bars"; height: number }) {
  const [cursor, setCursor] = useState<number>();
  const { time, series, total } = useMemo(() => timeSeries(table, SERIES_COLORS), [table]);
  const isUnfinished = useMemo(() => endsUnfinished(time, table.askedAt ?? 0), [time, table]);
  const last = time.length - 1;
  const index = Math.min(cursor ?? last - Number(isUnfinished), last);
  const at = time[index];
  if (at === undefined) return <Empty>No row has a time.</Empty>;
  const isZero = series.every(({ values }) => values.every((value) => !value));
  return (
    <>
      <div class="chart-head">
        <Legend series={series} index={index} format={figure} isDense={series.length > 2} />
        <span class="muted">
          {total > series.length && `the largest ${series.length} of ${count(total)} · `}
          {dateTime(at)}
          {isUnfinished && (index === last ? " · not finished" : " · ○ not finished")}
        </span>
      </div>
      <Plot kind={kind} time={time} series={series} format={compact} leastTop={Number(isZero)} height={height} isUnfinished={isUnfinished} onCursor={setCursor} />
    </>
  );
}

// These bars lie on their side and are made of elements, so that long labels fit and screen readers get them.
function Bars({ table }: { table: RowTable }) {
  const { measures, bars } = categories(table);
  const shown = bars.slice(0, MOST_BARS);
  // Each measure has its own scale, since their units may differ.
  const scales = measures.map((_, i) => {
    const values = shown.map((bar) => bar.values[i] ?? 0);
    const low = Math.min(0, ...values);
    return { low, span: Math.max(0, ...values) - low || 1 };
  });
  const styleOf = (value: number, i: number) => {
    const { low = 0, span = 1 } = scales[i] ?? {};
    const [marginLeft, width] = [Math.min(value, 0) - low, Math.abs(value)].map((part) => `${(100 * part) / span}%`);
    return { marginLeft, width, background: `var(--series-${i % SERIES_COLORS})` };
  };
  return (
    <>
      <div class="legend">
        {measures.map((name, i) => (
          <span key={i}>
            <Swatch series={i} />
            <span class="muted">{name}</span>
          </span>
        ))}
        {bars.length > shown.length && <span class="muted">the first {MOST_BARS} rows</span>}
      </div>
      <ul class="bars" style={{ "--measures": String(measures.length) }}>
        {shown.map(({ label, values }, row) => (
          <li key={row}>
            <span title={label}>{label}</span>
            {values.flatMap((value, i) => [
              <span key={`bar ${i}`} class="track">
                <i style={styleOf(value ?? 0, i)} />
              </span>,
              <b key={`value ${i}`}>{value === null ? UNKNOWN : figure(value)}</b>,
            ])}
          </li>
        ))}
      </ul>
    </>
  );
}

function Numbers({ table: { columns, rows } }: { table: RowTable }) {
  return (
    <div class="numbers">
      <dl>
        {columns.map(({ name, type }, i) => {
          const cell = rows[0]?.[i] ?? UNKNOWN;
          return (
            <div key={i} class={type}>
              <dt>{name}</dt>
              <dd title={cell}>{type === "number" ? exactFigure(cell) : cell}</dd>
            </div>
          );
        })}
      </dl>
      {rows.length > 1 && <p class="muted">the first of {count(rows.length)} rows</p>}
    </div>
  );
}

interface ResultChartProps {
  table: RowTable;
  /** If the columns do not allow this kind, because a view was replaced, the result is a table. */
  kind: ChartKind;
  label: string;
  isSmall?: boolean;
}

export function ResultChart({ table, kind, label, isSmall }: ResultChartProps) {
  const empty = "The query has no rows.";
  if (table.rows.length === 0) return <Empty>{empty}</Empty>;
  if (kind === "table" || !canDraw(kind, table.columns)) {
    return <RowsTable label={label} table={table} rows={table.rows} empty={empty} pageSize={isSmall ? 6 : undefined} />;
  }
  const height = isSmall ? 210 : 300;
  // Bars of several series over time would hide each other.
  const isOverTime = kind === "lines" || (kind === "bars" && canDraw("lines", table.columns) && timeSeries(table, 1).total === 1);
  return (
    <figure class="result-chart" data-kind={kind} aria-label={label}>
      {isOverTime && <OverTime table={table} kind={kind === "bars" ? "bars" : "values"} height={height} />}
      {!isOverTime && (kind === "bars" ? <Bars table={table} /> : <Numbers table={table} />)}
    </figure>
  );
}
