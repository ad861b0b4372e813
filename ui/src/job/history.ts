import type { History, Samples } from "../api/jobs";

const KEPT_SECONDS = 600;
// A longer pause between two points is drawn as a gap, not as a line.
const LONGEST_STEP_SECONDS = 5;

/** Adds a point without rates and loads, so that the charts of a job that has ended do not show the last ones as current. */
export function endHistory(history: History): History {
  const last = history.time.at(-1);
  if (last === undefined) return history;
  const stages = history.stages.map(({ stage }) => ({ stage, tasks: [0], rate: [null], busy: [null] }));
  const kept = (samples: Samples) => [samples.at(-1) ?? null];
  const sizes = { lag_bytes: kept(history.lag_bytes), watermark: kept(history.watermark), state_bytes: kept(history.state_bytes) };
  return appendHistory(history, { time: [last + 0.001], rate: [null], rate_out: [null], latency_seconds: [null], ...sizes, stages });
}

/** Appends the points of `newer` that follow `older`. The page keeps its own copy, since a new leader has no history. */
export function appendHistory(older: History, newer: History): History {
  const last = older.time.at(-1);
  if (last === undefined) return newer;
  const firstNew = newer.time.findIndex((time) => time > last);
  const next = newer.time[firstNew];
  if (next === undefined) return older;

  const gap = next - last > LONGEST_STEP_SECONDS ? [last + 1] : [];
  const time = [...older.time, ...gap, ...newer.time.slice(firstNew)];
  const oldest = (time.at(-1) ?? 0) - KEPT_SECONDS;
  const firstKept = time.findIndex((each) => each > oldest);
  const unknown = (times: number[]): Samples => times.map(() => null);
  const join = (a: Samples | undefined, b: Samples) =>
    [...(a ?? unknown(older.time)), ...unknown(gap), ...b.slice(firstNew)].slice(firstKept);

  return {
    time: time.slice(firstKept),
    rate: join(older.rate, newer.rate),
    rate_out: join(older.rate_out, newer.rate_out),
    lag_bytes: join(older.lag_bytes, newer.lag_bytes),
    watermark: join(older.watermark, newer.watermark),
    latency_seconds: join(older.latency_seconds, newer.latency_seconds),
    state_bytes: join(older.state_bytes, newer.state_bytes),
    stages: newer.stages.map(({ stage, tasks, rate, busy }) => {
      const before = older.stages.find((each) => each.stage === stage);
      return { stage, tasks: join(before?.tasks, tasks), rate: join(before?.rate, rate), busy: join(before?.busy, busy) };
    }),
  };
}
