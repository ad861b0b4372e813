// The responses about jobs that the page reads. docs/api/openapi.yaml describes their fields.

export type JobState = "RUNNING" | "WAITING" | "DRAINING" | "FINISHED" | "FAILED" | "CANCELED";

export interface Diagnosis {
  cause: string;
  text: string;
  next?: string;
  stage?: number;
  bottleneck?: boolean;
  severity: "ok" | "warning" | "error";
}

export interface Part {
  kind: "view" | "source" | "sink";
  name: string;
  status: string;
  cause?: string;
  lag_seconds?: number;
}

export interface Job {
  job: string;
  name?: string;
  state: JobState;
  reason?: string;
  why?: Diagnosis;
  parts?: Part[];
  text: string;
  delivery: string;
  /** The scheme of the job's last sink. */
  sink?: string;
  submitted_by?: string;
  /** The beginning of the query from which `text` was compiled. */
  sql?: string;
  endless?: boolean;
  changing?: boolean;
  submitted: string;
  ended?: string;
  resumable_until?: string;
  seconds: number;
  tuples_in: number;
  tuples_out: number;
  bytes_in: number;
  bytes_total: number;
  lag_bytes?: number;
  wal_bytes?: number;
  rate: number;
  tasks: number;
  retries: number;
  watermark?: string;
  held_by?: { partition: string; state: string };
  late_rows?: number;
  outcome?: "started" | "attached" | "resumed" | "finished";
  warnings?: string[];
}

export interface Task {
  job: string;
  stage: number;
  task: number;
  node: string;
  pid: number;
  operator: string;
  state: "starting" | "running" | "finished" | "waiting";
  incarnation: number;
  rate: number;
  rate_out: number;
  busy: number;
  blocked: number;
  state_bytes: number;
}

export interface Stage {
  stage: number;
  operator: string;
  role: "source" | "stage" | "quarantine";
  source?: string;
  output?: string;
  rescalable: boolean;
  tasks: number;
  task_states: Partial<Record<Task["state"], number>>;
  min_tasks?: number;
  max_tasks?: number;
  tuples_in: number;
  tuples_out: number;
  bytes_in: number;
  bytes_out: number;
  rate: number;
  rate_out: number;
  byte_rate_out: number;
  busy: number;
  blocked: number;
  max_busy: number;
  commits: number;
  commit_seconds: number | null;
  restarts: number;
  state_keys: number;
  state_bytes: number;
  spilled_bytes: number;
  late_rows: number;
  quarantined_rows: number;
}

export interface Edge {
  from: number;
  to: number;
  routing: "one" | "hash" | "rotate" | "spread";
  quarantine: boolean;
  rate: number;
  byte_rate: number;
}

export interface Rescale {
  time: string;
  stage: number;
  from: number;
  to: number;
  reason: string;
  dry_run: boolean;
}

/** One value for each entry of History.time; null is unknown. */
export type Samples = (number | null)[];

export interface StageHistory {
  stage: number;
  tasks: Samples;
  rate: Samples;
  busy: Samples;
}

export interface History {
  time: number[];
  rate: Samples;
  rate_out: Samples;
  lag_bytes: Samples;
  watermark: Samples;
  latency_seconds: Samples;
  state_bytes: Samples;
  stages: StageHistory[];
}

export interface JobMetrics {
  job: Job;
  rate_out: number;
  rate_limit?: number;
  latency_seconds: number | null;
  lag_bytes: number;
  state_bytes: number;
  spilled_bytes: number;
  quarantined_rows: number;
  late_rows: number;
  scaling?: { policy: "marks" | "busy"; low?: number; high?: number; dry_run: boolean };
  stages: Stage[];
  edges: Edge[];
  rescales: Rescale[];
  history: History;
}

export function hasEnded(job: Job): boolean {
  return job.state === "FINISHED" || job.state === "FAILED" || job.state === "CANCELED";
}

export const servesViews = (job: Job) => job.sink === "view" || /> view:/.test(job.text);

export function jobTitle(job: Job): string {
  return job.name ?? job.job;
}
