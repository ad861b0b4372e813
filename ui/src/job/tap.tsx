import { useState } from "preact/hooks";

import { get, route } from "../api/client";
import { usePoll } from "../api/poll";
import type { Tap } from "../api/rows";
import { PauseButton } from "../components/display";
import { Loaded, Notice } from "../components/notice";
import { sentence } from "../format";
import { RowsTable } from "./rows";

/** A live sample of the output of a stage, or of one of the steps that its tasks run. */
export function StageSample({ job, stage }: { job: string; stage: number }) {
  const [step, setStep] = useState(String(stage));
  const [paused, setPaused] = useState(false);
  const path = route`/jobs/${job}/tap?stage=${step}&rows=10&wait_ms=2000`;
  const tap = usePoll<Tap>(path, paused ? undefined : 1000, async (signal, previous) => {
    const sample = await get<Tap>(path, signal);
    // A stage may emit only when a window closes, so its last rows stay until there are new ones.
    return sample.rows.length === 0 && previous?.rows.length ? previous : sample;
  });
  const [steps, setSteps] = useState<Tap["stages"]>();
  if (tap.data && !steps) setSteps(tap.data.stages.filter((each) => each.stage === stage));

  return (
    <div class="sample">
      <header>
        <h3>Live sample of the output</h3>
        <div class="tools">
          {steps && steps.length > 1 && (
            <select aria-label="Step to sample" value={tap.data?.stage ?? step} onChange={(event) => setStep(event.currentTarget.value)}>
              {steps.map(({ name, text }) => (
                <option key={name} value={name}>
                  {text}
                </option>
              ))}
            </select>
          )}
          <PauseButton paused={paused} onChange={setPaused} />
        </div>
      </header>
      <Loaded from={tap}>
        {(table) => (
          <>
            {table.note && <Notice tone="info">{sentence(table.note)}</Notice>}
            <RowsTable label="Sample" table={table} rows={table.rows} empty="No row has passed yet." />
          </>
        )}
      </Loaded>
    </div>
  );
}
