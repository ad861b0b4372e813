import type { Polled } from "../api/poll";
import type { DraftError, DraftPreview, PreviewInput, RowTable } from "../api/rows";
import { Card } from "../components/display";
import { Empty, Loaded, Notice, ProblemNotice, Warnings } from "../components/notice";
import { bytes, plural } from "../format";
import { RefusedTable, RowsTable, WindowChart } from "../job/rows";

export function DraftErrorNotice({ error }: { error: DraftError }) {
  const place = error.line === undefined ? "" : `Line ${error.line}, column ${error.column ?? 1}: `;
  const details = { ...error.details, ...(error.next && { next: error.next }) };
  return <ProblemNotice problem={{ detail: place + error.message, code: error.code, details }} />;
}

const hasTable = (preview: DraftPreview): preview is DraftPreview & RowTable => preview.rows !== undefined;

function coveredPart({ source, part, lines, stored_bytes = 0 }: PreviewInput): string {
  if (part === "own") return `your ${plural(lines, "line")} in place of ${source}`;
  if (part === "all") return `all of ${source} (${plural(lines, "line")})`;
  return `only the ${part} ${plural(lines, "line")} of ${source} (which has ${bytes(stored_bytes)})`;
}

/** A count or a join of samples is not that of the whole input, so a partial one stands out. */
function Coverage({ inputs = [] }: { inputs?: PreviewInput[] }) {
  if (inputs.length === 0) return null;
  const isPartial = inputs.some(({ part }) => part === "first" || part === "newest");
  const parts = new Intl.ListFormat("en").format(new Set(inputs.map(coveredPart)));
  return <Notice tone={isPartial ? "warning" : "info"}>This result covers {parts}.</Notice>;
}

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
          <Coverage inputs={preview.inputs} />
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
  const { rows, more, errors } = preview?.data ?? {};
  const size = rows && errors?.length === 0 && `${more ? "the first " : ""}${plural(rows.length, "row")}`;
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
