"""Runs a job for `run --engine spark`, and reports through numbered files beside the program (spark/driver.cc)."""
from __future__ import annotations

import base64
import os
import re
import runpy
import sys
import threading
import time
from typing import Any, Callable, Iterable

from driver import Run, as_bytes, job_error_in, perform
from sources import SHARE_INPUT

# The kinds of error that Spark and its libraries report in their own words. The first match counts.
SPARK_ERRORS = {
    "vanished": r"KAFKA_DATA_LOSS|OffsetOutOfRangeException|KAFKA_START_OFFSET_DOES_NOT|RemoteFileChangedException",
    "rejected": r"RecordTooLargeException|InvalidRecordException",
    "json": r"MALFORMED_RECORD_IN_PARSING",
    "lacks": r"UnknownStoreException",
    "denied": r"AccessDeniedException|AccessControlException|NoAuthWithAWSException",
    "away": r"ConnectException: (Call From|\w+ on s3a:)|UnknownHostException",
    "damaged": r"CANNOT_READ_FILE_FOOTER|ParquetDecodingException|ZipException|Unexpected end of input stream|ZstdIOException",
    "input": r"FAILED_READ_FILE.FILE_NOT_EXIST"}


class Mailbox:
    """A message is its kind and its fields, with NULs between them. The reader removes each file that it has read."""

    def __init__(self, folder: str) -> None:
        self.folder, self.sent, self.lock = folder, 0, threading.Lock()

    def post(self, *fields: Any) -> None:
        with self.lock:
            while os.path.exists(f"{self.folder}/{self.sent - 256}"):
                time.sleep(0.01)
            with open(f"{self.folder}/new", "wb") as file:
                file.write(b"\0".join(field if isinstance(field, bytes) else as_bytes(str(field).replace("\0", "\\0"))
                                      for field in fields))
            os.rename(file.name, f"{self.folder}/{self.sent}")
            self.sent += 1

    def writelines(self, blocks: Iterable[bytes]) -> None:
        for block in blocks:
            self.post("data", block)

    def flush(self) -> None:
        """Nothing is buffered."""


class MonitoredRun(Run):
    def __init__(self, mailbox: Mailbox) -> None:
        super().__init__()
        self.stdout = self.mailbox = mailbox
        self.id = os.path.basename(mailbox.folder)

    def temporary(self, path: str) -> str:
        self.mailbox.post("temporary", path)
        return super().temporary(path)

    def post_progress(self) -> None:
        tracker = self.context.statusTracker()
        active = [info for info in map(tracker.getStageInfo, tracker.getActiveStageIds()) if info]
        self.mailbox.post("progress", *self.counters(), sum(info.numCompletedTasks for info in active),
                          sum(info.numTasks for info in active))

    def watch(self, ended: threading.Event) -> None:
        while not ended.wait(0.5):
            self.post_progress()
            if os.path.exists(self.mailbox.folder + "/stop"):
                for query in self.spark.streams.active:
                    query.stop()
                self.context.cancelAllJobs()


def error_fields(error: Exception, links: dict[str, str]) -> list[str]:
    """Returns the kind of error, its message, and the names and values of its details."""
    text = f"{type(error).__name__}: {error}"
    if found := job_error_in(error):
        kind, message, *details = found
        return [kind, message, *(word for pair in dict(*details).items() for word in pair)]
    if links:
        text = re.sub(r"file:/*(/\S*/\d+\.parquet)", lambda link: links.get(link[1], link[0]), text)
    causes = re.findall(r"^(?:: |Caused by: )?([\w.]+(?:Error|Exception): .+)", text, re.M) or [text]
    if links and "FileNotFoundException" in text:
        return ["input", "a Parquet file was removed, or an executor does not see the driver's directory for it",
                "next", SHARE_INPUT]
    for kind, pattern in SPARK_ERRORS.items():
        if re.search(pattern, text):
            cause = next((cause for cause in reversed(causes) if re.search(pattern, cause)), causes[-1])
            return [kind, re.sub(r"^[\w.]+: (\[[A-Z_.]+\] )?", "", cause)[:1000]]
    return ["spark", causes[-1][:1000]]


def monitor(work: Callable) -> MonitoredRun:
    mailbox, ended = Mailbox(os.path.dirname(sys.argv[0])), threading.Event()
    links: dict[str, str] = {}
    try:
        run = MonitoredRun(mailbox)
        links = run.links
        run.post_progress()
        watcher = threading.Thread(target=run.watch, args=[ended])
        watcher.start()
        try:
            perform(run, work)
        finally:
            ended.set()
            watcher.join()
        run.post_progress()
        return run
    except Exception as error:
        mailbox.post("error", *error_fields(error, links))
        raise


def submit_monitored(work: Callable) -> None:
    run = monitor(work)
    run.mailbox.post("done")
    run.spark.stop()


def submit_probe(work: Callable) -> None:
    """Sends run.answer, and then runs the program that is written in return, in the same session."""
    run = monitor(work)
    run.mailbox.post("answer", *map(base64.b64encode, run.answer))
    waiting, running = run.mailbox.folder + "/next.py", run.mailbox.folder + "/job.py"
    while not os.path.exists(waiting):
        time.sleep(0.01)
    os.replace(waiting, running)
    runpy.run_path(running, run_name="__main__")
