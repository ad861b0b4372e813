import { useState } from "preact/hooks";

import { post, route } from "../api/client";
import type { Job } from "../api/jobs";
import { Confirm } from "../components/dialog";
import { JobText } from "../components/job_text";
import { navigate } from "../router";

const OUTCOME_NOTES = {
  attached: "A job with this name was already running, so no new one was started.",
  resumed: "A job with this name already existed, and was resumed.",
  finished: "A job with this name has already finished, so nothing was run.",
};

let submitted: Job | undefined;

/** Returns what the node reported when `job` was submitted from this page. Each note is returned once. */
export function takeSubmissionNotes(job: string): string[] {
  if (submitted?.job !== job) return [];
  const { outcome = "started", warnings = [] } = submitted;
  submitted = undefined;
  return outcome === "started" ? warnings : [OUTCOME_NOTES[outcome], ...warnings];
}

export function SubmitDialog({ text, onClose }: { text: string; onClose: () => void }) {
  const [name, setName] = useState("");
  const [quarantine, setQuarantine] = useState(false);
  const submit = async () => {
    submitted = await post<Job>(route`/drafts/submit`, { text, ...(name && { name }), ...(quarantine && { quarantine }) });
    navigate("jobs", submitted.job);
  };
  return (
    <Confirm title="Submit this job?" action="Submit job" onConfirm={submit} onClose={onClose}>
      <pre class="job-text">
        <JobText text={text} />
      </pre>
      <label class="field">
        Name (optional)
        <input
          autofocus
          spellcheck={false}
          pattern="[A-Za-z0-9][A-Za-z0-9._\-]{0,63}"
          title="Up to 64 letters, digits, dots, dashes and underscores"
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </label>
      <label class="option">
        <input type="checkbox" checked={quarantine} onChange={() => setQuarantine(!quarantine)} />
        <b>Quarantine bad rows</b>
        <span class="muted">Otherwise, a row that a stage cannot process fails the job.</span>
      </label>
    </Confirm>
  );
}
