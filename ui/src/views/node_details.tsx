// The selected table, view or sink: its chart if a query can read it, and its statement.
import { usePoll } from "../api/poll";
import { type GraphNode, isServed, runQuery } from "../api/views";
import { Card } from "../components/display";
import { JobText } from "../components/job_text";
import { Loaded, Message, Notice } from "../components/notice";
import { useAsOwner } from "../session";
import { figuresOf, isView, NodeStatus, problemOf } from "./node_facts";
import { ResultCard } from "./result_card";
import { allRowsOf, asReplacement, chartQueryOf, dropOf, firstQueryOf } from "./statements";

// Replacing a view that this one reads can change its columns too.
const COLUMNS_INTERVAL_MS = 3000;

function ViewChart({ job, node: { name, sql, status } }: { job: string; node: GraphNode }) {
  const allRows = allRowsOf(name);
  const load = async (signal: AbortSignal) => chartQueryOf(name, (await runQuery(job, `${allRows} LIMIT 0`, signal)).columns);
  const query = usePoll(JSON.stringify([job, name, sql]), COLUMNS_INTERVAL_MS, load, Number(status === "filling"));
  if (query.data) return <ResultCard key={query.data} job={job} query={query.data} view={{ name, allRows }} />;
  return (
    <Card title={name}>
      <Loaded from={query}>{() => null}</Loaded>
    </Card>
  );
}

interface NodeDetailsProps {
  job: string;
  node: GraphNode;
  onEdit: (text: string) => void;
  onPlan: (statements: string) => void;
}

export function NodeDetails({ job, node, onEdit, onPlan }: NodeDetailsProps) {
  const asOwner = useAsOwner();
  const { name, sql, columns = [] } = node;
  const hasChart = isServed(node) && node.status !== "failed";
  const drop = dropOf(node);
  const problem = problemOf(node);
  const query = isServed(node) ? allRowsOf(name) : (node.kind === "table" || isView(node)) && asOwner && firstQueryOf(node);
  const tools = (
    <>
      {query && <button onClick={() => onEdit(query)}>Query</button>}
      {asOwner && sql && drop && <button onClick={() => onEdit(asReplacement(sql))}>Edit</button>}
      {asOwner && drop && <button onClick={() => asOwner(() => onPlan(drop))}>Drop</button>}
    </>
  );
  const note = (
    <>
      <NodeStatus node={node} /> {figuresOf(node)}
    </>
  );
  return (
    <>
      {hasChart && <ViewChart job={job} node={node} />}
      <Card title={hasChart ? "Definition" : name} note={note} tools={tools}>
        {problem && (
          <Notice tone={node.error ? "error" : "warning"}>
            <Message text={problem} />
          </Notice>
        )}
        <div class="definition">
          {sql && (
            <pre>
              <JobText text={sql} />
            </pre>
          )}
          {columns.length > 0 && (
            <ul aria-label="Columns of the selection">
              {columns.map((column) => (
                <li key={column.name}>
                  <code>{column.name}</code> <span class="muted">{column.kind}</span>
                </li>
              ))}
            </ul>
          )}
          {query && !isServed(node) && <p class="muted">To chart its rows, make a view of a query on it. Select Query for an example.</p>}
        </div>
      </Card>
    </>
  );
}
