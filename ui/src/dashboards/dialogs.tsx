// The dialogs that add a chart to a dashboard, and that edit one.
import { useId, useState } from "preact/hooks";

import { usePoll } from "../api/poll";
import { CHART_KINDS } from "../charts/shape";
import { Confirm } from "../components/dialog";
import { navigate } from "../router";
import { loadDashboards, saveDashboard, type SavedChart } from "./store";

const LAST_DASHBOARD_KEY = "rainstorm.dashboard";

function TitleField({ title, onChange }: { title: string; onChange: (title: string) => void }) {
  return (
    <label class="field">
      Title
      <input autofocus required maxLength={200} value={title} onInput={(event) => onChange(event.currentTarget.value)} />
    </label>
  );
}

export function AddChartDialog({ job, chart, onClose }: { job: string; chart: SavedChart; onClose: () => void }) {
  const [title, setTitle] = useState(chart.title);
  const [typed, setTyped] = useState<string>();
  const listId = useId();
  const { data } = usePoll(job, undefined, (signal) => loadDashboards(job, signal));
  const names = data?.map(({ name }) => name) ?? [];
  const name = typed ?? names.find((each) => each === sessionStorage.getItem(LAST_DASHBOARD_KEY)) ?? names[0] ?? "Main";
  const add = async () => {
    // Someone else may have added a chart since the dialog opened.
    const charts = (await loadDashboards(job)).find((each) => each.name === name.trim())?.charts ?? [];
    await saveDashboard(job, { name: name.trim(), charts: [...charts, { ...chart, title }] });
    sessionStorage.setItem(LAST_DASHBOARD_KEY, name.trim());
    navigate("jobs", job, "dashboards", name.trim());
  };
  return (
    <Confirm title="Add to a dashboard" action="Add chart" onConfirm={add} onClose={onClose}>
      <TitleField title={title} onChange={setTitle} />
      <label class="field">
        Dashboard
        <input
          required
          list={listId}
          pattern=".*[^.\s].*"
          title="A name needs more than dots and spaces"
          value={name}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      </label>
      <datalist id={listId}>
        {names.map((each) => (
          <option key={each} value={each} />
        ))}
      </datalist>
      <p class="muted">A new name creates a dashboard. Everyone who can read the job's views can see it.</p>
    </Confirm>
  );
}

export function EditChartDialog({ chart, onSave, onClose }: { chart: SavedChart; onSave: (chart: SavedChart) => Promise<void>; onClose: () => void }) {
  const [edited, setEdited] = useState(chart);
  return (
    <Confirm title="Edit chart" action="Save chart" onConfirm={() => onSave(edited.query === chart.query ? edited : { ...edited, csv: undefined })} onClose={onClose}>
      <TitleField title={edited.title} onChange={(title) => setEdited({ ...edited, title })} />
      <label class="field">
        Kind
        <select value={edited.kind} onChange={(event) => setEdited({ ...edited, kind: CHART_KINDS[event.currentTarget.selectedIndex] ?? "table" })}>
          {CHART_KINDS.map((kind) => (
            <option key={kind}>{kind}</option>
          ))}
        </select>
      </label>
      <label class="field">
        Query
        <textarea required rows={5} spellcheck={false} value={edited.query} onInput={(event) => setEdited({ ...edited, query: event.currentTarget.value })} />
      </label>
    </Confirm>
  );
}
