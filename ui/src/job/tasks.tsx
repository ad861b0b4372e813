import { useState } from "preact/hooks";

import { route } from "../api/client";
import type { Job, Task } from "../api/jobs";
import { useJson } from "../api/poll";
import { Card, Filter, matches, Meter, StateBadge } from "../components/display";
import { Loaded } from "../components/notice";
import { type Column, compare, numberColumn, Table } from "../components/table";
import { bytes, count, percent, plural, rate } from "../format";

const taskName = (task: Task) => `${task.stage}.${task.task}`;
const nodeName = (task: Task) => task.node || "no node";

const COLUMNS: Column<Task>[] = [
  { title: "Task", value: taskName },
  { title: "Runs", value: (task) => task.operator, class: "data clipped wide optional" },
  { title: "Node", value: nodeName },
  { title: "State", value: (task) => task.state, cell: (task) => <StateBadge state={task.state} /> },
  numberColumn("In", (task) => task.rate, rate),
  numberColumn("Out", (task) => task.rate_out, rate, "optional"),
  { title: "Busy", value: (task) => task.busy, cell: (task) => <Meter fraction={task.busy} />, class: "number" },
  numberColumn("Blocked", (task) => task.blocked, percent, "optional"),
  numberColumn("State size", (task) => task.state_bytes, bytes, "optional"),
  numberColumn("Incarnation", (task) => task.incarnation, count, "optional"),
  numberColumn("PID", (task) => task.pid || undefined, String, "optional"),
];

function cellClass({ state, busy }: Task): string {
  return state === "waiting" || state === "starting" ? "down" : `heat-${Math.min(Math.floor(busy * 4), 3)}`;
}

function NodeTasks({ node, tasks, isSelected, onSelect }: { node: string; tasks: Task[]; isSelected: boolean; onSelect: () => void }) {
  const busy = tasks.reduce((sum, task) => sum + task.busy, 0) / tasks.length;
  return (
    <button class="node-tasks" aria-pressed={isSelected} onClick={onSelect}>
      <span class="stage-head">
        <b>{node}</b>
        <span class="muted">
          {plural(tasks.length, "task")}, {percent(busy)} busy
        </span>
      </span>
      <span class="cells" aria-hidden="true">
        {tasks.map((task, i) => (
          <i key={i} class={cellClass(task)} title={`Task ${taskName(task)}: ${task.state}, ${percent(task.busy)} busy`} />
        ))}
      </span>
    </button>
  );
}

const LEGEND = (
  <span class="cells key" aria-hidden="true">
    idle <i class="heat-0" /> <i class="heat-1" /> <i class="heat-2" /> <i class="heat-3" /> busy <i class="down" /> not running
  </span>
);

export function TasksTab({ job }: { job: Job }) {
  const polled = useJson<{ tasks: Task[] }>(route`/tasks?job=${job.job}`, job.tasks > 200 ? 2000 : 1000);
  const [chosen, setChosen] = useState<string>();
  const [filter, setFilter] = useState("");
  return (
    <Loaded from={polled}>
      {({ tasks }) => {
        const nodes = [...new Set(tasks.map(nodeName))].sort(compare);
        const node = nodes.find((each) => each === chosen);
        const isShown = (task: Task) =>
          (node === undefined || nodeName(task) === node) &&
          matches(filter, `${taskName(task)} ${task.operator} ${task.node} ${task.state}`);
        return (
          <>
            {nodes.length > 0 && (
              <Card title="Tasks by node" tools={LEGEND}>
                <div class="node-grid">
                  {nodes.map((each) => (
                    <NodeTasks
                      key={each}
                      node={each}
                      tasks={tasks.filter((task) => nodeName(task) === each)}
                      isSelected={each === node}
                      onSelect={() => setChosen(each === node ? undefined : each)}
                    />
                  ))}
                </div>
              </Card>
            )}
            <Card title={node ? `Tasks on ${node}` : "All tasks"} tools={<Filter label="Filter tasks" value={filter} onChange={setFilter} />}>
              <Table
                label="Tasks"
                columns={COLUMNS}
                rows={tasks.filter(isShown)}
                empty={tasks.length > 0 ? "No task matches the filter." : "The job has no running tasks."}
              />
            </Card>
          </>
        );
      }}
    </Loaded>
  );
}
