// The tabs of a job that show rows: results, quarantined rows and late rows.
import { useState } from "preact/hooks";

import { route } from "../api/client";
import { hasEnded, type Job } from "../api/jobs";
import { useJson } from "../api/poll";
import type { Quarantine, Results } from "../api/rows";
import { Card, Filter, matches, PauseButton } from "../components/display";
import { Loaded } from "../components/notice";
import { count, plural } from "../format";
import { RefusedTable, RowsTable, WindowChart } from "./rows";
import { newestFirst } from "./windows";

// Each of these requests starts a process on the node, so they are rarer than those for metrics.
const rowsIntervalMs = (job: Job) => (hasEnded(job) ? 15_000 : 2000);

export function ResultsTab({ job }: { job: Job }) {
  const [paused, setPaused] = useState(false);
  const [filter, setFilter] = useState("");
  const results = useJson<Results>(route`/jobs/${job.job}/results?rows=1000`, paused ? undefined : rowsIntervalMs(job));
  const { data } = results;
  const part = !data?.more || data.note ? "" : data.current ? "the first " : "the last ";
  const note = data && `${part}${plural(data.rows.length, "row")}${data.output ? ` of ${data.output}` : ""}${data.note ? `; ${data.note}` : ""}`;
  const tools = (
    <>
      <Filter label="Filter rows" value={filter} onChange={setFilter} />
      {!hasEnded(job) && <PauseButton paused={paused} onChange={setPaused} />}
    </>
  );
  return (
    <Card title={data?.current ? "Current rows" : "Latest results"} note={note} tools={tools}>
      <Loaded from={results}>
        {(table) => {
          const rows = table.rows.filter((row) => matches(filter, row.join(" ")));
          const none = table.current ? "The result has no rows." : hasEnded(job) ? "The job wrote no results." : "The job has not written a result yet.";
          // A live result is read from its newest row, and a final one in the order in which the job wrote it.
          const shown = job.endless && !table.current ? newestFirst({ ...table, rows }) : rows;
          return (
            <>
              <WindowChart table={filter ? { ...table, rows } : table} />
              <RowsTable label="Results" table={table} rows={shown} empty={filter ? "No row matches the filter." : none} />
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}

const REFUSED_KINDS = {
  refused: { title: "Quarantined rows", empty: "No row has been quarantined." },
  late: { title: "Late rows", empty: "No row has arrived too late for its window." },
};

export function RefusedTab({ job, kind, total }: { job: Job; kind: keyof typeof REFUSED_KINDS; total: number }) {
  const { title, empty } = REFUSED_KINDS[kind];
  const refused = useJson<Quarantine>(route`/jobs/${job.job}/quarantine?kind=${kind}&rows=200`, rowsIntervalMs(job));
  const shown = refused.data?.rows.length ?? 0;
  const note = shown > 0 && total > shown && (
    <>
      {count(shown)} of {count(total)}; for more, run <code>rainstorm dlq ls {job.job}</code>
    </>
  );
  return (
    <Card title={title} note={note}>
      <Loaded from={refused}>{({ rows }) => <RefusedTable label={title} rows={[...rows].reverse()} empty={empty} />}</Loaded>
    </Card>
  );
}
