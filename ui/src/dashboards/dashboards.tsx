// The dashboards of a job. Each chart repeats its own query, so two charts may show different epochs.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

import { ApiError, asApiError } from "../api/client";
import { usePoll } from "../api/poll";
import { useLiveQuery } from "../api/views";
import { DownloadButton } from "../charts/download";
import { LiveNote } from "../charts/live_note";
import { ResultChart } from "../charts/result_chart";
import { Confirm, Dialog } from "../components/dialog";
import { Card } from "../components/display";
import { Icon } from "../components/icon";
import { Empty, ErrorNotice, Loaded } from "../components/notice";
import { href, navigate } from "../router";
import { useAsOwner } from "../session";
import { EditChartDialog } from "./dialogs";
import { type Dashboard, deleteDashboard, loadDashboards, saveDashboard, type SavedChart } from "./store";

const INTERVAL_MS = 3000;

const spliced = (charts: SavedChart[], at: number, count: number, ...added: SavedChart[]) => [...charts.slice(0, at), ...added, ...charts.slice(at + count)];

function ChartCard({ job, chart: { title, query, kind, csv }, tools }: { job: string; chart: SavedChart; tools: ComponentChildren }) {
  const result = useLiveQuery(job, query);
  return (
    <div class={`tile of-${kind}`}>
      <Card title={title} note={<LiveNote result={result} />} tools={tools || <DownloadButton job={job} query={csv ?? query} name={title} />}>
        <Loaded from={result}>{(table) => <ResultChart table={table} kind={kind} label={title} isSmall />}</Loaded>
      </Card>
    </div>
  );
}

function LinkDialog({ link, onClose }: { link: string; onClose: () => void }) {
  return (
    <Dialog title="Link to this dashboard" onClose={onClose}>
      <div>
        <input readOnly aria-label="Link" value={link} onFocus={(event) => event.currentTarget.select()} />
        <p class="muted">The link holds no secret. Whoever opens it must sign in, and a read-only password or token is enough.</p>
        <footer>
          <button onClick={onClose}>Close</button>
        </footer>
      </div>
    </Dialog>
  );
}

function IconButton({ icon, label, onClick }: { icon: "earlier" | "later" | "edit" | "remove"; label: string; onClick?: () => void }) {
  return (
    <button class="plain" aria-label={label} title={label} disabled={!onClick} onClick={onClick}>
      <Icon name={icon} />
    </button>
  );
}

interface BoardProps {
  job: string;
  /** A token for the views of one job knows it by this name. */
  jobName?: string;
  dashboard: Dashboard;
  /** The links to all dashboards. */
  children: ComponentChildren;
  onSaved: () => void;
}

function Board({ job, jobName = job, dashboard: { name, charts }, children, onSaved }: BoardProps) {
  const asOwner = useAsOwner();
  const [isEditing, setEditing] = useState(false);
  const [dialog, setDialog] = useState<"link" | "delete" | { action: "edit" | "remove"; chart: SavedChart; at: number }>();
  const [error, setError] = useState<ApiError>();
  const close = () => setDialog(undefined);
  const save = (changed: SavedChart[]) => saveDashboard(job, { name, charts: changed }).then(onSaved);
  const swap = (at: number) => {
    setError(undefined);
    save(spliced(charts, at, 2, ...charts.slice(at, at + 2).reverse())).catch((failure: unknown) => setError(asApiError(failure)));
  };
  const remove = async () => {
    await deleteDashboard(job, name);
    onSaved();
    navigate("jobs", job, "dashboards");
  };
  const toolsOf = (chart: SavedChart, i: number) => (
    <>
      <IconButton icon="earlier" label="Move earlier" onClick={i > 0 ? () => swap(i - 1) : undefined} />
      <IconButton icon="later" label="Move later" onClick={i + 1 < charts.length ? () => swap(i) : undefined} />
      <IconButton icon="edit" label="Edit chart" onClick={() => setDialog({ action: "edit", chart, at: i })} />
      <IconButton icon="remove" label="Remove chart" onClick={() => setDialog({ action: "remove", chart, at: i })} />
    </>
  );
  // Someone else may move or change the chart while its dialog is open.
  const replace = async (chart: SavedChart, at: number, ...replacement: SavedChart[]) => {
    const present = (await loadDashboards(job)).find((each) => each.name === name)?.charts ?? [];
    const isIt = (each?: SavedChart) => JSON.stringify(each) === JSON.stringify(chart);
    const place = isIt(present[at]) ? at : present.findIndex(isIt);
    if (place < 0) throw new ApiError(409, { detail: "Someone else has changed or removed this chart." });
    await save(spliced(present, place, 1, ...replacement));
  };
  const chartDialog = () => {
    if (typeof dialog !== "object") return null;
    const { action, chart, at } = dialog;
    if (action === "edit") return <EditChartDialog chart={chart} onSave={(edited) => replace(chart, at, edited)} onClose={close} />;
    return (
      <Confirm title={`Remove ${chart.title}?`} action="Remove" danger onConfirm={() => replace(chart, at)} onClose={close}>
        <p>The views that the chart reads stay.</p>
      </Confirm>
    );
  };
  return (
    <>
      <div class="title board-head">
        {children}
        <div class="tools">
          {isEditing && <button onClick={() => setDialog("delete")}>Delete dashboard</button>}
          <button onClick={() => setDialog("link")}>Link</button>
          {asOwner && <button onClick={() => asOwner(() => setEditing(!isEditing))}>{isEditing ? "Done" : "Edit"}</button>}
        </div>
      </div>
      <ErrorNotice error={error} />
      <div class="tiles">
        {charts.map((chart, i) => (
          <ChartCard key={i} job={job} chart={chart} tools={isEditing && toolsOf(chart, i)} />
        ))}
      </div>
      {charts.length === 0 && <HowToAdd job={job} title="This dashboard has no charts" />}
      {chartDialog()}
      {dialog === "link" && <LinkDialog link={location.origin + location.pathname + href("jobs", jobName, "dashboards", name)} onClose={close} />}
      {dialog === "delete" && (
        <Confirm title={`Delete ${name}?`} action="Delete" danger onConfirm={remove} onClose={close}>
          <p>Its charts are lost. The views that they read stay.</p>
        </Confirm>
      )}
    </>
  );
}

function HowToAdd({ job, title }: { job: string; title: string }) {
  const asOwner = useAsOwner();
  return (
    <div class="card">
      <Empty>
        <h2>{title}</h2>
        {asOwner && (
          <p>
            Open <a href={href("jobs", job, "views")}>a view or a query</a>, and select Add to dashboard.
          </p>
        )}
      </Empty>
    </div>
  );
}

export function Dashboards({ job, jobName, name }: { job: string; jobName?: string; name?: string }) {
  const [version, setVersion] = useState(0);
  const polled = usePoll(job, INTERVAL_MS, (signal) => loadDashboards(job, signal), version);
  return (
    <Loaded from={polled}>
      {(dashboards) => {
        const shown = name === undefined ? dashboards[0] : dashboards.find((each) => each.name === name);
        const links = (
          <nav class="pills" aria-label="Dashboards">
            {dashboards.map((each) => (
              <a key={each.name} href={href("jobs", job, "dashboards", each.name)} aria-current={each === shown}>
                {each.name}
              </a>
            ))}
          </nav>
        );
        return shown ? (
          <Board key={shown.name} job={job} jobName={jobName} dashboard={shown} onSaved={() => setVersion((before) => before + 1)}>
            {links}
          </Board>
        ) : (
          <>
            {dashboards.length > 0 && links}
            <HowToAdd job={job} title={name === undefined ? "No dashboards yet" : `The job has no dashboard ${name}`} />
          </>
        );
      }}
    </Loaded>
  );
}
