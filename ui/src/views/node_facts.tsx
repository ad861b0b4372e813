// What the list, the graph and the details say about a table, a view or a sink.
import type { GraphNode } from "../api/views";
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

export function figuresOf(node: GraphNode): string {
  const figures = [
    node.rows !== undefined && `${compact(node.rows)} ${node.rows === 1 ? "row" : "rows"}`,
    node.rate !== undefined && rate(node.rate),
    node.lag_seconds !== undefined && `lag ${duration(node.lag_seconds)}`,
  ];
  return fillText(node) ?? figures.filter(Boolean).join(" · ");
}
