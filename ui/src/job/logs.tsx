import { useState } from "preact/hooks";

import { route } from "../api/client";
import type { Job } from "../api/jobs";
import { useJson } from "../api/poll";
import type { LogLine, Logs } from "../api/rows";
import { Card, Filter, matches, PauseButton } from "../components/display";
import { Loaded, Warnings } from "../components/notice";
import { type Column, Table } from "../components/table";
import { moment } from "../format";

const COLUMNS: Column<LogLine>[] = [
  { title: "Time", value: (line) => line.time, cell: (line) => moment(line.time), class: "data" },
  { title: "Node", value: (line) => line.node, class: "optional" },
  { title: "Task", value: (line) => line.task },
  {
    title: "Message",
    value: (line) => line.text,
    class: "data text wide",
    cell: ({ level = "", text }) => (
      <>
        {/^(warn|error)/.test(level) && <span class={`badge ${level === "error" ? "error" : "warning"}`}>{level}</span>}
        {text}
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
              rows={lines.filter((line) => matches(filter, Object.values(line).join(" "))).reverse()}
              pageSize={50}
              empty={filter ? "No line matches the filter." : "The job has logged nothing yet."}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}
