import { isBusy } from "../api/client";
import type { Polled } from "../api/poll";
import type { RowTable } from "../api/rows";
import { plural } from "../format";

/** Says if a chart is out of date, or lacks rows. */
export function LiveNote({ result: { data, error }, countsRows }: { result: Polled<RowTable>; countsRows?: boolean }) {
  if (!data) return null;
  if (error && !isBusy(error)) return <span class="badge warning">not updating</span>;
  if (data.more) return <span class="badge warning">only the first {plural(data.rows.length, "row")}</span>;
  return countsRows ? <>{plural(data.rows.length, "row")}</> : null;
}
