"""Files that Spark reads through Hadoop: in S3, in HDFS, or on a disk."""
from __future__ import annotations

import fnmatch
import os
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable
from urllib.parse import urlsplit

from cells import decoded
from driver import JobError, Run, as_bytes, require_class, shown
from py4j.protocol import Py4JJavaError  # type: ignore
from pyspark.sql import DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from members import json_records, quoted_fractions
from records import BOM, GZIP, NOT_TEXT, UTF16, ZSTD


def use_bucket(run: Run, bucket: str, keys: str = "AWS", endpoint: str = "", region: str = "", addressing: str = "",
               overrides: bool = False) -> None:
    """The variables with the keys start with `keys`. Unless `overrides`, Spark's own configuration comes first."""
    def choose(settings: dict) -> None:
        name, value = next(iter(settings.items()))
        if value and (overrides or not any(conf.get(f"fs.s3a.{place}{name}") for place in ("", f"bucket.{bucket}."))):
            for name, value in settings.items():
                conf.set(f"fs.s3a.bucket.{bucket}.{name}", value)

    version = run.context._jvm.org.apache.hadoop.util.VersionInfo.getVersion()
    require_class(run, "org.apache.hadoop.fs.s3a.S3AFileSystem", "org.apache.hadoop:hadoop-aws:" + version)
    conf, env = run.context._jsc.hadoopConfiguration(), os.environ.get
    token = env(keys + "_SESSION_TOKEN", "")
    choose({"access.key": env(keys + "_ACCESS_KEY_ID"), "secret.key": env(keys + "_SECRET_ACCESS_KEY", ""),
            "session.token": token, "aws.credentials.provider":
            f"org.apache.hadoop.fs.s3a.{'Temporary' if token else 'Simple'}AWSCredentialsProvider"})
    endpoint = endpoint or env("AWS_ENDPOINT_URL_S3") or env("AWS_ENDPOINT_URL") or ""
    choose({"endpoint": endpoint})
    choose({"endpoint.region": region or env("AWS_REGION") or env("AWS_DEFAULT_REGION")})
    if addressing or endpoint and conf.getPropertySources("fs.s3a.path.style.access")[0].endswith("default.xml"):
        conf.set(f"fs.s3a.bucket.{bucket}.path.style.access", str(addressing != "virtual").lower())
    server = urlsplit(conf.get(f"fs.s3a.bucket.{bucket}.endpoint") or conf.get("fs.s3a.endpoint") or "")
    if server.hostname and not (conf.get("fs.s3a.proxy.host") or conf.get(f"fs.s3a.bucket.{bucket}.proxy.host")):
        try:  # Hadoop would try for minutes, and say nothing.
            socket.create_connection((server.hostname, server.port or (80 if server.scheme == "http" else 443)), 10).close()
        except OSError as error:
            raise JobError("away", f"could not connect to the S3 server {server.hostname}: {error}",
                           {"next": "check AWS_ENDPOINT_URL, or the endpoint of the connection"}) from None


def hadoop_path(run: Run, url: str) -> tuple[Any, Any]:
    """Returns the file system of a URL, and its path."""
    path = run.context._jvm.org.apache.hadoop.fs.Path(url)
    return path.getFileSystem(run.context._jsc.hadoopConfiguration()), path


def file_url(name: str) -> str:
    return "file:" + os.path.realpath(name)


def find_objects(run: Run, url: str, is_pattern: bool = False) -> list[str]:
    """Returns one file, those below a final slash, or the matches of a pattern, in byte order. Empty ones are left out."""
    def matches(parts: list[str], names: list[str]) -> bool:
        if not parts or not names:
            return not parts and not names
        is_hidden = names[0][0] in "._" and parts[0][0] in "*?["
        if parts[0] == "**":
            return matches(parts[1:], names) or not is_hidden and matches(parts, names[1:])
        return not is_hidden and fnmatch.fnmatchcase(names[0], parts[0]) and matches(parts[1:], names[1:])

    def check_versions() -> None:
        now = list_files(run, root, len(parts) > 1)
        for name in files:
            if now.get(name) != files[name]:
                raise JobError("vanished", f"{name} was replaced or deleted while the job ran")

    root = re.split(r"[*?[]", url)[0].rpartition("/")[0] + "/" if is_pattern else url
    parts = re.sub(r"(^|(?<=/))(\*\*)?$", "**/*", url[len(root):], count=1).split("/")
    system, path = hadoop_path(run, root)
    if not system.exists(path):
        raise JobError("no input", f"{root} does not exist")
    if not root.endswith("/") and system.getFileStatus(path).isDirectory():
        raise JobError("no input", f"{root} is a directory", {"next": "end the URL with a slash to read all that is in it"})
    base, files = system.makeQualified(path).toString().rstrip("/") + "/", list_files(run, root, len(parts) > 1)
    files = {name: files[name] for name in files if not root.endswith("/") or matches(parts, name[len(base):].split("/"))}
    if url.startswith("s3a:"):
        run.checks.append(check_versions)
    if not files:
        raise JobError("no input", "no file matches " + url)
    for name in files:
        if re.search(r"/[._][^/]*$|\._COPYING_$|:[^/]*$", name):
            raise JobError("unsupported", f"Spark cannot read {name}: its name starts with . or _, or has a colon",
                           {"next": "rename it, or use the embedded engine"})
    return sorted((name for name, (size, _) in files.items() if size), key=as_bytes)


def list_files(run: Run, url: str, recursive: bool = True) -> dict[str, tuple[int, str]]:
    """Returns the size of each file, and its ETag if it has one."""
    system, path = hadoop_path(run, url)
    listing, files = system.listFiles(path, recursive), {}
    while listing.hasNext():
        status = listing.next()
        files[status.getPath().toString()] = status.getLen(), status.getEtag() if url.startswith("s3a:") else ""
    return files


def object_start(run: Run, url: str, size: int) -> bytes:
    """Returns the first bytes of the text. Spark tells compression by the name, and would misread other files."""
    system, path = hadoop_path(run, url)
    jvm, stream = run.context._jvm, system.open(path)
    try:
        if url.endswith(".gz"):
            stream = jvm.java.util.zip.GZIPInputStream(stream)
        elif url.endswith((".zst", ".zstd")):
            stream = jvm.com.github.luben.zstd.ZstdInputStreamNoFinalizer(stream)
        first = bytes(jvm.org.apache.commons.io.IOUtils.toByteArray(
            jvm.org.apache.commons.io.input.BoundedInputStream(stream, size)))
    finally:
        stream.close()
    if re.match(GZIP + b"|" + ZSTD, first):
        raise JobError("unsupported", f"{url} is compressed, but Spark needs a name that ends in .gz or .zst",
                       {"next": "rename it, or use the embedded engine"})
    if re.match(UTF16, first) or NOT_TEXT.match(first):
        raise JobError("not text", f"{url} cannot be read as text",
                       {"next": "use parquet: as the source" if first.startswith(b"PAR1") else "convert it to UTF-8"})
    return first


def sample_objects(run: Run, urls: list[str]) -> list[bytes]:
    """Returns the name and the beginning of some of the files, by which a table is recognized."""
    size, fields = 256 << 10, []
    for url in urls[::len(urls) // 16 + 1]:
        text = object_start(run, url, size)
        fields += [as_bytes(url), text if len(text) == size else text + b"\n"]
    return fields


def read_objects(run: Run, urls: list[str], headers: Any = (), ordered: bool = True) -> DataFrame:
    """Returns the column `line`. Each file of a table must have one of the headers."""
    def check(url: str) -> None:
        lines = object_start(run, url, 1 << 16 if headers else 512).removeprefix(BOM).splitlines()
        if headers and any(lines) and set(headers).isdisjoint(lines):
            raise JobError("table", f"{url} has a different header from the other files", {"before": shown(headers[0])})

    with ThreadPoolExecutor(16) as threads:
        list(threads.map(check, urls))
    return scan_files(run, run.spark.read.format("text").schema("line string").option("lineSep", "\n"), urls, ordered)


def json_reader(run: Run, members: str) -> Any:
    return run.spark.read.format("json").schema(members).options(mode="FAILFAST", allowSingleQuotes=False)


def parse_json_lines(run: Run, lines: DataFrame, members: str, exact: bool = False) -> DataFrame:
    """Spark's JSON reader is faster than from_json(), also on lines that have been read and checked."""
    line = quoted_fractions(F.col("line")) if exact else F.col("line")  # It would respell 1.50.
    texts = getattr(json_records(decoded(lines)).select(line)._jdf, "as")(run.context._jvm.Encoders.STRING())
    return DataFrame(json_reader(run, members)._jreader.json(texts), run.spark)


def literal_paths(urls: list[str]) -> list[str]:
    return [re.sub(r"[][{}*?\\]", r"\\\g<0>", url) for url in urls]


def scan_files(run: Run, reader: Any, urls: list[str], ordered: bool) -> DataFrame:
    """Spark reads the largest files first. If the order matters, each file gets its own scan, or many are sorted."""
    def union(paths: list[str]) -> DataFrame:
        half = len(paths) // 2
        return union(paths[:half]).union(union(paths[half:])) if half else reader.load(paths)

    run.inputs.update(urls)
    if "scans" not in run.readers:
        run.readers["scans"] = scan_counter(run)
    reader, paths = reader.option("recursiveFileLookup", True), literal_paths(urls)
    if not ordered or len(urls) <= 64:
        return union(paths) if ordered else reader.load(paths)
    names = [run.context._jvm.org.apache.hadoop.fs.Path(url).toUri().toString() for url in urls]
    numbers = F.broadcast(run.spark.createDataFrame(list(enumerate(names)), "_number int, _name string"))
    place = F.struct("_metadata.file_block_start", F.monotonically_increasing_id())
    frame = reader.load(paths).select("*", F.col("_metadata.file_path").alias("_name"), place.alias("_place"))
    return frame.join(numbers, "_name", "left").orderBy("_number", "_place").drop("_name", "_number", "_place")


def scan_counter(run: Run) -> Callable:
    """Takes the bytes and the records from the metrics of the stages. A scan that is repeated counts once."""
    def add(stage: int) -> None:
        metrics = store.lastStageAttempt(stage)
        if metrics.inputRecords():
            graph = run.context._jvm.org.apache.spark.ui.scope.RDDOperationGraph.makeDotFile(
                store.operationGraphForStage(stage))
            key = tuple(sorted(re.findall(r"FileScanRDD \[(\d+)", graph)))
            if key:
                scans[key] = max(scans.get(key, (0, 0)), (metrics.inputBytes(), metrics.inputRecords()))

    def count() -> tuple[int, int]:
        jobs = [job for job in map(tracker.getJobInfo, tracker.getJobIdsForGroup(group)) if job]
        for stage in {stage for job in jobs for stage in job.stageIds if tracker.getStageInfo(stage)}:
            try:
                add(stage)
            except Py4JJavaError as error:  # Spark updates its store on another thread, and may remove a stage at any time.
                if "NoSuchElementException" not in str(error):
                    raise
        return sum(size for size, _ in scans.values()), sum(records for _, records in scans.values())

    group = run.context.getLocalProperty("spark.jobGroup.id") or run.id
    run.context.setLocalProperty("spark.jobGroup.id", group)
    tracker, store = run.context.statusTracker(), run.context._jsc.sc().statusStore()
    scans: dict[tuple, tuple[int, int]] = {}
    return count
