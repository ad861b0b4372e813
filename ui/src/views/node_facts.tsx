// What the list, the graph and the details say about a table, a view or a sink.
import { type GraphNode, isServed } from "../api/views";
import { StateBadge } from "../components/display";
import { compact, duration, rate } from "../format";
import { fillText } from "./change";

export const isInput = ({ kind }: GraphNode) => kind === "table" || kind === "source";
export const isView = ({ kind }: GraphNode) => kind.endsWith("view");

/** A new view has no status for a moment, which is no problem. */
export const problemOf = ({ error, cause, status }: GraphNode) => error ?? (status === "unknown" ? undefined : cause);

const HEALTHY = [undefined, "current", "reading", "quiet", "unknown"];
export const needsAttention = ({ status, rebuilding, firing_keys }: GraphNode) => !HEALTHY.includes(status) || !!rebuilding || !!firing_keys;

export function NodeStatus({ node: { status, rebuilding, firing_keys } }: { node: GraphNode }) {
  if (rebuilding) return <StateBadge state="rebuilding" tone="info" />;
  if (firing_keys && HEALTHY.includes(status)) return <StateBadge state="firing" tone="error" />;
  return status && status !== "unknown" ? <StateBadge state={status} tone={status === "stopped" ? "error" : undefined} /> : null;
}

const counted = (count: number, noun: string) => `${compact(count)} ${noun}${count === 1 ? "" : "s"}`;
/** The messages of an alert are too rare for a rate. */
export const rateOf = (node: GraphNode) => (node.kind === "alert" || node.rate === undefined ? undefined : rate(node.rate));

/** What has gone through a node that keeps no rows. */
export function passedRows(node: GraphNode): string | undefined {
  if (isServed(node) || node.rows === undefined) return undefined;
  return node.kind === "alert" ? `${counted(node.rows, "message")} sent` : `${counted(node.rows, "row")} ${isInput(node) ? "read" : "written"}`;
}

export function figuresOf(node: GraphNode): string {
  const figures = [
    isServed(node) && node.rows !== undefined && counted(node.rows, "row"),
    node.firing_keys !== undefined && (node.firing_keys === 0 ? "not firing" : `firing for ${counted(node.firing_keys, "key")}`),
    rateOf(node),
    node.lag_seconds !== undefined && `lag ${duration(node.lag_seconds)}`,
  ];
  return fillText(node) ?? figures.filter(Boolean).join(" · ");
}
