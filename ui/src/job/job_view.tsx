// One job: its state and diagnosis, above a tab for each kind of detail.
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";

import { get, route } from "../api/client";
import { hasEnded, type Job, type JobMetrics, jobTitle, servesViews } from "../api/jobs";
import { type Polled, usePoll } from "../api/poll";
import { useViewGraph, type ViewGraph } from "../api/views";
import { StateBadge } from "../components/display";
import { JobText } from "../components/job_text";
import { Loaded, Notice, Warnings } from "../components/notice";
import { Dashboards } from "../dashboards/dashboards";
import { takeSubmissionNotes } from "../editor/submit";
import { bytes, compact, count, duration, moment, percent } from "../format";
import { href, useTitle } from "../router";
import { useSession } from "../session";
import { GraphCard } from "../views/graph_card";
import { ViewsTab } from "../views/views_tab";
import { type Action, Actions } from "./actions";
import { Advice } from "./advice";
import { CommitsTab } from "./commits";
import { appendHistory, endHistory } from "./history";
import { FailuresTab, LogsTab } from "./logs";
import { Charts, StagesCard } from "./overview";
import { Parts } from "./parts";
import { useQuery } from "./query";
import { RefusedTab, ResultsTab } from "./results";
import { ScalingTab } from "./scaling";
import { AVERAGED_SAMPLES, averageFlow, type Flow } from "./smoothing";
import { TasksTab } from "./tasks";

interface Snapshot extends JobMetrics {
  /** False if the stages are from an earlier response, because the last request failed or returned none. */
  isCurrent: boolean;
  /** The samples that the rates of the graph are averaged over. */
  recent: Flow[];
}

async function loadSnapshot(id: string, signal: AbortSignal, previous?: Snapshot): Promise<Snapshot> {
  const after = Math.floor(previous?.history.time.at(-1) ?? 0);
  const metrics = await get<JobMetrics>(route`/jobs/${id}/metrics?after=${after}`, signal);
  if (previous?.job.job !== metrics.job.job) return { ...metrics, isCurrent: true, recent: [metrics] };
  if (metrics.stages.length === 0) return { ...previous, job: metrics.job, isCurrent: false, recent: [] };
  const recent = [...previous.recent, metrics].slice(-AVERAGED_SAMPLES);
  return { ...metrics, ...averageFlow(recent), history: appendHistory(previous.history, metrics.history), isCurrent: true, recent };
}

interface Tab {
  path: string;
  title: string;
  count?: number;
  needsCluster?: boolean;
  view: JSX.Element;
}

/** `graph` is given while the job serves views. The stages then move from the overview to the tasks. */
function tabsOf(id: string, metrics: Snapshot, graph: Polled<ViewGraph> | undefined, item: string | undefined): Tab[] {
  const { job, quarantined_rows: quarantined, late_rows: late } = metrics;
  const stages = <StagesCard metrics={metrics} isCurrent={metrics.isCurrent} />;
  const overview = (
    <>
      {graph ? <GraphCard job={id} graph={graph} /> : stages}
      {job.parts && <Parts parts={job.parts} />}
      {metrics.stages.length > 0 && <Charts metrics={metrics} />}
    </>
  );
  const tasks = (
    <>
      {graph && stages}
      <TasksTab job={job} />
    </>
  );
  return [
    ...(graph ? [{ path: "views", title: "Views", view: <ViewsTab job={id} graph={graph} name={item} /> }] : []),
    ...(graph ? [{ path: "dashboards", title: "Dashboards", view: <Dashboards job={id} jobName={job.name} name={item} /> }] : []),
    { path: "overview", title: "Overview", view: overview },
    ...(job.sink === "view" ? [] : [{ path: "results", title: "Results", view: <ResultsTab job={job} /> }]),
    { path: "tasks", title: "Tasks", count: hasEnded(job) ? 0 : job.tasks, view: tasks },
    { path: "scaling", title: "Scaling", needsCluster: true, view: <ScalingTab metrics={metrics} /> },
    { path: "logs", title: "Logs", needsCluster: true, view: <LogsTab job={job} /> },
    { path: "failures", title: "Failures", needsCluster: true, view: <FailuresTab job={job} /> },
    { path: "commits", title: "Commits", needsCluster: true, view: <CommitsTab metrics={metrics} /> },
    {
      path: "quarantine",
      title: "Quarantine",
      count: quarantined,
      needsCluster: true,
      view: <RefusedTab job={job} kind="refused" total={quarantined} />,
    },
    { path: "late", title: "Late rows", count: late, needsCluster: true, view: <RefusedTab job={job} kind="late" total={late} /> },
  ];
}

function Diagnosis({ job, onAction }: { job: Job; onAction?: (action: Action) => void }) {
  const text = job.why?.text ?? job.reason;
  if (!text) return null;
  const severity = job.why?.severity ?? (job.state === "FAILED" ? "error" : "warning");
  return (
    <section aria-label="Diagnosis">
      <Notice tone={severity === "ok" && job.state === "CANCELED" ? "info" : severity}>
        <div class="diagnosis">
          <p>{text}</p>
          {job.why?.next && (
            <p class="notice-detail">
              <Advice job={job} text={job.why.next} onAction={onAction} />
            </p>
          )}
        </div>
      </Notice>
    </section>
  );
}

function summaryOf(job: Job, isOnlyJob?: boolean): string[] {
  return [
    job.name && !isOnlyJob ? job.job : undefined,
    servesViews(job) && job.delivery === "at-least-once" ? "at-least-once to its sinks" : job.delivery,
    job.wal_bytes !== undefined && `holds ${bytes(job.wal_bytes)} of WAL in PostgreSQL`,
    job.submitted_by && `submitted by ${job.submitted_by}`,
    hasEnded(job) ? `ran for ${duration(job.seconds)}, until ${moment(job.ended)}` : `started ${duration(job.seconds)} ago`,
    !job.endless && job.bytes_total > 0 && `${percent(Math.min(job.bytes_in / job.bytes_total, 1))} read`,
    // A backfill reads rows again, so the count of a job with views would look as if they were counted twice.
    !servesViews(job) && `${count(job.tuples_in)} rows in, ${count(job.tuples_out)} out`,
    job.resumable_until && `resumable until ${moment(job.resumable_until)}`,
  ].filter((part) => typeof part === "string");
}

interface JobViewProps {
  id: string;
  tab?: string;
  /** The view or the dashboard that the tab shows. */
  item?: string;
}

function JobDetails({ id, metrics, tab, item }: JobViewProps & { metrics: Snapshot }) {
  const { single_job, read_only } = useSession();
  const { job } = metrics;
  const [action, setAction] = useState<Action>();
  const [notes] = useState(() => takeSubmissionNotes(job.job));
  const query = useQuery(job, !single_job);
  const history = useMemo(() => (hasEnded(job) ? endHistory(metrics.history) : metrics.history), [job, metrics.history]);
  const graph = useViewGraph(id, servesViews(job) && !hasEnded(job));
  const tabs = tabsOf(id, { ...metrics, history }, graph, item).filter(({ needsCluster }) => !(needsCluster && single_job));
  const current = tabs.find(({ path }) => path === tab) ?? tabs[0];
  // Each view shows its own statement, unless the job is written in verbs.
  const showsText = !graph || (graph.data?.nodes.some(({ kind }) => kind === "materialized view") && !graph.data.nodes.some(({ sql }) => sql));
  const needsRoom = current?.path === "views" || current?.path === "dashboards";
  const diagnosis = <Diagnosis job={job} onAction={read_only || single_job ? undefined : setAction} />;
  return (
    <>
      <div class="job-head">
        <header class="title">
          <h1>{jobTitle(job)}</h1>
          <StateBadge state={job.state} />
          {job.changing && <span class="badge info">changing</span>}
          <span class="muted summary">{summaryOf(job, single_job).join(" · ")}</span>
          {!single_job && <Actions metrics={metrics} text={query ?? (showsText ? job.text : undefined)} open={action} setOpen={setAction} />}
        </header>
        {showsText && (
          <pre class="job-text" aria-label={(query ?? job.sql) ? "Query" : undefined}>
            <JobText text={query ?? job.sql ?? job.text} />
          </pre>
        )}
      </div>
      <Warnings warnings={notes} />
      {!graph && diagnosis}
      <nav class="tabs" aria-label="Details of the job">
        {tabs.map((each) => (
          <a key={each.path} href={href("jobs", id, each.path)} aria-current={each === current ? "page" : undefined}>
            {each.title}
            {each.count ? <span class="badge">{compact(each.count)}</span> : null}
          </a>
        ))}
      </nav>
      {graph && !(needsRoom && job.why?.severity === "ok") && diagnosis}
      {current?.view}
    </>
  );
}

export function JobView({ id, tab, item }: JobViewProps) {
  const polled = usePoll<Snapshot>(id, 1000, (signal, previous) => loadSnapshot(id, signal, previous));
  useTitle(polled.data ? jobTitle(polled.data.job) : id);
  return (
    <Loaded from={polled}>
      {(metrics) => <JobDetails id={id} metrics={polled.error ? { ...metrics, isCurrent: false } : metrics} tab={tab} item={item} />}
    </Loaded>
  );
}
