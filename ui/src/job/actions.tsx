// Stop, resume and rescale. Each asks for a confirmation first.
import { useState } from "preact/hooks";

import { post, route } from "../api/client";
import { hasEnded, type Job, type JobMetrics, jobTitle, type Stage } from "../api/jobs";
import { Confirm } from "../components/dialog";
import { openInEditor } from "../editor/draft";
import { useSession } from "../session";
import { stageName } from "./graph";

interface ActionProps {
  job: Job;
  onClose: () => void;
}

function StopDialog({ job, onClose }: ActionProps) {
  const [drain, setDrain] = useState(false);
  return (
    <Confirm
      title={`Stop ${jobTitle(job)}?`}
      action={drain ? "Drain job" : "Stop job"}
      danger
      onConfirm={() => post(route`/jobs/${job.job}/stop`, { drain })}
      onClose={onClose}
    >
      <label class="option">
        <input type="radio" name="drain" checked={!drain} onChange={() => setDrain(false)} />
        <b>Stop now</b>
        <span class="muted">The job keeps its state and its output, and can be resumed.</span>
      </label>
      <label class="option">
        <input type="radio" name="drain" checked={drain} onChange={() => setDrain(true)} />
        <b>Drain</b>
        <span class="muted">The job writes the results of what it has read, and ends. It cannot be resumed.</span>
      </label>
    </Confirm>
  );
}

function ResumeDialog({ job, onClose }: ActionProps) {
  const [quarantine, setQuarantine] = useState(false);
  return (
    <Confirm
      title={`Resume ${jobTitle(job)}?`}
      action="Resume job"
      onConfirm={() => post(route`/jobs/${job.job}/resume`, quarantine ? { quarantine } : {})}
      onClose={onClose}
    >
      <p>The job continues where it was. No row is lost{job.delivery === "exactly-once" && " or repeated"}.</p>
      {job.state === "FAILED" && (
        <label class="option">
          <input type="checkbox" checked={quarantine} onChange={() => setQuarantine(!quarantine)} />
          <b>Quarantine bad rows</b>
          <span class="muted">A row that a stage cannot process is set aside, and the job continues.</span>
        </label>
      )}
    </Confirm>
  );
}

function RescaleDialog({ job, stages, onClose }: ActionProps & { stages: Stage[] }) {
  const [typed, setTyped] = useState<Record<number, string>>({});
  const sizes = stages
    .filter(({ stage, tasks }) => typed[stage] && Number(typed[stage]) !== tasks)
    .map(({ stage }) => ({ stage, tasks: Number(typed[stage]) }));
  return (
    <Confirm
      title={`Rescale ${jobTitle(job)}?`}
      action="Rescale job"
      disabled={sizes.length === 0}
      onConfirm={() => post(route`/jobs/${job.job}/rescale`, { sizes })}
      onClose={onClose}
    >
      <p>The job pauses briefly and moves its state to the new tasks.</p>
      {stages.map((stage) => (
        <label key={stage.stage} class="size">
          <b>Tasks of {stageName(stage).toLowerCase()}</b>
          <code class="muted">{stage.operator}</code>
          <input
            type="number"
            required
            min={1}
            max={1024}
            value={typed[stage.stage] ?? stage.tasks}
            onInput={(event) => setTyped({ ...typed, [stage.stage]: event.currentTarget.value })}
          />
        </label>
      ))}
      {stages.some((stage) => stage.max_tasks !== undefined) && <p class="muted">The autoscaler may change the number again.</p>}
    </Confirm>
  );
}

export type Action = "stop" | "resume" | "rescale";

interface ActionsProps {
  metrics: JobMetrics;
  /** The job as its author wrote it, if that is known. */
  text?: string;
  open?: Action;
  setOpen: (action?: Action) => void;
}

export function Actions({ metrics: { job, stages }, text, open, setOpen }: ActionsProps) {
  const { read_only } = useSession();
  const rescalable = stages.filter((stage) => stage.rescalable);
  const dialog = { job, onClose: () => setOpen(undefined) };
  return (
    <div class="tools">
      {text !== undefined && <button onClick={() => openInEditor(text)}>Copy to editor</button>}
      {!read_only && !hasEnded(job) && rescalable.length > 0 && <button onClick={() => setOpen("rescale")}>Rescale</button>}
      {!read_only && !hasEnded(job) && <button onClick={() => setOpen("stop")}>Stop</button>}
      {!read_only && job.resumable_until && (
        <button class="primary" onClick={() => setOpen("resume")}>
          Resume
        </button>
      )}
      {open === "stop" && <StopDialog {...dialog} />}
      {open === "resume" && <ResumeDialog {...dialog} />}
      {open === "rescale" && <RescaleDialog {...dialog} stages={rescalable} />}
    </div>
  );
}
