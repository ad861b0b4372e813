// The live result of a query, with the choice of its chart.
import { useState } from "preact/hooks";

import { useLiveQuery } from "../api/views";
import { DownloadButton } from "../charts/download";
import { LiveNote } from "../charts/live_note";
import { ResultChart } from "../charts/result_chart";
import { canDraw, CHART_KINDS, type ChartKind, proposeKind } from "../charts/shape";
import { Card, PauseButton } from "../components/display";
import { Loaded } from "../components/notice";
import { AddChartDialog } from "../dashboards/dialogs";
import { useAsOwner } from "../session";

interface ResultCardProps {
  job: string;
  query: string;
  /** The view that `query` shows a part of, and the query for all its rows. */
  view?: { name: string; allRows: string };
}

export function ResultCard({ job, query, view }: ResultCardProps) {
  const asOwner = useAsOwner();
  const [isPaused, setPaused] = useState(false);
  const [chosen, setChosen] = useState<ChartKind>();
  const [isAdding, setAdding] = useState(false);
  const result = useLiveQuery(job, query, isPaused);
  const { data } = result;
  const kind = chosen ?? (data && proposeKind(data));
  const tools = data && (
    <>
      <span class="choices" role="group" aria-label="Kind of chart">
        {CHART_KINDS.map((each) => (
          <button key={each} aria-pressed={each === kind} disabled={!canDraw(each, data.columns)} onClick={() => setChosen(each)}>
            {each.charAt(0).toUpperCase() + each.slice(1)}
          </button>
        ))}
      </span>
      <DownloadButton job={job} query={view?.allRows ?? query} name={view?.name ?? "result"} />
      <PauseButton paused={isPaused} onChange={setPaused} />
      {asOwner && <button onClick={() => asOwner(() => setAdding(true))}>Add to dashboard</button>}
    </>
  );
  return (
    <Card title={view?.name ?? "Result"} note={<LiveNote result={result} countsRows />} tools={tools}>
      <Loaded from={result}>{(table) => <ResultChart table={table} kind={kind ?? "table"} label="Result" />}</Loaded>
      {isAdding && kind && <AddChartDialog job={job} chart={{ title: view?.name ?? "", query, kind, csv: view?.allRows }} onClose={() => setAdding(false)} />}
    </Card>
  );
}
