// Requests about the views that a job serves. docs/api/openapi.yaml describes their fields.
import { call, get, post, postForFile, route } from "./client";
import { type Polled, usePoll } from "./poll";
import type { RowColumn, RowTable } from "./rows";

export interface ViewColumn {
  name: string;
  kind: "number" | "time" | "boolean" | "text";
}

/** An input, a table, a view or a sink. A figure that is not known is absent. */
export interface GraphNode {
  id: string;
  name: string;
  kind: string;
  /** The statement as its author typed it. */
  sql?: string;
  served?: boolean;
  columns?: ViewColumn[];
  status?: string;
  error?: string;
  cause?: string;
  rows?: number;
  firing_keys?: number;
  rate?: number;
  lag_seconds?: number;
  behind_bytes?: number;
  rebuilding?: { rows: number };
}

export interface ViewGraph {
  nodes: GraphNode[];
  edges: { from: string; to: string }[];
  /** The rows that a pending change has read from the job's states. */
  fill_rows?: number;
}

interface QueryTable extends RowTable {
  columns: (RowColumn & Partial<ViewColumn>)[];
}

const INTERVAL_MS = 1000;
const MOST_ROWS = 5000;
// A node runs eight queries at once, for all its users.
const MOST_OPEN_QUERIES = 3;

/** True if a query can read it. */
export const isServed = (node: GraphNode) => node.served ?? node.kind === "materialized view";

export function useViewGraph(job: string, isServing: boolean): Polled<ViewGraph> | undefined {
  const load = (signal: AbortSignal) => (isServing ? get<ViewGraph>(route`/jobs/${job}/graph`, signal) : Promise.resolve({ nodes: [], edges: [] }));
  const graph = usePoll(`${job} ${isServing}`, isServing ? INTERVAL_MS : undefined, load);
  return isServing ? graph : undefined;
}

let openQueries = 0;
const waitingQueries: (() => void)[] = [];

/** Never changes the job, whoever wrote `text`. */
export async function runQuery(job: string, text: string, signal: AbortSignal): Promise<RowTable> {
  if (openQueries < MOST_OPEN_QUERIES) openQueries++;
  else await new Promise<void>((resolve) => waitingQueries.push(resolve));
  try {
    const askedAt = Date.now() / 1000;
    const table = await post<QueryTable>(route`/jobs/${job}/query`, { text, rows: MOST_ROWS }, signal);
    return { ...table, askedAt, columns: table.columns.map(({ name, type, kind }) => ({ name, type: kind === "time" ? kind : type })) };
  } finally {
    const next = waitingQueries.shift();
    if (next) next();
    else openQueries--;
  }
}

export function useLiveQuery(job: string, text: string, isPaused = false): Polled<RowTable> {
  return usePoll(`${job} ${text}`, isPaused ? undefined : INTERVAL_MS, (signal) => runQuery(job, text, signal));
}

/** Returns the lines of the server's report, once the new views are filled. Those of a write are its tags or its rows. */
export async function changeJob(job: string, text: string): Promise<string[]> {
  const { rows } = await call<RowTable>(route`/jobs/${job}/query`, { body: { text, rows: MOST_ROWS, may_change: true }, isSlow: true });
  return rows.map((cells) => cells.join(" | "));
}

export const resultAsCsv = (job: string, text: string) => postForFile(route`/jobs/${job}/query`, { text, format: "csv" });
