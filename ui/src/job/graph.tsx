// The stages of a job, and the edges between their tasks.
import type { Edge, JobMetrics, Stage } from "../api/jobs";
import { type Arrow, type Box, Diagram } from "../components/diagram";
import { asTyped, JobText, steps } from "../components/job_text";
import { bytes, count, percent, plural, rate } from "../format";

const ROUTING_NAMES: Record<Edge["routing"], string> = { one: "", hash: "by key", rotate: "in turn", spread: "spread" };
// The compiler of SQL names its branches, and these names mean nothing to the author of the script.
const COMPILED_BRANCH = /^\[sql_\d+\] /;
const SHOWN_STEPS = 5;
// More edges between two stages share one arrow. Each view has an edge of its own.
const MOST_PARALLEL_ARROWS = 2;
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

function arrowOf(from: number, to: number | string, rows: number, bytesPerSecond: number, routing: string, isLive: boolean): Arrow {
  const label = (isLive || routing) && (
    <>
      {isLive && <b>{rate(rows).replace("/", " rows/")}</b>}
      {isLive && <span class="muted">{bytes(bytesPerSecond)}/s</span>}
      {routing && <span class="muted">{routing}</span>}
    </>
  );
  return { from: String(from), to: String(to), label, isFlowing: isLive && rows > 0 };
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
  flag?: "Bottleneck" | "Failing";
  isSelected: boolean;
  isLive: boolean;
  onSelect: () => void;
}

function StageBox({ stage, flag, isSelected, isLive, onSelect }: StageBoxProps) {
  const all = stepsOf(stage).map((step) => step.replace(COMPILED_BRANCH, ""));
  const shown = all.length > SHOWN_STEPS ? all.slice(0, SHOWN_STEPS - 1) : all;
  return (
    <button
      class={`stage ${flag?.toLowerCase() ?? ""}`}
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

function arrowsOf({ edges }: JobMetrics, stages: Stage[], isLive: boolean): Arrow[] {
  const find = (number: number) => stages.find((stage) => stage.stage === number);
  const drawn = edges.filter((edge) => !edge.quarantine && find(edge.from) && find(edge.to));
  return drawn.flatMap((edge) => {
    const parallel = drawn.filter((other) => other.from === edge.from && other.to === edge.to);
    if (parallel.length > MOST_PARALLEL_ARROWS) {
      const sum = (field: "rate" | "byte_rate") => parallel.reduce((total, each) => total + each[field], 0);
      return parallel[0] === edge ? [arrowOf(edge.from, edge.to, sum("rate"), sum("byte_rate"), `${parallel.length} edges`, isLive)] : [];
    }
    // Both inputs of a join may come from the same tasks.
    const isJoin = /^(join|(LEFT |CROSS )?JOIN) /.test(find(edge.to)?.operator ?? "");
    const side = isJoin && parallel.length === 2 ? (parallel[0] === edge ? "left input" : "right input") : "";
    return [arrowOf(edge.from, edge.to, edge.rate, edge.byte_rate, side || ROUTING_NAMES[edge.routing], isLive)];
  });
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
  const arrows = arrowsOf(metrics, stages, isLive);
  const boxes = stages.map((stage): Box => {
    const isSelected = selected === stage.stage;
    const select = () => onSelect(isSelected ? undefined : stage.stage);
    const own = why?.stage === stage.stage ? flag : undefined;
    return { id: String(stage.stage), content: <StageBox stage={stage} flag={own} isSelected={isSelected} isLive={isLive} onSelect={select} /> };
  });
  const last = stages.at(-1);
  if (last?.output && !isSink(last)) {
    const content = (
      <div class="output">
        <b>Output</b>
        <code>
          <JobText text={last.output} />
        </code>
      </div>
    );
    boxes.push({ id: "output", content });
    arrows.push(arrowOf(last.stage, "output", metrics.rate_out, last.byte_rate_out, "", isLive));
  }
  return <Diagram label="Stages" boxes={boxes} arrows={arrows} />;
}
