// The stages of a job in the order of the data. CSS lays them out from left to right, or downwards in a narrow window:
// the box at position p is in track 2p + 1 of a grid, and the edge to its neighbour in track 2p + 2.
import type { Edge, JobMetrics, Stage } from "../api/jobs";
import { asTyped, JobText, steps } from "../components/job_text";
import { bytes, count, percent, plural, rate } from "../format";

const ROUTING_NAMES: Record<Edge["routing"], string> = { one: "", hash: "by key", rotate: "in turn", spread: "spread" };
const SHOWN_STEPS = 5;
// The busiest task is named if it is this much busier than the average one.
const NOTABLE_SKEW = 0.2;

/** True if the stage does nothing but write the output. Otherwise the last stage writes it too. */
const isSink = (stage: Stage) => stage.operator.startsWith("> ");

export const stageName = (stage: Stage) => `Stage ${stage.stage}`;

function stepsOf(stage: Stage): string[] {
  if (isSink(stage)) return [`> ${stage.output ?? stage.operator.slice(2)}`];
  if (!stage.source) return steps(stage.operator);
  // A source without further steps has the operator "read". The tasks of a job with joins read all of its sources.
  return [...stage.source.split(/, (?=[a-z0-9]+:)/), ...(stage.operator === "read" ? [] : steps(stage.operator))];
}

interface ArrowProps {
  from: number;
  to: number;
  /** 0 for the direct line between neighbours. Other edges pass the boxes in lanes of their own. */
  lane: number;
  tuplesPerSecond: number;
  bytesPerSecond: number;
  routing: string;
  isLive: boolean;
}

function Arrow({ from, to, lane, tuplesPerSecond, bytesPerSecond, routing, isLive }: ArrowProps) {
  const tracks = lane === 0 ? `${2 * from + 2}` : `${2 * from + 1} / ${2 * to + 2}`;
  const classes = ["edge", lane === 0 ? "direct" : "detour", isLive && tuplesPerSecond > 0 ? "flowing" : ""];
  return (
    <div class={classes.join(" ")} style={{ "--along": tracks, "--across": String(lane + 1) }}>
      <b>{isLive && rate(tuplesPerSecond).replace("/", " rows/")}</b>
      <span class="line" />
      <span class="muted">
        {isLive && <span>{bytes(bytesPerSecond)}/s</span>}
        {routing && <span>{routing}</span>}
      </span>
    </div>
  );
}

function StageLoad({ stage }: { stage: Stage }) {
  const down = (stage.task_states.waiting ?? 0) + (stage.task_states.starting ?? 0);
  const isSkewed = stage.max_busy - stage.busy >= NOTABLE_SKEW;
  // There is no room for three figures, and the busiest task matters more than a little waiting.
  const detail = isSkewed && stage.blocked < NOTABLE_SKEW ? `busiest ${percent(stage.max_busy)}` : `${percent(stage.blocked)} blocked`;
  return (
    <span class="load">
      <span class="bar">
        <span class="info" style={{ width: percent(stage.busy) }} />
        <span class="blocked" style={{ width: percent(stage.blocked) }} />
      </span>
      <span class="load-labels">
        <span>{percent(stage.busy)} busy</span>
        {down > 0 ? <span class="warning">{down} not running</span> : <span>{detail}</span>}
      </span>
    </span>
  );
}

interface StageBoxProps {
  stage: Stage;
  position: number;
  flag?: "Bottleneck" | "Failing";
  isSelected: boolean;
  isLive: boolean;
  onSelect: () => void;
}

function StageBox({ stage, position, flag, isSelected, isLive, onSelect }: StageBoxProps) {
  const all = stepsOf(stage);
  const shown = all.length > SHOWN_STEPS ? all.slice(0, SHOWN_STEPS - 1) : all;
  return (
    <button
      class={`stage ${flag?.toLowerCase() ?? ""}`}
      style={{ "--along": String(2 * position + 1) }}
      aria-expanded={isSelected}
      title={asTyped(stage.operator)}
      onClick={onSelect}
    >
      {flag && <span class="flag">{flag}</span>}
      <span class="stage-head">
        <b>{stageName(stage)}</b>
        <span class="muted">{plural(stage.tasks, "task")}</span>
      </span>
      <span class="steps">
        {shown.map((step, i) => (
          <code key={i}>
            <JobText text={step} />
          </code>
        ))}
        {shown.length < all.length && <span class="muted">and {all.length - shown.length} more</span>}
      </span>
      {isLive && <StageLoad stage={stage} />}
    </button>
  );
}

function arrowsOf({ edges, rate_out }: JobMetrics, stages: Stage[], isLive: boolean): ArrowProps[] {
  const position = (number: number) => stages.findIndex((stage) => stage.stage === number);
  const arrows: ArrowProps[] = [];
  let lanes = 0;
  for (const edge of edges) {
    const [from, to] = [position(edge.from), position(edge.to)];
    if (edge.quarantine || from < 0 || to < 0) continue;
    const isDirect = to === from + 1 && !arrows.some((other) => other.from === from && other.lane === 0);
    // Both inputs of a join may come from the same tasks.
    const parallel = edges.filter((other) => other.from === edge.from && other.to === edge.to);
    const isJoin = /^(join|(LEFT |CROSS )?JOIN) /.test(stages[to]?.operator ?? "");
    const side = isJoin && parallel.length === 2 ? (parallel[0] === edge ? "left input" : "right input") : "";
    const flow = { tuplesPerSecond: edge.rate, bytesPerSecond: edge.byte_rate, routing: side || ROUTING_NAMES[edge.routing] };
    arrows.push({ from, to, lane: isDirect ? 0 : ++lanes, ...flow, isLive });
  }
  const last = stages.at(-1);
  if (last?.output && !isSink(last)) {
    const flow = { tuplesPerSecond: rate_out, bytesPerSecond: last.byte_rate_out, routing: "" };
    arrows.push({ from: stages.length - 1, to: stages.length, lane: 0, ...flow, isLive });
  }
  return arrows;
}

/** Any stage may send rows to this one, so it is not drawn among the others. It has a number and a task like them. */
export function QuarantineStage({ metrics }: { metrics: JobMetrics }) {
  const stage = metrics.stages.find((each) => each.role === "quarantine");
  if (!stage) return null;
  return (
    <p class="side-stage">
      <b>{stageName(stage)}</b> stores quarantined and late rows · {plural(stage.tasks, "task")} · {count(metrics.quarantined_rows)}{" "}
      quarantined · {count(metrics.late_rows)} late
    </p>
  );
}

interface GraphProps {
  metrics: JobMetrics;
  /** False if the rates are not current, because the job has ended or has no leader. */
  isLive: boolean;
  selected?: number;
  onSelect: (stage?: number) => void;
}

export function Graph({ metrics, isLive, selected, onSelect }: GraphProps) {
  const stages = metrics.stages.filter((stage) => stage.role !== "quarantine");
  const { why } = metrics.job;
  const flag = why?.cause === "retries" || why?.cause === "failed" ? "Failing" : why?.bottleneck ? "Bottleneck" : undefined;
  const last = stages.at(-1);
  const output = last && !isSink(last) ? last.output : undefined;
  const arrows = arrowsOf(metrics, stages, isLive);
  return (
    <div class="graph" role="group" aria-label="Stages" style={{ "--edges": String(Math.max(stages.length - (output ? 0 : 1), 1)) }}>
      {stages.flatMap((stage, position) => [
        <StageBox
          key={stage.stage}
          stage={stage}
          position={position}
          flag={why?.stage === stage.stage ? flag : undefined}
          isSelected={selected === stage.stage}
          isLive={isLive}
          onSelect={() => onSelect(selected === stage.stage ? undefined : stage.stage)}
        />,
        ...arrows.filter(({ from }) => from === position).map((arrow, i) => <Arrow key={`${stage.stage}.${i}`} {...arrow} />),
      ])}
      {output && (
        <div class="output" style={{ "--along": String(2 * stages.length + 1) }}>
          <b>Output</b>
          <code>
            <JobText text={output} />
          </code>
        </div>
      )}
    </div>
  );
}
