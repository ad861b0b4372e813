import type { JobMetrics, Samples } from "../api/jobs";

/** The number of samples, one for each second, that the page averages. */
export const AVERAGED_SAMPLES = 5;

/** Replaces each value by the mean of it and those just before it. A gap stays a gap, and does not count. */
export function movingAverage(values: Samples): Samples {
  return values.map((value, i) => {
    const recent = values.slice(Math.max(i + 1 - AVERAGED_SAMPLES, 0), i + 1).filter((each) => each !== null);
    return value === null ? null : recent.reduce((sum, each) => sum + each, 0) / recent.length;
  });
}

/** The part of a job's metrics that the graph shows. */
export type Flow = Pick<JobMetrics, "stages" | "edges" | "rate_out">;

/**
 * Returns the last of `samples` with its rates and loads averaged over all of them. Rows move in batches, so the rate
 * of a single second is often zero in a busy job. Samples from before a stage or an edge existed do not count.
 */
export function averageFlow(samples: Flow[]): Flow {
  function mean(pick: (sample: Flow) => number | undefined): number {
    const values = samples.map(pick).filter((value) => value !== undefined);
    return values.reduce((sum, value) => sum + value, 0) / Math.max(values.length, 1);
  }
  const { stages = [], edges = [] } = samples.at(-1) ?? {};
  return {
    rate_out: mean((sample) => sample.rate_out),
    stages: stages.map((stage) => {
      const of = (field: "busy" | "max_busy" | "blocked" | "byte_rate_out") =>
        mean((sample) => sample.stages.find((each) => each.stage === stage.stage)?.[field]);
      return { ...stage, busy: of("busy"), max_busy: of("max_busy"), blocked: of("blocked"), byte_rate_out: of("byte_rate_out") };
    }),
    edges: edges.map((edge, i) => {
      const of = (field: "rate" | "byte_rate") =>
        mean(({ edges: { [i]: earlier } }) => (earlier?.from === edge.from && earlier.to === edge.to ? earlier[field] : undefined));
      return { ...edge, rate: of("rate"), byte_rate: of("byte_rate") };
    }),
  };
}
