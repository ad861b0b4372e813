// The first tab of a job that serves views: their list, the editor, and the chart of a view or a query.
import { useEffect, useRef, useState } from "preact/hooks";

import type { Polled } from "../api/poll";
import { type GraphNode, isServed, type ViewGraph } from "../api/views";
import { Filter, matches } from "../components/display";
import { Loaded } from "../components/notice";
import { typeInto } from "../editor/column_list";
import { compact } from "../format";
import { href, navigate } from "../router";
import { useChange } from "./change";
import { NodeDetails } from "./node_details";
import { isInput, isView, needsAttention, NodeStatus, rateOf } from "./node_facts";
import { ResultCard } from "./result_card";
import { SqlEditor } from "./sql_editor";
import { nodeAt, pathOf } from "./statements";

const LEAST_FILTERED_NODES = 10;
const GROUPS: [title: string, has: (node: GraphNode) => boolean][] = [
  ["Tables", isInput],
  ["Views", isView],
  ["Sinks and alerts", (node) => !isInput(node) && !isView(node)],
];

function NodeList({ job, nodes, selected, onSelect }: { job: string; nodes: GraphNode[]; selected?: GraphNode; onSelect: () => void }) {
  const [filter, setFilter] = useState("");
  const shown = nodes.filter(({ name }) => matches(filter, name));
  const list = useRef<HTMLElement>(null);
  // Only the list scrolls, which scrollIntoView does not promise.
  useEffect(() => {
    const { scrollTop = 0, clientHeight = 0 } = list.current ?? {};
    const { offsetTop = 0, offsetHeight = 0 } = list.current?.querySelector<HTMLElement>("[aria-current=true]") ?? {};
    const isHidden = offsetTop < scrollTop || offsetTop + offsetHeight > scrollTop + clientHeight;
    if (offsetHeight > 0 && isHidden) list.current?.scrollTo({ top: offsetTop - clientHeight / 2 });
  }, [selected?.id]);
  return (
    <nav ref={list} class="card node-list" aria-label="Tables, views and sinks">
      {(nodes.length >= LEAST_FILTERED_NODES || filter) && <Filter label="Filter by name" value={filter} onChange={setFilter} />}
      {GROUPS.filter(([, has]) => shown.some(has)).map(([title, has]) => (
        <section key={title}>
          <h2>{title}</h2>
          {shown.filter(has).map((node) => (
            <a key={node.id} href={href("jobs", job, "views", pathOf(node, nodes))} title={node.name} aria-current={node === selected} onClick={onSelect}>
              <span>{node.name}</span>
              {needsAttention(node) ? (
                <NodeStatus node={node} />
              ) : (
                <span class="muted">{isServed(node) ? node.rows !== undefined && compact(node.rows) : rateOf(node)}</span>
              )}
            </a>
          ))}
        </section>
      ))}
      {shown.length === 0 && <p class="muted">{filter ? "No name matches the filter." : "No tables or views yet."}</p>}
    </nav>
  );
}

function Console({ job, graph, name }: { job: string; graph: ViewGraph; name?: string }) {
  const { nodes } = graph;
  const draftKey = `rainstorm.sql.${job}`;
  const [text, setText] = useState(() => sessionStorage.getItem(draftKey) ?? "");
  // The query whose result takes the place of the selection.
  const [asked, setAsked] = useState<string>();
  const input = useRef<HTMLTextAreaElement>(null);
  const changes = useChange(job);
  useEffect(() => sessionStorage.setItem(draftKey, text), [draftKey, text]);

  const wanted = nodeAt(name ?? "", nodes) ?? nodes.filter(isServed).at(-1) ?? nodes[0];
  const selected = asked === undefined ? wanted : undefined;
  const show = (view?: string) => {
    setAsked(undefined);
    if (view !== undefined) navigate("jobs", job, "views", view);
  };
  const plan = (statements: string) => {
    if (changes.change?.step !== "applying") changes.plan(statements);
    input.current?.scrollIntoView({ block: "nearest" });
  };
  const edit = (replacement: string) => input.current && typeInto(input.current, replacement, [0, text.length]);
  return (
    <div class="console">
      <NodeList job={job} nodes={nodes} selected={selected} onSelect={() => setAsked(undefined)} />
      <div class="column">
        <SqlEditor text={text} graph={graph} inputRef={input} changes={changes} onText={setText} onRun={() => setAsked(text)} onChanged={show} />
        {asked !== undefined && <ResultCard key={asked} job={job} query={asked} />}
        {selected && <NodeDetails key={selected.id} job={job} node={selected} onEdit={edit} onPlan={plan} />}
      </div>
    </div>
  );
}

export function ViewsTab({ job, graph, name }: { job: string; graph: Polled<ViewGraph>; name?: string }) {
  return <Loaded from={graph}>{(data) => <Console job={job} graph={data} name={name} />}</Loaded>;
}
