// The streams and files of the cluster.
import { useState } from "preact/hooks";

import { ApiError, getLines, route } from "../api/client";
import type { FileListingLine, StoredFile, Stream } from "../api/cluster";
import { useJson, usePoll } from "../api/poll";
import { Card, Filter } from "../components/display";
import { Loaded, Warnings } from "../components/notice";
import { type Column, compare, numberColumn, Table } from "../components/table";
import { bytes, count, moment, UNKNOWN } from "../format";

const LISTED_FILES = 5000;
// The files in which jobs and streams keep their data would bury the users' own.
const INTERNAL_PREFIX = ".";

interface FileListing {
  files: StoredFile[];
  problems: string[];
  hidden: number;
  isComplete: boolean;
}

export async function listFiles(prefix: string, signal: AbortSignal): Promise<FileListing> {
  const lines = await getLines<FileListingLine>(route`/files?prefix=${prefix}&limit=${LISTED_FILES}`, signal);
  const end = lines.find((line) => "end" in line);
  if (end?.error) throw new ApiError(500, end.error);
  const all = lines.filter((line) => "size" in line);
  const files = prefix === "" ? all.filter(({ name }) => !name.startsWith(INTERNAL_PREFIX)) : all;
  return {
    files,
    hidden: all.length - files.length,
    problems: lines.flatMap((line) => ("problem" in line ? [line.problem] : [])),
    isComplete: end?.files === all.length,
  };
}

function Replicas({ nodes, wanted }: { nodes?: string[]; wanted: number }) {
  if (!nodes) return <>{UNKNOWN}</>;
  return (
    <span class="replicas">
      {[...nodes].sort(compare).map((node) => (
        <span key={node} class="badge">
          {node}
        </span>
      ))}
      {nodes.length < wanted && (
        <span class="badge warning">
          {nodes.length} of {wanted}
        </span>
      )}
    </span>
  );
}

/** `copies` is the number of replicas that each file should have. */
export function Files({ copies }: { copies: number }) {
  const [prefix, setPrefix] = useState("");
  const listing = usePoll<FileListing>(prefix, 10_000, (signal) => listFiles(prefix, signal));
  const columns: Column<StoredFile>[] = [
    { title: "Name", value: (file) => file.name, class: "data text" },
    { title: "Replicas", value: (file) => file.nodes?.length, cell: (file) => <Replicas nodes={file.nodes} wanted={copies} /> },
    numberColumn("Appends", (file) => file.appends, count, "optional"),
    numberColumn("Size", (file) => file.size, bytes),
  ];
  const notes = [
    "kept until removed",
    listing.data?.isComplete === false && `only the first ${count(LISTED_FILES)} are listed`,
    listing.data?.hidden && "type a dot for the internal files",
  ];
  return (
    <Card title="Files" note={notes.filter(Boolean).join(" · ")} tools={<Filter label="Prefix of the name" value={prefix} onChange={setPrefix} />}>
      <Loaded from={listing}>
        {({ files, problems }) => (
          <>
            <Warnings warnings={problems.slice(0, 3)} />
            <Table
              label="Files"
              columns={columns}
              rows={files}
              pageSize={10}
              empty={prefix ? "No name starts with this prefix." : "No file has been stored yet."}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}

export function Streams({ copies }: { copies: number }) {
  const listing = useJson<{ streams: Stream[]; problems: string[] }>(route`/streams`, 5000);
  const columns: Column<Stream>[] = [
    {
      title: "Name",
      value: (stream) => stream.name,
      class: "data text",
      cell: ({ name, error }) => (
        <>
          {name} {error && <span class="error">{error.detail}</span>}
        </>
      ),
    },
    { title: "Replicas", value: (stream) => stream.replicas?.length, cell: (stream) => <Replicas nodes={stream.replicas} wanted={copies} /> },
    { title: "Retention", value: (stream) => stream.keep },
    { title: "Oldest", value: (stream) => stream.oldest, cell: (stream) => moment(stream.oldest), class: "number optional" },
    { title: "Newest", value: (stream) => stream.newest, cell: (stream) => moment(stream.newest), class: "number optional" },
    numberColumn("Lines", (stream) => stream.lines, count, "optional"),
    numberColumn("Size", (stream) => stream.bytes, bytes),
  ];
  return (
    <Card title="Streams">
      <Loaded from={listing}>
        {({ streams, problems }) => (
          <>
            <Warnings warnings={problems.slice(0, 3)} />
            <Table label="Streams" columns={columns} rows={streams} pageSize={10} empty="The cluster has no streams." />
          </>
        )}
      </Loaded>
    </Card>
  );
}
