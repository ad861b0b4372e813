// The tables, views and sinks of a job, and which reads which.
import type { Polled } from "../api/poll";
import type { GraphNode, ViewGraph } from "../api/views";
import { Diagram } from "../components/diagram";
import { Card } from "../components/display";
import { Empty, Loaded } from "../components/notice";
import { href } from "../router";
import { figuresOf, isInput, isView, NodeStatus, passedRows, problemOf } from "./node_facts";
import { pathOf } from "./statements";

function NodeBox({ link, node }: { link: string; node: GraphNode }) {
  const problem = problemOf(node);
  const role = isInput(node) ? "input" : isView(node) ? "view" : "sink";
  return (
    <a class={`node is-${role} ${node.error ? "failing" : ""}`} href={link} title={node.name}>
      <span class="stage-head">
        <b>{node.name}</b>
        <NodeStatus node={node} />
      </span>
      <span class="muted">{[node.kind === "materialized view" ? "view" : node.kind === "view" ? "plain view" : node.kind, figuresOf(node)].filter(Boolean).join(" · ")}</span>
      {passedRows(node) && <span class="muted">{passedRows(node)}</span>}
      {problem && (
        <span class={`problem ${node.error ? "error" : "warning"}`} title={problem}>
          {problem}
        </span>
      )}
    </a>
  );
}

export function GraphCard({ job, graph }: { job: string; graph: Polled<ViewGraph> }) {
  return (
    <Card title="Tables, views and sinks" tools={<a href={href("jobs", job, "tasks")}>Show the tasks</a>}>
      <Loaded from={graph}>
        {({ nodes, edges }) => {
          if (nodes.length === 0) return <Empty>The job has no tables or views yet.</Empty>;
          // A plain view has no rate of its own.
          const isFlowing = (id: string): boolean => {
            const rate = nodes.find((node) => node.id === id)?.rate;
            return rate === undefined ? edges.some(({ from, to }) => to === id && isFlowing(from)) : rate > 0;
          };
          const boxes = nodes.map((node) => ({ id: node.id, content: <NodeBox link={href("jobs", job, "views", pathOf(node, nodes))} node={node} /> }));
          const arrows = edges.map((edge) => ({ ...edge, isFlowing: !graph.error && isFlowing(edge.from) }));
          return <Diagram label="Graph" boxes={boxes} arrows={arrows} />;
        }}
      </Loaded>
    </Card>
  );
}
