"""Output that the executors write: a shared directory, or one in S3 or HDFS."""
from __future__ import annotations

import fcntl
import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any, Callable

from driver import JobError, Run, as_bytes, as_text, observed
from output import copy_permissions, sync_folder
from pyspark.sql import DataFrame, Observation, Window  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from storage import hadoop_path, list_files

SHARE_FOLDER = "use a directory that all machines mount at the same path, or s3:// or hdfs://"


def write_folder(run: Run, frame: DataFrame, root: str, parts: Any) -> None:
    """The parts are written into a hidden directory, and get their names only when all of them are complete.

    While that happens, the file _INCOMPLETE exists. Parts of an earlier job are replaced. S3 cannot do that safely,
    so there they stop the job.
    """
    if not root.startswith("s3a:"):
        check_not_read(run, root)
    elif "_partition" not in frame.columns:
        check_no_parts(run, root, {""}, parts)
    if root.startswith("file:"):
        return write_local_folder(run, frame, root[5:], parts)
    system, staging = hadoop_path(run, f"{root}/.parts-{run.id}")
    try:
        files = parts(frame, staging.toString())
        if root.startswith("s3a:"):
            check_no_parts(run, root, {os.path.dirname(name) for _, name in files}, parts)
        job = run.id[-16:].strip("-")  # In S3 a later job does not repair this one, so it must not remove the mark.
        mark = hadoop_path(run, root + "/_INCOMPLETE" + (f"-{job}" if root.startswith("s3a:") else ""))[1]
        system.create(mark, True).close()
        if root.startswith("s3a:"):
            move_parts(run, root, [(url, re.sub(r"part-(?=[^/]*$)", f"part-{job}-", name)) for url, name in files])
        else:
            move_parts(run, root, files)
            for name in surplus_parts(frame, files, parts, lambda folder: list_files(run, f"{root}/{folder}", False)):
                system.delete(hadoop_path(run, f"{root}/{name}")[1], False)
        system.delete(mark, False)
    finally:
        system.delete(staging, True)


def check_not_read(run: Run, root: str) -> None:
    def place(url: str) -> str:
        return url[5:] if url.startswith("file:") else re.sub(r"^\w+:(//[^/]*)?", "", url)

    def server(url: str) -> Any:
        return None if url.startswith("file:") else hadoop_path(run, url)[0].getCanonicalServiceName()

    for url in run.inputs:
        if url[:4] == root[:4] and place(url).startswith(place(root) + "/") and server(url) == server(root):
            raise JobError("output is input", f"the input {url.removeprefix('file:')} is in the directory of the output",
                           {"next": "write to another directory"})


def check_no_parts(run: Run, root: str, folders: set[str], parts: Any) -> None:
    """Readers would see the rows of both jobs. Only the partitions that get rows are examined."""
    def check(folder: str) -> None:
        url = f"{root}/{folder}".rstrip("/") + "/"
        system, path = hadoop_path(run, url)
        names = map(os.path.basename, list_files(run, url, False) if system.exists(path) else ())
        if any(re.fullmatch(rf"part-.*\.{parts.extension}(\.gz|\.zst)?", name) for name in names):
            raise JobError("output exists", f"s3{url[3:]} has the parts of an earlier job, which would stay beside the new ones",
                           {"next": "remove those parts, or write to another prefix"})

    with ThreadPoolExecutor(16) as threads:
        list(threads.map(check, sorted(folders)))


def move_parts(run: Run, root: str, files: list[tuple[str, str]]) -> None:
    def move(url: str, name: str) -> None:
        system, target = hadoop_path(run, f"{root}/{name}")
        if not root.startswith("s3a:"):
            system.mkdirs(target.getParent())
            system.delete(target, False)
        if not system.rename(hadoop_path(run, url)[1], target):
            raise JobError("output denied", f"could not rename {url} to {root}/{name}, so the output is incomplete")

    with ThreadPoolExecutor(16) as threads:
        list(threads.map(lambda file: move(*file), files))


def surplus_parts(frame: DataFrame, files: list[tuple[str, str]], parts: Any, listing: Callable) -> list[str]:
    """Returns the older parts of this format. The partitions for which the job has no rows keep theirs."""
    names, pattern = {name for _, name in files}, rf"part-\d+\.{parts.extension}(\.gz|\.zst)?"
    folders = {os.path.dirname(name) for name in names} if "_partition" in frame.columns else {""}
    found = [os.path.join(folder, os.path.basename(path)) for folder in folders for path in listing(folder)]
    return [name for name in found if name not in names and re.fullmatch(pattern, os.path.basename(name))]


def write_local_folder(run: Run, frame: DataFrame, root: str, parts: Any) -> None:
    staging = run.temporary(f"{root}/.parts-{run.id}")
    is_new = not os.path.isdir(root)
    try:
        require_shared(run, staging, "the output")
        files = parts(frame, f"file:{staging}/parts")
    except BaseException:
        shutil.rmtree(staging, ignore_errors=True)
        if is_new:
            with suppress(OSError):
                os.rmdir(root)
        raise
    with open(root + "/_INCOMPLETE", "w") as mark:
        with suppress(OSError):  # Not every file system has locks.
            fcntl.flock(mark, fcntl.LOCK_EX)
        for url, name in files:
            publish_file(url[5:], f"{root}/{name}")
        for name in surplus_parts(frame, files, parts, lambda folder: os.listdir(f"{root}/{folder}")):
            os.remove(f"{root}/{name}")
        for folder in {os.path.dirname(name) for _, name in files}:
            sync_folder(as_bytes(f"{root}/{folder}/"))
        with suppress(FileNotFoundError):
            os.remove(mark.name)


def publish_file(source: str, target: str) -> None:
    os.makedirs(as_bytes(os.path.dirname(target)), exist_ok=True)
    copy_permissions(as_bytes(target), as_bytes(source))
    with open(as_bytes(source), "rb") as file:
        os.fsync(file)
    os.replace(as_bytes(source), as_bytes(target))


def require_shared(run: Run, folder: str, what: str, kind: str = "output") -> None:
    """Creates a directory, and stops the job unless the executors that run now see it."""
    os.makedirs(folder, exist_ok=True)
    if run.is_local:
        return
    mark, tasks = f"{folder}/.shared-{run.id}", 2 * run.context.defaultParallelism
    os.makedirs(mark, exist_ok=True)
    try:
        hosts = run.context.parallelize(range(tasks), tasks).filter(lambda _: not os.path.isdir(mark))
        strangers = hosts.map(lambda _: os.uname().nodename).collect()
    finally:
        os.rmdir(mark)
    if strangers:
        raise JobError(kind, f"the executor on {strangers[0]} does not see the driver's directory for {what}",
                       {"where": re.sub(r"/\.(parts|links)-[^/]*$", "", folder), "next": SHARE_FOLDER})


def write_parts(run: Run, frame: DataFrame, url: str, name: str, header: bytes = b"",
                **options: Any) -> list[tuple[str, str]]:
    """Returns the URL and the final name of each file. A partition gets one file, and other output one for each task."""
    is_partitioned = "_partition" in frame.columns
    frame = frame.withColumn("_place", F.monotonically_increasing_id())
    is_first, folder, partition = F.col("_place") % (1 << 33) == 0, F.lit(0), F.lit("")
    if is_partitioned:  # Spark would escape the names of partitions in its own way, so it gets only their hashes.
        folder, partition = F.col("_folder"), F.col("_partition")
        frame = frame.withColumn("_folder", F.xxhash64(partition))
        is_first = F.row_number().over(Window.partitionBy(folder).orderBy("_place")) == 1
    frame, written = frame.withColumn("_task", F.when(is_first, F.spark_partition_id())), Observation()
    is_first = F.col("_task").isNotNull()
    if header:
        frame = frame.withColumn("line", F.concat(F.when(is_first, as_text(header)).otherwise(""), "line"))
    file = F.when(is_first, F.struct(folder, "_task", partition.cast("binary")))
    frame = frame.observe(written, F.collect_list(file).alias("files"), F.count(F.lit(1)).alias("rows"))
    writer = frame.drop("_task", "_place", "_partition").write
    (writer.partitionBy("_folder") if is_partitioned else writer).save(url, **options)
    run.check_inputs()
    written._jo.getRow()  # It waits for the metrics.
    found, files, metrics = written_files(run, url), [], observed(written)
    for number, (key, task, path) in enumerate(sorted(metrics.get("files") or []), 1):
        if (key, task) not in found:
            raise JobError("output", "an executor has written its part of the output to a directory that the driver does not see",
                           {"where": url.removeprefix("file:"), "next": SHARE_FOLDER})
        files.append((found[key, task], as_text(bytes(path)).lstrip("/") + name % (1 if is_partitioned else number)))
    run.lines_out += metrics.get("rows", 0)
    return files


def written_files(run: Run, url: str) -> dict[tuple[int, int], str]:
    """Lists the files by the hash of their partition and the number of their task."""
    system, path = hadoop_path(run, url)
    base = system.makeQualified(path).toString()
    files: dict[tuple[int, int], str] = {}
    for name in list_files(run, url):
        match = re.fullmatch(r"/(?:_folder=(-?\d+)/)?part-(\d+)[^/]*", name[len(base):])
        if match:
            if files.setdefault((int(match[1] or 0), int(match[2])), name) != name:
                raise JobError("spark", f"two attempts of one task have both left a file in {url}")
    return files


class TextParts:
    def __init__(self, run: Run, extension: str, header: bytes = b"", compression: str = "none") -> None:
        self.run, self.extension, self.header, self.compression = run, extension, header, compression
        if compression == "zstd" and not run.context._jvm.org.apache.hadoop.io.compress.ZStandardCodec.isNativeCodeLoaded():
            raise JobError("unsupported", "compress=zstd needs Hadoop's native library, which this Spark lacks",
                           {"next": "use compress=gzip"})

    def __call__(self, frame: DataFrame, url: str) -> list[tuple[str, str]]:
        if self.extension == "csv":
            frame = frame.withColumn("line", F.replace("line", F.lit("\v"), F.lit("\n")))
        name = f"part-%05d.{self.extension}" + {"gzip": ".gz", "zstd": ".zst"}.get(self.compression, "")
        codec = "org.apache.hadoop.io.compress.ZStandardCodec" if self.compression == "zstd" else self.compression
        return write_parts(self.run, frame, url, name, self.header, format="text", compression=codec, lineSep="\n")
