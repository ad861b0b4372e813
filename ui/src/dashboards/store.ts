// The dashboards that the server keeps with a job. It does not look into their documents, so this file defines them.
import { call, get, route } from "../api/client";
import { CHART_KINDS, type ChartKind } from "../charts/shape";

export interface SavedChart {
  title: string;
  query: string;
  kind: ChartKind;
  /** The query for the download, if the chart shows only a part of a view. */
  csv?: string;
}

export interface Dashboard {
  name: string;
  charts: SavedChart[];
}

const membersOf = (value: unknown) => (typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {});

/** Any client of the API may have written the document. A chart without a query is left out. */
export function chartsIn(document: unknown): SavedChart[] {
  const { charts } = membersOf(document);
  return (Array.isArray(charts) ? charts : []).map(membersOf).flatMap(({ title, query, kind, csv }) => {
    if (typeof query !== "string") return [];
    const known = CHART_KINDS.find((each) => each === kind) ?? "table";
    return [{ title: typeof title === "string" ? title : "", query, kind: known, ...(typeof csv === "string" && { csv }) }];
  });
}

export async function loadDashboards(job: string, signal?: AbortSignal): Promise<Dashboard[]> {
  const { dashboards } = await get<{ dashboards: { name: string; document: unknown }[] }>(route`/jobs/${job}/dashboards`, signal);
  return dashboards.map(({ name, document }) => ({ name, charts: chartsIn(document) }));
}

export function saveDashboard(job: string, { name, charts }: Dashboard): Promise<unknown> {
  return call(route`/jobs/${job}/dashboards/${name}`, { method: "PUT", body: { document: { charts } } });
}

export const deleteDashboard = (job: string, name: string) => call(route`/jobs/${job}/dashboards/${name}`, { method: "DELETE" });
