"""Runs a job for `run --engine spark`, and reports through numbered files beside the program (spark/submit.cc)."""
from __future__ import annotations

import json
import os
import re
import sys
import threading
import time
from typing import Any, Callable, Iterable

from driver import JobError, Run, as_bytes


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


def error_fields(error: Exception) -> list[str]:
    """Spark hands on an executor's exception only as the text of its traceback."""
    text = f"{type(error).__name__}: {error}"
    found = re.search(JobError.__name__ + r': (\[".*)', text)
    if not found:
        causes = re.findall(r"^(?:: |Caused by: )?([\w.]+(?:Error|Exception): .+)", text, re.M)
        return ["spark", (causes[-1] if causes else text)[:1000]]
    kind, message, *details = json.JSONDecoder().raw_decode(found[1])[0]
    return [kind, message, *(word for pair in dict(*details).items() for word in pair)]


def post_progress(run: Run, mailbox: Mailbox) -> None:
    tracker = run.context.statusTracker()
    active = [info for info in map(tracker.getStageInfo, tracker.getActiveStageIds()) if info]
    mailbox.post("progress", run.bytes_in, run.lines_in, run.lines_out, run.missing,
                 sum(info.numCompletedTasks for info in active), sum(info.numTasks for info in active))


def submit_monitored(work: Callable) -> None:
    mailbox, ended = Mailbox(os.path.dirname(sys.argv[0])), threading.Event()

    def watch() -> None:
        while not ended.wait(0.5):
            post_progress(run, mailbox)
            if os.path.exists(mailbox.folder + "/stop"):
                for query in run.spark.streams.active:
                    query.stop()
                run.context.cancelAllJobs()

    try:
        run = Run()
        run.stdout, run.id = mailbox, os.path.basename(mailbox.folder)
        post_progress(run, mailbox)
        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            work(run)
        finally:
            ended.set()
            watcher.join()
        post_progress(run, mailbox)
        mailbox.post("done")
        run.spark.stop()
    except Exception as error:
        mailbox.post("error", *error_fields(error))
        raise
