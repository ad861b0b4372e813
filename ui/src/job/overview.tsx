import { useMemo, useState } from "preact/hooks";

import { hasEnded, type JobMetrics, type Stage } from "../api/jobs";
import { Chart } from "../components/chart";
import { Facts } from "../components/display";
import { Empty } from "../components/notice";
import { bytes, clock, count, dateTime, duration, percent, plural, rate, UNKNOWN } from "../format";
import { useSession } from "../session";
import { Graph, QuarantineStage, stageName } from "./graph";
import { movingAverage } from "./smoothing";
import { StageSample } from "./tap";

function StageDetails({ job, stage, canSample }: { job: string; stage: Stage; canSample: boolean }) {
  return (
    <section class="stage-details" aria-label={stageName(stage)}>
      <Facts
        facts={[
          ["Rows in", `${count(stage.tuples_in)} (${bytes(stage.bytes_in)})`],
          ["Rows out", `${count(stage.tuples_out)} (${bytes(stage.bytes_out)})`],
          ["Busiest task", percent(stage.max_busy)],
          ["Commit time", stage.commit_seconds === null ? UNKNOWN : duration(stage.commit_seconds)],
          ["State", `${plural(stage.state_keys, "key")} (${bytes(stage.state_bytes)})`],
          ["Spilled", bytes(stage.spilled_bytes)],
          ["Restarts", count(stage.restarts)],
          ["Quarantined", count(stage.quarantined_rows)],
          ["Late", count(stage.late_rows)],
        ]}
      />
      {canSample && <StageSample job={job} stage={stage.stage} />}
    </section>
  );
}

function WatermarkChart({ metrics: { job, history } }: { metrics: JobMetrics }) {
  const [now, watermark] = [history.time.at(-1) ?? 0, history.watermark.at(-1) ?? null];
  const isToday = watermark !== null && dateTime(watermark).startsWith(dateTime(now).slice(0, 10));
  const label = watermark !== null && watermark < now && isToday ? `${duration(now - watermark)} behind` : "";
  return (
    <Chart
      title="Watermark"
      note={job.held_by && `lowest: ${job.held_by.partition} (${job.held_by.state})`}
      kind="time"
      time={history.time}
      series={[{ label, values: history.watermark }]}
      format={isToday ? clock : dateTime}
      empty={job.late_rows === undefined ? "The job does not use event time" : "No watermark yet"}
    />
  );
}

export function Charts({ metrics }: { metrics: JobMetrics }) {
  const { job, history } = metrics;
  const { time } = history;
  const tasks = useMemo(
    () =>
      history.time.map((_, i) =>
        history.stages.reduce<number | null>((sum, { tasks }) => (tasks[i] == null ? sum : (sum ?? 0) + tasks[i]), null),
      ),
    [history],
  );
  const throughput = [
    { label: "in", values: movingAverage(history.rate) },
    { label: "out", values: movingAverage(history.rate_out) },
  ];
  const limit = metrics.rate_limit ? `limited to ${rate(metrics.rate_limit)}` : "rows per second";
  const spilled = metrics.spilled_bytes > 0 ? `${bytes(metrics.spilled_bytes)} spilled to disk` : "of all stages";
  return (
    <div class="charts">
      <Chart title="Throughput" note={limit} time={time} series={throughput} format={rate} leastTop={4} />
      <Chart
        title={job.endless ? "Lag" : "Input left"}
        note="input not yet processed"
        time={time}
        series={[{ label: "", values: history.lag_bytes }]}
        format={bytes}
        leastTop={1000}
      />
      <Chart
        title="Latency"
        note="from reading to commit"
        time={time}
        series={[{ label: "", values: history.latency_seconds }]}
        format={duration}
        leastTop={0.01}
      />
      <WatermarkChart metrics={metrics} />
      <Chart
        title="State size"
        note={spilled}
        time={time}
        series={[{ label: "", values: history.state_bytes }]}
        format={bytes}
        leastTop={1000}
      />
      <Chart
        title="Tasks"
        note={plural(job.retries, "restart")}
        kind="steps"
        time={time}
        series={[{ label: "", values: tasks }]}
        format={count}
      />
    </div>
  );
}

export function StagesCard({ metrics, isCurrent }: { metrics: JobMetrics; isCurrent: boolean }) {
  const [selected, setSelected] = useState<number>();
  const { single_job } = useSession();
  const { job } = metrics;
  const stage = metrics.stages.find((each) => each.stage === selected);
  const isLive = isCurrent && !hasEnded(job);
  const canSample = isLive && !single_job;
  if (metrics.stages.length === 0) {
    const why = hasEnded(job) ? "The metrics of this job are no longer kept." : "Waiting for the first report of the tasks.";
    return (
      <div class="card">
        <Empty>{why}</Empty>
      </div>
    );
  }
  return (
    <div class="card">
      <Graph metrics={metrics} isLive={isLive} selected={selected} onSelect={setSelected} />
      <div class="graph-foot">
        <QuarantineStage metrics={metrics} />
        {!stage && <p>Select a stage for its totals{canSample && " and a live sample of its output"}.</p>}
      </div>
      {stage && <StageDetails key={stage.stage} job={job.job} stage={stage} canSample={canSample} />}
    </div>
  );
}
