// What the list, the graph and the details say about a table, a view or a sink.
import { type GraphNode, isServed } from "../api/views";
import { StateBadge } from "../components/display";
import { compact, duration, rate } from "../format";
import { fillText } from "./change";

export const isInput = ({ kind }: GraphNode) => kind === "table" || kind === "source";
export const isView = ({ kind }: GraphNode) => kind.endsWith("view");

/** A new view has no status for a moment, which is no problem. */
export const problemOf = ({ error, cause, status }: GraphNode) => error ?? (status === "unknown" ? undefined : cause);

export function NodeStatus({ node: { status, rebuilding } }: { node: GraphNode }) {
  if (rebuilding) return <StateBadge state="rebuilding" tone="info" />;
  return status && status !== "unknown" ? <StateBadge state={status} tone={status === "stopped" ? "error" : undefined} /> : null;
}

const rowsText = (rows: number) => `${compact(rows)} ${rows === 1 ? "row" : "rows"}`;
/** The figures of an alert are those of its query, and would pass for numbers of messages. */
export const rateOf = (node: GraphNode) => (node.kind === "alert" || node.rate === undefined ? undefined : rate(node.rate));

/** Rows that the job does not keep are counted by a task, which starts again at zero. */
export function passedRows(node: GraphNode): string | undefined {
  return isServed(node) || node.kind === "alert" || node.rows === undefined ? undefined : `${rowsText(node.rows)} since the last start or change`;
}

export function figuresOf(node: GraphNode): string {
  const figures = [
    isServed(node) && node.rows !== undefined && rowsText(node.rows),
    rateOf(node),
    node.lag_seconds !== undefined && `lag ${duration(node.lag_seconds)}`,
  ];
  return fillText(node) ?? figures.filter(Boolean).join(" · ");
}
