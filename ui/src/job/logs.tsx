import { useState } from "preact/hooks";

import { route } from "../api/client";
import type { Job } from "../api/jobs";
import { useJson } from "../api/poll";
import type { Logs } from "../api/rows";
import { Card, Filter, matches, PauseButton } from "../components/display";
import { Empty, Loaded, Warnings } from "../components/notice";
import { type Column, Table } from "../components/table";
import { moment } from "../format";
import { failuresIn, logEntries, type LogEntry } from "./log_entries";

const COLUMNS: Column<LogEntry>[] = [
  { title: "Time", value: (line) => line.time, cell: (line) => moment(line.time), class: "data" },
  { title: "Node", value: (line) => line.node, class: "optional" },
  { title: "Task", value: (line) => line.task },
  {
    title: "Message",
    value: (line) => line.text,
    class: "data text wide",
    cell: ({ level = "", text, reason }) => (
      <>
        {/^(warn|error)/.test(level) && <span class={`badge ${level === "error" ? "error" : "warning"}`}>{level}</span>}
        {reason ? `${text}\n${reason}` : text}
      </>
    ),
  },
];

export function LogsTab({ job }: { job: Job }) {
  const [paused, setPaused] = useState(false);
  const [filter, setFilter] = useState("");
  const logs = useJson<Logs>(route`/jobs/${job.job}/logs?lines=1000`, paused ? undefined : 5000);
  const tools = (
    <>
      <Filter label="Filter lines" value={filter} onChange={setFilter} />
      <PauseButton paused={paused} onChange={setPaused} />
    </>
  );
  return (
    <Card title="Logs" note="of the tasks and the leader, newest first" tools={tools}>
      <Loaded from={logs}>
        {({ lines, warnings }) => (
          <>
            <Warnings warnings={warnings} />
            <Table
              label="Log lines"
              columns={COLUMNS}
              rows={logEntries(lines).filter((line) => matches(filter, Object.values(line).join(" "))).reverse()}
              pageSize={50}
              empty={filter ? "No line matches the filter." : "The job has logged nothing yet."}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}

const SHOWN_FAILURES = 50;

export function FailuresTab({ job }: { job: Job }) {
  const logs = useJson<Logs>(route`/jobs/${job.job}/logs?lines=1000`, 5000);
  return (
    <Card title="Failures" note="among the latest 1,000 lines of the logs, newest first">
      <Loaded from={logs}>
        {({ lines, warnings }) => {
          const failures = failuresIn(logEntries(lines)).reverse().slice(0, SHOWN_FAILURES);
          return (
            <>
              <Warnings warnings={warnings} />
              {failures.length === 0 && <Empty>No task has failed.</Empty>}
              {failures.map(({ time, node, task, text, reason }, i) => (
                <article key={i} class="failure">
                  <b>{task === "leader" ? text : `Task ${task} failed on ${node}`}</b> <span class="muted">{moment(time)}</span>
                  <pre>{reason ?? text}</pre>
                </article>
              ))}
            </>
          );
        }}
      </Loaded>
    </Card>
  );
}
