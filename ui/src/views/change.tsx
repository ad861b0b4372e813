// A change of the job's statements, from its plan through the fill to its report.
import { useEffect, useState } from "preact/hooks";

import { ApiError, asApiError } from "../api/client";
import { changeJob, type GraphNode, type ViewGraph } from "../api/views";
import { JobText } from "../components/job_text";
import { Message, Notice, ProblemNotice, Warnings } from "../components/notice";
import { bytes, duration, plural } from "../format";
import { writesRows } from "./statements";

export type Change = { statements: string } & (
  | { step: "planning" }
  | { step: "planned"; lines: string[] }
  | { step: "applying" }
  | { step: "done"; lines: string[] }
  | { step: "failed"; error: ApiError }
);

const SUCCESS_SHOWN_MS = 5000;
const WARNING = "warning: ";
// It counts the lines of the job's whole script, which are not those of the editor.
const PLACE_IN_SCRIPT = /^\S+:\d+:\d+: /;
const INTERRUPTED = new ApiError(0, {
  detail: "The connection was lost, so the change may or may not have been made. The list shows the views when the server is back.",
});

export function useChange(job: string) {
  const [change, setChange] = useState<Change>();
  useEffect(() => {
    if (change?.step !== "done" || writesRows(change.statements) || warningsIn(change.lines).length > 0) return;
    const timer = setTimeout(() => setChange(undefined), SUCCESS_SHOWN_MS);
    return () => clearTimeout(timer);
  }, [change]);
  const plan = (statements: string) => {
    const planning: Change = { statements, step: "planning" };
    // The plan of a text that has been edited since must not appear.
    const finish = (next: Change) => setChange((current) => (current === planning ? next : current));
    setChange(planning);
    changeJob(job, `EXPLAIN ${statements}`).then(
      (lines) => finish({ statements, step: "planned", lines }),
      (error: unknown) => finish({ statements, step: "failed", error: asApiError(error) }),
    );
  };
  /** Returns true if the job was changed. */
  const apply = async (statements: string) => {
    setChange({ statements, step: "applying" });
    try {
      setChange({ statements, step: "done", lines: await changeJob(job, statements) });
      return true;
    } catch (failure) {
      const error = asApiError(failure);
      setChange({ statements, step: "failed", error: error.status === 0 ? INTERRUPTED : error });
      return false;
    }
  };
  const dismiss = () => setChange((current) => (current?.step === "applying" ? current : undefined));
  return { change, plan, apply, dismiss };
}

export function fillText({ status, rows, rebuilding, behind_bytes }: GraphNode): string | undefined {
  if (status !== "filling" && !rebuilding) return undefined;
  return `${plural(rebuilding?.rows ?? rows ?? 0, "row")} so far${behind_bytes ? `, ${bytes(behind_bytes)} of input left` : ""}`;
}

function Progress({ graph: { nodes, fill_rows } }: { graph: ViewGraph }) {
  const [seconds, setSeconds] = useState(0);
  const [mostLeft, setMostLeft] = useState(0);
  const left = Math.max(0, ...nodes.map((node) => node.behind_bytes ?? 0));
  if (left > mostLeft) setMostLeft(left);
  useEffect(() => {
    const start = Date.now();
    const timer = setInterval(() => setSeconds(Math.round((Date.now() - start) / 1000)), 1000);
    return () => clearInterval(timer);
  }, []);
  return (
    <div class="change" role="status">
      <p>
        <b>Changing the job</b> <span class="muted">{duration(seconds)}</span>
      </p>
      {left > 0 ? <progress key="known" aria-label="Fill" max={mostLeft} value={mostLeft - left} /> : <progress aria-label="Fill" />}
      {fill_rows !== undefined && <p>Reading what the job has kept: {plural(fill_rows, "row")} so far</p>}
      {nodes.filter(fillText).map((node) => (
        <p key={node.id}>
          Filling <code>{node.name}</code>: {fillText(node)}
        </p>
      ))}
    </div>
  );
}

const warningsIn = (lines: string[]) => lines.filter((line) => line.startsWith(WARNING)).map((line) => line.slice(WARNING.length));

/** What stays as it is would bury the few lines that matter. */
function Steps({ lines }: { lines: string[] }) {
  const kept = lines.filter((line) => line.startsWith("keep "));
  const items = (some: string[]) => some.map((line, i) => <li key={i}><Message text={line} /></li>);
  return (
    <>
      <ul>{items(lines.filter((line) => !kept.includes(line) && !line.startsWith(WARNING)))}</ul>
      {kept.length > 0 && (
        <details>
          <summary>{kept.length} unchanged</summary>
          <ul>{items(kept)}</ul>
        </details>
      )}
      <Warnings warnings={warningsIn(lines)} />
    </>
  );
}

interface ChangeProps {
  change: Change;
  graph: ViewGraph;
  /** The statements in the editor. A plan of others shows them. */
  typed?: string;
  onApply: (statements: string) => void;
  onCancel: () => void;
}

export function ChangePanel({ change, graph, typed, onApply, onCancel }: ChangeProps) {
  if (change.step === "planning") return <p class="muted">Planning the change…</p>;
  const isWrite = writesRows(change.statements);
  if (change.step === "applying") return isWrite ? <p class="muted">Writing…</p> : <Progress graph={graph} />;
  if (change.step === "failed") {
    const { problem } = change.error;
    return <ProblemNotice problem={{ ...problem, detail: problem.detail.replace(PLACE_IN_SCRIPT, "") }} />;
  }
  if (change.step === "done") {
    return (
      <>
        <Notice tone="ok">{isWrite ? "The transaction was committed." : "The job was changed."}</Notice>
        {isWrite && <pre>{change.lines.filter((line) => !line.startsWith(WARNING)).join("\n")}</pre>}
        <Warnings warnings={warningsIn(change.lines)} />
      </>
    );
  }
  if (change.lines.length === 0) return <Notice tone="info">This would change nothing.</Notice>;
  return (
    <section class="change" aria-label="Plan">
      <b>Plan</b>
      {change.statements !== typed && (
        <pre>
          <JobText text={change.statements} />
        </pre>
      )}
      <Steps lines={change.lines} />
      <div class="tools">
        <button onClick={onCancel}>Cancel</button>
        <button class="primary" onClick={() => onApply(change.statements)}>
          Apply change
        </button>
      </div>
    </section>
  );
}
