import { useState } from "preact/hooks";

import { post, route } from "../api/client";
import type { Job } from "../api/jobs";
import { Confirm } from "../components/dialog";
import { JobText } from "../components/job_text";
import { navigate } from "../router";

export function SubmitDialog({ text, onClose }: { text: string; onClose: () => void }) {
  const [name, setName] = useState("");
  const [quarantine, setQuarantine] = useState(false);
  const submit = async () => {
    const job = await post<Job>(route`/drafts/submit`, { text, ...(name && { name }), ...(quarantine && { quarantine }) });
    navigate("jobs", job.job);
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
