import type { Polled } from "../api/poll";
import type { DraftError, DraftPreview, RowTable } from "../api/rows";
import { Card } from "../components/display";
import { Empty, Loaded, Notice, ProblemNotice, Warnings } from "../components/notice";
import { plural } from "../format";
import { RefusedTable, RowsTable, WindowChart } from "../job/rows";

export function DraftErrorNotice({ error }: { error: DraftError }) {
  const place = error.line === undefined ? "" : `Line ${error.line}, column ${error.column ?? 1}: `;
  const details = { ...error.details, ...(error.next && { next: error.next }) };
  return <ProblemNotice problem={{ detail: place + error.message, code: error.code, details }} />;
}

const hasTable = (preview: DraftPreview): preview is DraftPreview & RowTable => preview.rows !== undefined;

function PreviewRows({ preview }: { preview: DraftPreview }) {
  const { errors, refused = [] } = preview;
  return (
    <>
      {errors.map((error, i) => (
        <DraftErrorNotice key={i} error={error} />
      ))}
      <Warnings warnings={preview.warnings} />
      {errors.length === 0 && hasTable(preview) && (
        <>
          <WindowChart table={preview} />
          <RowsTable label="Preview" table={preview} rows={preview.rows} empty="The sample gives no result." />
        </>
      )}
      {refused.length > 0 && (
        <>
          <Notice tone="warning">These rows of the sample are bad or late, and are in no result.</Notice>
          <RefusedTable label="Bad rows" rows={refused} empty="" />
        </>
      )}
    </>
  );
}

/** `preview` is absent until the user asks for one. */
export function PreviewCard({ preview, isOutdated }: { preview?: Polled<DraftPreview>; isOutdated: boolean }) {
  const { rows, more, input_lines: lines } = preview?.data ?? {};
  const size = rows && lines !== undefined && `${more ? "more than " : ""}${plural(rows.length, "row")} from ${plural(lines, "line")}`;
  return (
    <Card title="Preview" note={size} tools={preview && isOutdated && <span class="badge warning">the job has changed</span>}>
      {preview ? (
        <Loaded from={preview}>{(data) => <PreviewRows preview={data} />}</Loaded>
      ) : (
        <Empty>A preview runs the job on a sample of its input, and writes nothing.</Empty>
      )}
    </Card>
  );
}
