// How the job makes its progress durable: the commits of its stages, and the snapshots that were taken of it.
import { ApiError, getLines, route } from "../api/client";
import type { JobMetrics, Stage } from "../api/jobs";
import { usePoll } from "../api/poll";
import { Chart } from "../components/chart";
import { Card } from "../components/display";
import { Loaded } from "../components/notice";
import { type Column, numberColumn, Table } from "../components/table";
import { bytes, count, duration, moment } from "../format";
import { stageName } from "./graph";

/** A line of the job's list of snapshots (docs/internals/formats/snapshot.md). */
interface TakenSnapshot {
  time: string;
  place: string;
  epoch?: number;
  bytes?: number;
  error?: string;
}

const STAGE_COLUMNS: Column<Stage>[] = [
  { title: "Stage", value: stageName },
  numberColumn("Commits", (stage) => stage.commits, count),
  numberColumn("Time to commit", (stage) => stage.commit_seconds ?? undefined, duration),
  numberColumn("State", (stage) => stage.state_bytes, bytes),
];

const SNAPSHOT_COLUMNS: Column<TakenSnapshot>[] = [
  { title: "Time", value: (each) => each.time, cell: (each) => moment(each.time) },
  numberColumn("Epoch", (each) => each.epoch, count),
  numberColumn("Size", (each) => each.bytes, bytes),
  {
    title: "Place",
    value: (each) => each.place,
    class: "data text wide",
    cell: ({ place, error }) => (
      <>
        {error && <span class="badge error">failed</span>}
        {error ? `${place}: ${error}` : place}
      </>
    ),
  },
];

function loadSnapshots(job: string, signal: AbortSignal): Promise<TakenSnapshot[]> {
  return getLines<TakenSnapshot>(route`/files/${`.jobs/${job}/snapshots`}/content`, signal).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 404) return [];
    throw error;
  });
}

export function CommitsTab({ metrics: { job, stages, history } }: { metrics: JobMetrics }) {
  const snapshots = usePoll(job.job, 5000, (signal) => loadSnapshots(job.job, signal));
  const none = (
    <>
      None has been taken. Run <code>rainstorm snapshot {job.job} DIR</code>.
    </>
  );
  return (
    <>
      <Card title="Commits" note="each task commits each epoch; counted since the leader last changed">
        <Chart
          title="From reading to commit"
          time={history.time}
          series={[{ label: "", values: history.latency_seconds }]}
          format={duration}
          leastTop={0.01}
        />
        <Table label="Commits" columns={STAGE_COLUMNS} rows={stages} empty="The metrics of this job are no longer kept." />
      </Card>
      <Card title="Snapshots" note="newest first; a series keeps only its latest ones">
        <Loaded from={snapshots}>
          {(taken) => <Table label="Snapshots" columns={SNAPSHOT_COLUMNS} rows={[...taken].reverse()} pageSize={10} empty={none} />}
        </Loaded>
      </Card>
    </>
  );
}
