// The number of tasks of each stage beside the load that the autoscaler compares with its thresholds.
import type { JobMetrics, Rescale, Stage } from "../api/jobs";
import { Chart } from "../components/chart";
import { Card } from "../components/display";
import { Empty, Notice } from "../components/notice";
import { type Column, Table } from "../components/table";
import { count, moment, percent, rate, sentence } from "../format";
import { stageName } from "./graph";
import { movingAverage } from "./smoothing";

// The thresholds of the default policy (control/scaling.h).
const BUSY_MARKS = [
  { label: "grows above 80%", value: 0.8 },
  { label: "target 60%", value: 0.6 },
];

const CHANGE_COLUMNS: Column<Rescale>[] = [
  { title: "Time", value: (change) => change.time, cell: (change) => moment(change.time) },
  {
    title: "Tasks",
    value: (change) => change.to,
    cell: ({ from, to, dry_run }) => (
      <>
        {from} → <b>{to}</b> {dry_run && <span class="badge">dry run</span>}
      </>
    ),
  },
  { title: "Reason", value: (change) => sentence(change.reason), class: "text wide" },
];

function StageScaling({ metrics, stage }: { metrics: JobMetrics; stage: Stage }) {
  const { time, stages } = metrics.history;
  const history = stages.find((each) => each.stage === stage.stage);
  if (!history) return null;
  const scaling = stage.max_tasks === undefined ? undefined : metrics.scaling;
  const { low, high } = scaling ?? {};
  const marks =
    low !== undefined && high !== undefined
      ? [
          { label: `HW ${rate(high)}`, value: high },
          { label: `LW ${rate(low)}`, value: low },
        ]
      : [];
  const perTask = movingAverage(history.rate).map((total, i) => {
    const tasks = history.tasks[i];
    return total !== null && tasks ? total / tasks : null;
  });
  const range = scaling ? `autoscales from ${stage.min_tasks ?? 1} to ${stage.max_tasks}` : "does not autoscale";
  const changes = metrics.rescales.filter((change) => change.stage === stage.stage).reverse();
  const common = { time, height: 170 };
  return (
    <Card title={stageName(stage)} note={<code>{stage.operator}</code>}>
      <div class="chart-pair">
        <Chart {...common} title="Tasks" note={range} kind="steps" series={[{ label: "", values: history.tasks }]} format={count} />
        {scaling?.policy === "busy" ? (
          <Chart {...common} title="Busy time per task" series={[{ label: "", values: history.busy }]} format={percent} marks={BUSY_MARKS} />
        ) : (
          <Chart
            {...common}
            title="Input per task"
            note={marks.length > 0 ? `kept between ${marks.map(({ label }) => label).reverse().join(" and ")}` : ""}
            series={[{ label: "", values: perTask }]}
            format={rate}
            marks={marks}
            leastTop={4}
          />
        )}
      </div>
      {changes.length > 0 && <Table label={`Changes of ${stageName(stage)}`} columns={CHANGE_COLUMNS} rows={changes} pageSize={5} empty="" />}
    </Card>
  );
}

export function ScalingTab({ metrics }: { metrics: JobMetrics }) {
  const stages = metrics.stages.filter((stage) => stage.rescalable);
  return (
    <>
      {metrics.scaling?.dry_run && <Notice tone="info">This is a dry run: the autoscaler only reports what it would do.</Notice>}
      {stages.map((stage) => (
        <StageScaling key={stage.stage} metrics={metrics} stage={stage} />
      ))}
      {stages.length === 0 && (
        <div class="card">
          <Empty>
            No stage can be rescaled. A stage with a range of tasks, such as <code>2-16x count</code>, follows its load.
          </Empty>
        </div>
      )}
    </>
  );
}
