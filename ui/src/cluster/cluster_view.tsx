// The health of the cluster, as the node that serves the page sees it.
import { route } from "../api/client";
import type { ClusterNode, Disk, FilesHealth, Machine, Repair, Status, Suspicion } from "../api/cluster";
import type { Task } from "../api/jobs";
import { useJson } from "../api/poll";
import { Card, Meter, StateBadge } from "../components/display";
import { Loaded, Warnings } from "../components/notice";
import { type Column, numberColumn, Table } from "../components/table";
import { bytes, count, duration, moment, plural, unixSeconds, UNKNOWN } from "../format";
import { useTitle } from "../router";
import { currentNodes } from "./nodes_down";
import { Files, Streams } from "./storage";

const usedFraction = (disk?: Disk) => (disk?.bytes ? 1 - (disk.free_bytes ?? 0) / disk.bytes : undefined);

function DiskUse({ disk }: { disk?: Disk }) {
  const used = usedFraction(disk);
  if (!disk || used === undefined) return <>{UNKNOWN}</>;
  return (
    <>
      <Meter fraction={used} tone={disk.forbids ? "error" : used > 0.9 ? "warning" : "info"} />
      {disk.forbids && <span class="badge error">refuses {disk.forbids}</span>}
      {disk.bad_records > 0 && <span class="badge warning">{plural(disk.bad_records, "damaged record")}</span>}
    </>
  );
}

function NodeTable({ nodes, disks }: { nodes: ClusterNode[]; disks: Disk[] }) {
  const machines = useJson<{ machines: Machine[] }>(route`/machines`, 3000).data?.machines;
  const tasks = useJson<{ tasks: Task[] }>(route`/tasks`, 3000).data?.tasks;
  const diskOf = (node: ClusterNode) => disks.find((disk) => disk.node === node.name);
  const columns: Column<ClusterNode>[] = [
    { title: "Node", value: (node) => node.name, cell: (node) => <b>{node.name}</b> },
    { title: "State", value: (node) => node.state, cell: (node) => <StateBadge state={node.state} /> },
    { title: "Updated", value: (node) => node.updated, cell: (node) => moment(node.updated), class: "optional" },
    { title: "Address", value: (node) => node.address, class: "data optional" },
    { title: "Version", value: (node) => machines?.find(({ name }) => name === node.name)?.version || undefined, class: "optional" },
    numberColumn("Tasks", (node) => tasks?.filter((task) => task.node === node.name).length, count),
    { title: "Disk used", value: (node) => usedFraction(diskOf(node)), cell: (node) => <DiskUse disk={diskOf(node)} />, class: "number" },
    numberColumn("Free", (node) => diskOf(node)?.free_bytes, bytes, "optional"),
  ];
  return <Table label="Nodes" columns={columns} rows={nodes} empty="This node has not joined a cluster." />;
}

const SUSPICION_COLUMNS: Column<Suspicion>[] = [
  { title: "Node", value: (each) => each.node },
  { title: "Since", value: (each) => each.since, cell: (each) => moment(each.since) },
  numberColumn("Lasted", ({ since, until }) => (until ? unixSeconds(until) - unixSeconds(since) : undefined), duration),
  { title: "Outcome", value: (each) => each.outcome, cell: (each) => <StateBadge state={each.outcome} /> },
];

function Suspicions() {
  const polled = useJson<{ suspects: Suspicion[] }>(route`/suspects?all`, 2000);
  return (
    <Card title="Suspicions" note="since this node started">
      <Loaded from={polled}>
        {({ suspects }) => (
          <Table label="Suspicions" columns={SUSPICION_COLUMNS} rows={[...suspects].reverse()} pageSize={5} empty="No node has been suspected." />
        )}
      </Loaded>
    </Card>
  );
}

function Repairs({ health }: { health: FilesHealth }) {
  const { copies, groups, unwell, copy_bytes, copy_bytes_per_s, copy_seconds } = health;
  const columns: Column<Repair>[] = [
    { title: "Group", value: (repair) => repair.group },
    { title: "Replicas", value: (repair) => repair.replicas, cell: (repair) => `${repair.replicas} of ${copies}` },
    numberColumn("To copy", (repair) => repair.copy_bytes, bytes),
    {
      title: "Waits for",
      class: "text wide",
      value: ({ waits_for, in_doubt }) => waits_for + (in_doubt.length > 0 ? ` (in doubt: ${in_doubt.join(", ")})` : ""),
    },
  ];
  const progress = [
    unwell.length > 0 && `${count(unwell.length)} of ${plural(groups, "placement group")}`,
    copy_bytes_per_s > 0 && `${bytes(copy_bytes)} left at ${bytes(copy_bytes_per_s)}/s`,
    copy_seconds && `about ${duration(copy_seconds)}`,
  ];
  return (
    <Card title="Repairs" note={progress.filter(Boolean).join(" · ")}>
      <Table label="Repairs" columns={columns} rows={unwell} pageSize={5} empty="No replica needs a repair." />
    </Card>
  );
}

function summaryOf(nodes: ClusterNode[], status?: Status): string {
  const members = nodes.filter((node) => node.state !== "left");
  const alive = members.filter((node) => node.state === "alive");
  const meta = status && `meta store: ${status.meta.store}${status.meta.at.length > 0 ? ` at ${status.meta.at.join(", ")}` : ""}`;
  return [members.length > 0 && `${alive.length} of ${plural(members.length, "node")} alive`, meta].filter(Boolean).join(" · ");
}

export function ClusterView() {
  const membership = useJson<{ nodes: ClusterNode[] }>(route`/nodes`, 1000);
  const status = useJson<Status>(route`/status`, 3000);
  const nodes = currentNodes(membership.data?.nodes ?? []);
  const health = status.data?.files;
  useTitle("Cluster");
  return (
    <>
      <header class="title">
        <h1>Cluster</h1>
        <span class="muted summary">{summaryOf(nodes, status.data)}</span>
      </header>
      <Warnings warnings={status.data?.warnings} />
      <Card title="Nodes">
        <Loaded from={membership}>{() => <NodeTable nodes={nodes} disks={health?.disks ?? []} />}</Loaded>
      </Card>
      <div class="pair">
        <Suspicions />
        <Loaded from={status}>{({ files }) => files && <Repairs health={files} />}</Loaded>
      </div>
      <Streams copies={health?.copies ?? 0} />
      <Files copies={health?.copies ?? 0} />
    </>
  );
}
