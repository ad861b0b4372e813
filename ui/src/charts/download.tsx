import { useState } from "preact/hooks";

import { type ApiError, asApiError } from "../api/client";
import { resultAsCsv } from "../api/views";
import { Dialog } from "../components/dialog";
import { Icon } from "../components/icon";
import { ErrorNotice } from "../components/notice";

// The browser reads the file some time after the click.
const FILE_LIFETIME_MS = 60_000;

function save(file: Blob, name: string): void {
  const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(file), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), FILE_LIFETIME_MS);
}

/** The server writes the file, so it has all rows of the query, with formulas guarded as in `csv:`. */
export function DownloadButton({ job, query, name }: { job: string; query: string; name: string }) {
  const [isPending, setPending] = useState(false);
  const [error, setError] = useState<ApiError>();
  const download = () => {
    if (isPending) return;
    setPending(true);
    resultAsCsv(job, query)
      .then((file) => save(file, `${name}.csv`))
      .catch((failure: unknown) => setError(asApiError(failure)))
      .finally(() => setPending(false));
  };
  return (
    <>
      <button class="plain" aria-label="Download CSV" title="Download CSV" aria-busy={isPending} onClick={download}>
        <Icon name="download" /> CSV
      </button>
      {error && (
        <Dialog title="The download failed" onClose={() => setError(undefined)}>
          <div>
            <ErrorNotice error={error} />
            <footer>
              <button onClick={() => setError(undefined)}>Close</button>
            </footer>
          </div>
        </Dialog>
      )}
    </>
  );
}
