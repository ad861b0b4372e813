// The tab of a job that serves views: their list, and the result of a query on them.
import { useState } from "preact/hooks";

import { post, route } from "../api/client";
import type { Job } from "../api/jobs";
import { usePoll } from "../api/poll";
import type { RowTable } from "../api/rows";
import { Card, PauseButton } from "../components/display";
import { Loaded } from "../components/notice";
import { count, plural } from "../format";
import { useSession } from "../session";
import { ChangeViewsDialog } from "./change_views";
import { RowsTable } from "./rows";

const SHOWN_ROWS = 1000;
const INTERVAL_MS = 2000;

function useViewQuery(job: Job, text: string, intervalMs: number | undefined) {
  const ask = (signal: AbortSignal) => post<RowTable>(route`/jobs/${job.job}/query`, { text, rows: SHOWN_ROWS }, signal);
  return usePoll(`${job.job} ${text}`, intervalMs, ask);
}

function selectFrom(view: string): string {
  return `SELECT * FROM ${/^[a-z_][a-z0-9_]*$/.test(view) ? view : `"${view.replaceAll('"', '""')}"`} LIMIT 100`;
}

function QueryCard({ job, first }: { job: Job; first: string }) {
  const [typed, setTyped] = useState(first);
  const [asked, setAsked] = useState(first);
  const [paused, setPaused] = useState(false);
  const result = useViewQuery(job, asked, paused ? undefined : INTERVAL_MS);
  const note = result.data && `${result.data.more ? "the first " : ""}${plural(result.data.rows.length, "row")}`;
  const submit = (event: Event) => {
    event.preventDefault();
    setAsked(typed);
  };
  return (
    <Card title="Query" note={note} tools={<PauseButton paused={paused} onChange={setPaused} />}>
      <form class="view-query" onSubmit={submit}>
        <input aria-label="Query on the views" spellcheck={false} value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        <button type="submit">Run</button>
      </form>
      <Loaded from={result}>{(table) => <RowsTable label="Rows of the query" table={table} rows={table.rows} empty="The query has no rows." />}</Loaded>
    </Card>
  );
}

export function ViewsTab({ job }: { job: Job }) {
  const views = useViewQuery(job, "SELECT name, rows, is_filled FROM rainstorm_views", INTERVAL_MS);
  const [chosen, setChosen] = useState<string>();
  const [isChanging, setChanging] = useState(false);
  const { read_only } = useSession();
  const change = !read_only && (
    <button type="button" onClick={() => setChanging(true)}>
      Change
    </button>
  );
  return (
    <Loaded from={views}>
      {({ rows }) => {
        const view = (rows.find(([name]) => name === chosen) ?? rows.at(-1))?.[0] ?? "";
        return (
          <>
            <Card title="Views" note={rows.some((row) => row[2] !== "t") ? "still being filled" : undefined} tools={change}>
              <div class="view-list">
                {rows.map(([name, size]) => (
                  <button key={name} type="button" aria-pressed={name === view} onClick={() => setChosen(name ?? "")}>
                    {name} <span class="muted">{count(Number(size))}</span>
                  </button>
                ))}
              </div>
            </Card>
            {view && <QueryCard key={view} job={job} first={selectFrom(view)} />}
            {isChanging && <ChangeViewsDialog job={job} onClose={() => setChanging(false)} />}
          </>
        );
      }}
    </Loaded>
  );
}
