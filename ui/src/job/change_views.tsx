// The dialog that edits the script of a job that serves views. It shows the plan before it makes the update.
import { useState } from "preact/hooks";

import { post, route } from "../api/client";
import type { Job } from "../api/jobs";
import type { RowTable } from "../api/rows";
import { Confirm } from "../components/dialog";

const MOST_PLAN_LINES = 1000;

export function ChangeViewsDialog({ job, onClose }: { job: Job; onClose: () => void }) {
  const [statements, setStatements] = useState("");
  const [plan, setPlan] = useState<string[]>();
  const send = (text: string) => post<RowTable>(route`/jobs/${job.job}/query`, { text, rows: MOST_PLAN_LINES, may_change: true });
  const showPlan = async () => setPlan((await send(`EXPLAIN ${statements}`)).rows.map(([line]) => line ?? ""));
  const edit = (text: string) => {
    setStatements(text);
    setPlan(undefined);
  };
  return (
    <Confirm
      title="Change views"
      action={plan ? "Update job" : "Show plan"}
      disabled={plan?.length === 0 || !/^\s*(create|drop)\s/i.test(statements)}
      staysOpen={!plan}
      onConfirm={plan ? () => send(statements) : showPlan}
      onClose={onClose}
    >
      <label class="field">
        CREATE and DROP statements
        <textarea
          class="view-statements"
          autofocus
          rows={8}
          spellcheck={false}
          placeholder="CREATE MATERIALIZED VIEW name AS SELECT ..."
          value={statements}
          onInput={(event) => edit(event.currentTarget.value)}
        />
      </label>
      {plan && <pre class="job-text">{plan.join("\n") || "This would change nothing."}</pre>}
    </Confirm>
  );
}
