import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";

import type { Samples } from "../api/jobs";
import { clock, dateTime, UNKNOWN } from "../format";
import { useTheme } from "../theme";

export interface Series {
  label: string;
  values: Samples;
}

/** A horizontal line with a label, such as a threshold. */
export interface Mark {
  label: string;
  value: number;
}

export interface PlotProps {
  time: number[];
  series: Series[];
  format: (value: number) => string;
  /**
   * "steps" is for whole numbers, "time" for values that are times, and "points" marks each value. "values" and "bars"
   * are for the rows of a query, whose series need not have the same times.
   */
  kind?: "line" | "steps" | "time" | "points" | "values" | "bars";
  marks?: Mark[];
  /** The axis reaches at least this value, so that a series of zeros has a sensible scale. */
  leastTop?: number;
  height?: number;
  /** The last values may still grow. They are drawn as rings, so that the series do not seem to fall. */
  isUnfinished?: boolean;
}

export const SERIES_COLORS = 8;
const DAY = 86400;
const FONT = "11px Inter, system-ui, sans-serif";
const WHOLE_STEPS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 43200].concat(
  [1, 2, 7, 30, 90, 365, 3650, 36500].map((days) => days * DAY),
);

const cssColor = (name: string) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

function timeLabels(_plot: uPlot, ticks: number[], _axis: number, _space: number, step: number): string[] {
  if (step >= DAY) return ticks.map((tick) => dateTime(tick).slice(0, 10));
  if (step >= 3600) return ticks.map((tick) => dateTime(tick).slice(5, 16));
  return ticks.map((tick) => clock(tick).slice(0, step >= 60 ? 5 : 8));
}

const unfinishedValues = ({ series, isUnfinished }: PlotProps) => (isUnfinished ? series.map(({ values }) => values.at(-1) ?? null) : []);

function valueRange(props: PlotProps, min: number | null, max: number | null): [number, number] {
  const { kind, marks = [], leastTop = 1 } = props;
  if (kind === "time") return min === null || max === null ? [0, 1] : [min - 2, max + 2];
  const rings = unfinishedValues(props).map((value) => value ?? 0);
  const top = Math.max(max ?? 0, ...marks.map((mark) => mark.value), ...rings);
  return [Math.min(min ?? 0, 0, ...rings) * 1.15, Math.max(top * 1.15, leastTop)];
}

/** A value between two gaps has no line, so it is drawn as a point. */
function isolatedPoints(plot: uPlot, series: number): number[] {
  const values = Array.from(plot.data[series] ?? []);
  return values.flatMap((value, i) => (value != null && values[i - 1] == null && values[i + 1] == null ? [i] : []));
}

function drawMarks(plot: uPlot, marks: Mark[]): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.strokeStyle = ctx.fillStyle = cssColor("--warning");
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash([4 * devicePixelRatio, 4 * devicePixelRatio]);
  ctx.font = `600 ${11 * devicePixelRatio}px Inter, system-ui, sans-serif`;
  ctx.textAlign = "left";
  ctx.textBaseline = "bottom";
  // Each label starts after the previous one, since the lines may be close together.
  let x = bbox.left + 4 * devicePixelRatio;
  for (const { label, value } of marks) {
    const y = Math.round(plot.valToPos(value, "y", true)) + 0.5;
    ctx.beginPath();
    ctx.moveTo(bbox.left, y);
    ctx.lineTo(bbox.left + bbox.width, y);
    ctx.stroke();
    ctx.fillText(label, x, y - 2 * devicePixelRatio);
    x += ctx.measureText(`${label}   `).width;
  }
  ctx.restore();
}

function drawRings(plot: uPlot, props: PlotProps): void {
  const { ctx } = plot;
  ctx.save();
  ctx.setLineDash([]);
  ctx.lineWidth = 1.5 * devicePixelRatio;
  for (const [i, value] of unfinishedValues(props).entries()) {
    if (value === null) continue;
    ctx.strokeStyle = cssColor(`--series-${i % SERIES_COLORS}`);
    ctx.beginPath();
    ctx.arc(plot.valToPos(props.time.at(-1) ?? 0, "x", true), plot.valToPos(value, "y", true), 3.5 * devicePixelRatio, 0, 2 * Math.PI);
    ctx.stroke();
  }
  ctx.restore();
}

function seriesOptions({ series, kind }: PlotProps, i: number): uPlot.Series {
  const color = cssColor(`--series-${i % SERIES_COLORS}`);
  if (kind === "bars") return { fill: color, width: 0, paths: uPlot.paths.bars?.({ size: [0.75, 48] }), points: { show: false } };
  const isFilled = kind === "values" ? series.length === 1 : i === 0 && kind !== "time" && kind !== "points";
  return {
    stroke: color,
    fill: isFilled ? `${color}1c` : undefined,
    width: kind === "values" ? 2 : 1.5,
    spanGaps: kind === "values",
    paths: kind === "steps" ? uPlot.paths.stepped?.({ align: 1 }) : undefined,
    points: kind === "points" ? { size: 5, fill: color, space: 6 } : { show: false, size: 4, fill: color, filter: isolatedPoints },
  };
}

function timeRange({ kind, time }: PlotProps, min: number, max: number): [number, number] {
  // The first and the last bar need room for their outer halves.
  const margin = kind === "bars" ? (max - min) / Math.max(time.length - 1, 1) / 2 || 1 : 0;
  return [Math.min(min - margin, max - (kind === "points" || kind === "values" || kind === "bars" ? 1 : 30)), max + margin];
}

/** `props` returns the latest properties, since the plot outlives the render that created it. */
function plotOptions(props: () => PlotProps, width: number, onCursor: (index?: number) => void): uPlot.Options {
  const { series, kind, height = 116 } = props();
  const axis = { stroke: cssColor("--muted"), font: FONT, ticks: { show: false }, gap: 6 };
  const lines = series.map((_, i) => seriesOptions(props(), i));
  return {
    width,
    height,
    padding: [8, 26, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { size: 6 }, sync: { key: kind === "points" ? "rows" : "history" } },
    scales: {
      x: { time: false, range: (_, min, max) => timeRange(props(), min, max) },
      y: { range: (_, min, max) => valueRange(props(), min, max) },
    },
    axes: [
      { ...axis, size: 24, space: 72, incrs: TIME_STEPS, values: timeLabels, grid: { show: false } },
      {
        ...axis,
        size: kind === "time" ? 72 : 60,
        space: height > 150 ? 32 : 20,
        grid: { stroke: cssColor("--grid"), width: 1 },
        values: kind === "time" ? timeLabels : (_, ticks) => ticks.map((tick) => props().format(tick)),
        ...(kind === "time" && { incrs: TIME_STEPS }),
        ...(kind === "steps" && { incrs: WHOLE_STEPS }),
      },
    ],
    series: [{}, ...lines],
    hooks: {
      draw: [(plot) => drawMarks(plot, props().marks ?? []), (plot) => drawRings(plot, props())],
      setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)],
    },
  };
}

function plotData({ time, series, isUnfinished }: PlotProps): uPlot.AlignedData {
  return [time, ...series.map(({ values }) => (isUnfinished ? [...values.slice(0, -1), null] : values))];
}

export function Plot(props: PlotProps & { onCursor: (index?: number) => void }) {
  const element = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const theme = useTheme();

  useEffect(() => {
    const container = element.current;
    if (!container) return;
    const options = plotOptions(() => latest.current, container.clientWidth, latest.current.onCursor);
    const created = new uPlot(options, plotData(latest.current), container);
    const observer = new ResizeObserver(() => created.setSize({ width: container.clientWidth, height: options.height }));
    observer.observe(container);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [theme, props.series.length, props.kind]);

  useEffect(() => plot.current?.setData(plotData(latest.current)), [props.time]);

  return <div class="plot" ref={element} style={{ height: `${props.height ?? 116}px` }} />;
}

export const Swatch = ({ series }: { series: number }) => <i style={{ background: `var(--series-${series % SERIES_COLORS})` }} />;

/** The value of each series at `index`. */
export function Legend({ series, index, format, isDense }: Pick<PlotProps, "series" | "format"> & { index: number; isDense: boolean }) {
  return (
    <div class={isDense ? "legend keys" : "legend"}>
      {series.map(({ label, values }, i) => {
        const value = values[index] ?? null;
        return (
          <span key={i} title={label}>
            {series.length > 1 && <Swatch series={i} />}
            <b>{value === null ? UNKNOWN : format(value)}</b>
            <span class="muted">{label}</span>
          </span>
        );
      })}
    </div>
  );
}

interface ChartProps extends PlotProps {
  title: string;
  note?: string;
  tools?: ComponentChildren;
  /** Replaces the plot while no value is known. */
  empty?: string;
}

/** A plot under its latest values, or under those at the pointer. The values are text, so screen readers get them too. */
export function Chart({ title, note, tools, empty = "No data yet", ...plot }: ChartProps) {
  const [cursor, setCursor] = useState<number>();
  const index = cursor ?? plot.time.length - 1;
  const hasData = plot.series.some(({ values }) => values.some((value) => value !== null));
  const time = plot.time[index];
  return (
    <figure class="chart" aria-label={title}>
      <figcaption>
        <h3>{title}</h3>
        <span class="muted">{cursor !== undefined && time !== undefined ? `${dateTime(time)} UTC` : note}</span>
        {tools}
      </figcaption>
      <Legend series={plot.series} index={index} format={plot.format} isDense={plot.kind === "points"} />
      {hasData ? <Plot {...plot} onCursor={setCursor} /> : <div class="empty plot">{empty}</div>}
    </figure>
  );
}
