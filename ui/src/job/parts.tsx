// The status of each view, source and sink of a job.
import type { Part } from "../api/jobs";
import { Card, StateBadge } from "../components/display";
import { type Column, numberColumn, Table } from "../components/table";
import { duration } from "../format";

const HEALTHY = ["current", "reading", "quiet"];

const COLUMNS: Column<Part>[] = [
  { title: "Kind", value: (part) => part.kind },
  { title: "Name", value: (part) => part.name },
  {
    title: "Status",
    value: (part) => part.status,
    cell: (part) => <StateBadge state={part.status} tone={part.status === "stopped" ? "error" : undefined} />,
  },
  numberColumn("Lag", (part) => part.lag_seconds, duration),
  { title: "Cause", value: (part) => part.cause ?? "", class: "wide" },
];

/** Those that need attention come first. */
export function Parts({ parts }: { parts: Part[] }) {
  const rows = [...parts].sort((a, b) => Number(HEALTHY.includes(a.status)) - Number(HEALTHY.includes(b.status)));
  return (
    <Card title="Status">
      <Table label="Views, sources and sinks" columns={COLUMNS} rows={rows} empty="The job has no views." pageSize={8} />
    </Card>
  );
}
