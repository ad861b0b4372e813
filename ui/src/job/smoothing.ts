import type { JobMetrics } from "../api/jobs";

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
      const of = (field: "busy" | "blocked" | "byte_rate_out") =>
        mean((sample) => sample.stages.find((each) => each.stage === stage.stage)?.[field]);
      return { ...stage, busy: of("busy"), blocked: of("blocked"), byte_rate_out: of("byte_rate_out") };
    }),
    edges: edges.map((edge, i) => {
      const of = (field: "rate" | "byte_rate") =>
        mean(({ edges: { [i]: earlier } }) => (earlier?.from === edge.from && earlier.to === edge.to ? earlier[field] : undefined));
      return { ...edge, rate: of("rate"), byte_rate: of("byte_rate") };
    }),
  };
}
