// What helps to start a job: the columns of its sources, the cluster's sources, and the common verbs. A click adds one to
// the text.
import { route } from "../api/client";
import type { Stream } from "../api/cluster";
import { useJson, usePoll } from "../api/poll";
import type { DraftSource } from "../api/rows";
import { listFiles } from "../cluster/storage";
import { JobText } from "../components/job_text";

const SHOWN_SOURCES = 5;

const VERBS: [example: string, meaning: string][] = [
  ["parse json", "also combined, logfmt, syslog, regex"],
  ["grep ERROR", "lines that match"],
  ["where status >= 500", "rows for which this is true"],
  ["select path, kb = bytes / 1000", "keep or compute columns"],
  ["by path", "set the key"],
  ["window 1m on time", "aggregate for each minute"],
  ["stats n=count()", "also sum, avg, quantile, …"],
  ["top 10 n", "the largest rows"],
];

const quoted = (name: string) => (/^[\w./-]+$/.test(name) ? name : `'${name.replaceAll("'", `'\\''`)}'`);

function StageGuide({ onStage }: Pick<GuideProps, "onStage">) {
  return (
    <>
      <h2>Stages</h2>
      {VERBS.map(([example, meaning]) => (
        <button key={example} onClick={() => onStage(example)}>
          <code>
            <JobText text={example} />
          </code>
          <span class="muted">{meaning}</span>
        </button>
      ))}
      <p class="muted">
        <code>rainstorm help verbs</code> lists them all.
      </p>
    </>
  );
}

function SqlGuide() {
  return (
    <>
      <h2>SQL</h2>
      <p class="muted">
        A source may have verbs, as in <code>FROM 'stream:web | parse logfmt'</code>.
      </p>
      <p class="muted">
        <code>COPY (SELECT …) TO 'json:stream:NAME'</code> keeps the rows.
      </p>
      <p class="muted">
        <code>rainstorm help sql</code> lists the statements.
      </p>
    </>
  );
}

function ColumnGuide({ tables, onColumn }: Pick<GuideProps, "tables" | "onColumn">) {
  return (
    <>
      <h2>Columns</h2>
      {tables.map(({ name, aliases, columns }) => (
        <section key={name} class="columns" aria-label={`Columns of ${name}`}>
          <h3>
            <code class="token-address">{name}</code> <code class="muted">{aliases.join(", ")}</code>
          </h3>
          <ul>
            {columns.map((column) => (
              <li key={column.name}>
                <button title={`${column.name} ${column.type}`} onClick={() => onColumn(column.name)}>
                  <code>{column.name}</code> <span class="muted">{column.type}</span>
                </button>
              </li>
            ))}
          </ul>
          {columns.length === 0 && <p class="muted">It has no rows yet that would show them.</p>}
        </section>
      ))}
      <p class="muted">
        <kbd>Ctrl Space</kbd> lists them at the cursor.
      </p>
    </>
  );
}

interface GuideProps {
  isSql: boolean;
  /** Those that the text names. */
  tables: DraftSource[];
  onColumn: (name: string) => void;
  onSource: (source: string) => void;
  onStage: (stage: string) => void;
}

export function Guide({ isSql, tables, onColumn, onSource, onStage }: GuideProps) {
  const streams = useJson<{ streams: Stream[] }>(route`/streams`, undefined).data?.streams ?? [];
  const files = usePoll("files", undefined, (signal) => listFiles("", signal)).data?.files ?? [];
  const sources = [
    ...streams.slice(0, SHOWN_SOURCES).map(({ name }) => `stream:${quoted(name)}`),
    ...files.slice(0, SHOWN_SOURCES).map(({ name }) => `hydfs:${quoted(name)}`),
  ];
  return (
    <aside class="card guide" aria-label="Columns, sources and stages">
      {tables.length > 0 && <ColumnGuide tables={tables} onColumn={onColumn} />}
      <h2>Sources</h2>
      {sources.map((source) => (
        <button key={source} onClick={() => onSource(source)}>
          <code class="token-address">{source}</code>
        </button>
      ))}
      {sources.length === 0 && (
        <p class="muted">
          Add data with <code>rainstorm fs put</code> or <code>rainstorm stream create</code>.
        </p>
      )}
      {isSql ? <SqlGuide /> : <StageGuide onStage={onStage} />}
    </aside>
  );
}
