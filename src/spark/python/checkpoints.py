"""The checkpoint of a job that never ends (docs/internals/formats/spark.md). Spark keeps its offsets and state in `query`."""
from __future__ import annotations

import json
import os
import shutil
import sqlite3
import uuid
from typing import Any, Iterable

from driver import JobError, Run, as_bytes
from output import sync_folder, write_stdout
from storage import hadoop_path


def remember(checkpoint: Any, name: str, value: str) -> str:
    """Returns the value that the first call with this name had, in whichever start of the job."""
    if name not in checkpoint.facts:
        checkpoint.facts[name] = value
        checkpoint.commit(checkpoint.facts["batch"])
    return checkpoint.facts[name]


class Checkpoint:
    """Commits a batch's number and its output together, so that a batch which Spark repeats has no effect."""

    def __init__(self, run: Run, folder: str, job: str, output: str = "", header: bytes = b"") -> None:
        self.run, self.folder, self.url = run, os.path.abspath(folder), "file:" + os.path.abspath(folder)
        self.output = os.path.realpath(as_bytes(output)) if output else b""
        job = f"{job} in {os.getcwd()!a}"
        self.open_database()
        self.replay: dict | None = None
        self.is_old = bool(self.db.execute("SELECT * FROM sqlite_master WHERE name = 'totals'").fetchone())
        row = self.db.execute("SELECT facts FROM progress").fetchone()
        self.facts: dict = self.is_old and self.convert(job) or (json.loads(row[0]) if row else {})
        if not self.facts:
            if os.path.exists(self.output):
                raise JobError("output exists", output + " already exists and was not written by this checkpoint")
            self.facts = {"job": job, "position": 0}
            self.commit(-1, [header])
            sync_folder(as_bytes(self.folder))
        if self.facts["job"] != job:
            raise JobError("job changed", folder + " is the checkpoint of another job, or of another working directory")
        batch = self.facts["batch"]
        if batch >= 0 and self.replay is None and not os.path.exists(f"{self.folder}/query/offsets/{batch}"):
            raise JobError("data loss", folder + " has lost the offsets of its last batch")
        self.deliver()

    def open_database(self) -> None:
        os.makedirs(self.folder, 0o700, exist_ok=True)
        self.db = sqlite3.connect(self.folder + "/store.db", check_same_thread=False)
        try:
            self.db.executescript("""
                PRAGMA auto_vacuum = FULL; PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = EXTRA; BEGIN EXCLUSIVE;
                CREATE TABLE IF NOT EXISTS progress (facts); CREATE TABLE IF NOT EXISTS pending (data); COMMIT""")
        except sqlite3.OperationalError as error:
            if "locked" in str(error):
                raise JobError("busy", f"another process is using the checkpoint {self.folder}") from None
            raise

    def convert(self, job: str) -> dict | None:
        """Takes over from a release that kept totals itself. Batch 0 reads the logs again, and counts as committed.

        The old tables stay valid until a batch with new lines commits, and each start until then begins anew.
        """
        row = self.db.execute("SELECT * FROM last").fetchone()
        if not row or row[0] == "converted":
            return None
        if row[0] != job:
            return {"job": row[0]}
        _, batch, position, data = row
        if batch >= 0:
            if not os.path.exists(f"{self.folder}/offsets/offsets/{batch}"):
                raise JobError("data loss", self.folder + " has lost the offsets of its last batch")
            with open(f"{self.folder}/offsets/offsets/{batch}") as file:
                self.replay = json.loads(file.readlines()[-1])
        shutil.rmtree(self.folder + "/query", ignore_errors=True)
        self.facts = {"job": job, "position": position, "batch": min(batch, 0)}
        self.db.execute("DELETE FROM pending")
        self.commit(min(batch, 0), [data])
        return self.facts

    def commit(self, batch: int, blocks: Iterable[bytes] = ()) -> None:
        with self.db:
            self.db.executemany("INSERT INTO pending VALUES (?)", ([block] for block in blocks))
            if self.is_old and batch > self.facts.get("batch", -1):
                self.db.execute("UPDATE last SET identity = 'converted', data = x''")
                self.db.execute("DROP TABLE totals")
                self.is_old = False
            self.save(batch=batch)
        self.deliver()

    def save(self, **facts: int) -> None:
        self.db.execute("REPLACE INTO progress (rowid, facts) VALUES (1, ?)", [json.dumps(self.facts | facts)])
        self.facts |= facts

    def deliver(self) -> None:
        """Writes committed output. After a crash, a file gets the same bytes at the same place again."""
        start, size = self.facts["position"], self.db.execute("SELECT sum(length(data)) FROM pending").fetchone()[0] or 0
        blocks = (row[0] for row in self.db.execute("SELECT data FROM pending ORDER BY rowid"))
        if self.output:
            with open(os.open(self.output, os.O_WRONLY | os.O_CREAT, 0o666), "wb") as file:
                if not start <= file.seek(0, os.SEEK_END) <= start + size:
                    raise JobError("data loss", f"the output {os.fsdecode(self.output)} was modified by another process")
                file.seek(start)
                file.writelines(blocks)
                file.flush()
                os.fsync(file)
            sync_folder(self.output)
        else:
            write_stdout(self.run, filter(None, blocks))
        if size:
            with self.db:
                self.db.execute("DELETE FROM pending")
                self.save(position=start + size)


class RemoteCheckpoint:
    """A checkpoint in HDFS or S3. Each commit renames a new file into `progress`, where the highest number counts.

    A driver commits when it starts, which makes the next commit of any earlier driver fail.
    """

    def __init__(self, run: Run, url: str, job: str, header: bytes = b"") -> None:
        self.run, self.url, self.replay = run, url, None
        self.system, files = hadoop_path(run, url + "/progress/[0-9]*")
        self.version = max((int(file.getPath().getName()) for file in self.system.globStatus(files) or []), default=0)
        self.facts: dict = {"batch": -1}
        if self.version:
            stream = self.system.open(self.path(f"progress/{self.version}"))
            self.facts = json.loads(bytes(stream.readAllBytes()))
            stream.close()
        else:
            write_stdout(run, filter(None, [header]))
        if self.facts.setdefault("job", job) != job:
            raise JobError("job changed", url + " is the checkpoint of another job")
        if self.facts["batch"] >= 0 and not self.system.exists(self.path(f"query/offsets/{self.facts['batch']}")):
            raise JobError("data loss", url + " has lost the offsets of its last batch")
        self.commit(self.facts["batch"])

    def path(self, name: str) -> Any:
        return hadoop_path(self.run, f"{self.url}/{name}")[1]

    def commit(self, batch: int, blocks: Iterable[bytes] = ()) -> None:
        write_stdout(self.run, blocks)
        self.facts["batch"] = batch
        draft = "progress/new-" + uuid.uuid4().hex
        stream = self.system.create(self.path(draft), True)
        stream.write(json.dumps(self.facts).encode())
        stream.close()
        if self.version and not self.system.exists(self.path(f"progress/{self.version}")):
            raise JobError("busy", f"another process has taken over the checkpoint {self.url}")
        rename_url(self.run, f"{self.url}/{draft}", f"{self.url}/progress/{self.version + 1}")
        self.system.delete(self.path(f"progress/{self.version}"), False)
        self.version += 1


def rename_url(run: Run, source: str, target: str) -> None:
    system, path = hadoop_path(run, target)
    if not target.startswith("s3a:"):
        system.mkdirs(path.getParent())
    if not system.rename(hadoop_path(run, source)[1], path):
        raise JobError("output denied", f"could not rename {source} to {target}")
