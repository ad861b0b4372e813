"""Sends the files of programs to the executors (spark/stages/programs.h)."""
from __future__ import annotations

import hashlib
import os
import shutil
import tarfile
import tempfile
import uuid
from contextlib import suppress
from typing import Iterable

from driver import JobError, Run
from pyspark import SparkFiles  # type: ignore


class ProgramFolder:
    """The directory in which programs run: the driver's own where that is shared, and elsewhere a copy of `paths`.

    `renamed` maps further paths of the copy to files of the driver. `interpreters` are not copied, and `verified` are
    files that the executors must have themselves. `problem` is the reason why there can be no copy.
    """

    def __init__(self, run: Run, paths: list[str], renamed: dict | None = None, interpreters: Iterable[str] = (),
                 verified: Iterable[str] = (), problem: str = "", always_copy: bool = False) -> None:
        self.home, self.name, self.problem = os.getcwd(), "programs-" + uuid.uuid4().hex, problem
        self.stays_here = run.is_local and not always_copy
        if self.stays_here:
            return
        self.files = {path: os.path.realpath(path) for path in paths} | (renamed or {})
        self.interpreters = {path: os.path.abspath(path) for path in interpreters}
        self.digests = {path: (self.stamp(path), self.digest(path)) for path in verified}
        self.always_copy = always_copy
        self.marker, self.stamps = "", {path: self.stamp(path) for path in self.files.values()}
        if not always_copy:
            self.mark_home(run)
        self.top = "files" + "/job" * max((path.count("../") for path in self.files), default=0)
        if not problem:
            self.send(run)

    def mark_home(self, run: Run) -> None:
        """A new directory tells a shared home from a clone of it. If none can be made, all files must look the same."""
        marker = f"{self.home}/.shared-{run.id}"
        try:
            os.makedirs(marker, exist_ok=True)
        except OSError:
            self.stamps[self.home] = self.stamp(self.home)
        else:
            self.marker = run.temporary(marker)
            self.stamps = {path: stamp for path, stamp in self.stamps.items() if not path.startswith(self.home + "/")}

    def is_shared(self) -> bool:
        """Each executor decides for itself, also one that starts later."""
        has_marker = not self.always_copy and os.path.isdir(self.marker or self.home)
        return has_marker and all(self.stamp(path) == stamp for path, stamp in self.stamps.items())

    def send(self, run: Run) -> None:
        """Each executor fetches the archive, also one that starts later."""
        name = os.path.join(tempfile.mkdtemp(dir=SparkFiles.getRootDirectory()), self.name + ".tar")
        with tarfile.open(name, "w", dereference=True) as archive:
            for path, local in self.files.items():
                try:
                    archive.add(local, self.place_of(path), recursive=False)
                except OSError as error:
                    raise JobError("start", f"{path} could not be sent to the executors: {error.strerror}") from None
        run.context.addFile(name)

    def place_of(self, path: str) -> str:
        return os.path.normpath("absolute" + path if path.startswith("/") else f"{self.top}/{path}")

    def locate(self, stage: str, argv: list[str]) -> tuple[str, list[str]]:
        """Runs on an executor. Returns the directory for a program, and its arguments there."""
        if self.stays_here:
            return self.home, argv
        is_shared = self.is_shared()
        for path, (stamp, digest) in self.digests.items():
            if not (is_shared and self.stamp(path) == stamp) and self.digest(path) != digest:
                raise JobError("start", f"an executor {'has another' if self.stamp(path) else 'does not have'} {path}",
                               {"stage": stage, "next": f"send it with --file {path}"})
        if is_shared:
            return self.home, argv
        if self.problem:
            raise JobError("start", f"an executor does not share {self.home}, and {self.problem}", {"stage": stage})
        root = self.unpacked()
        return os.path.join(root, self.top), [self.word_in_copy(root, word) for word in argv]

    def unpacked(self) -> str:
        """The tasks of an executor share one copy. Spark's addArchive() would lose the modes of the files."""
        root = SparkFiles.get(self.name)
        if not os.path.isdir(root):
            draft = tempfile.mkdtemp(dir=os.path.dirname(root))
            with tarfile.open(root + ".tar") as archive:
                setattr(archive, "extraction_filter", lambda member, _: member)
                archive.extractall(draft)
            os.makedirs(os.path.join(draft, self.top), exist_ok=True)
            try:
                os.rename(draft, root)
            except OSError:  # Another task was faster.
                shutil.rmtree(draft)
        return root

    def word_in_copy(self, root: str, word: str) -> str:
        """A path that would lead out of the copy is replaced. It is the whole word, or follows NAME= or a flag."""
        for begin in (0, word.find("=") + 1, 2 if word.startswith("-") else 0):
            path = word[begin:]
            if (path.startswith("/") or "/../" in path) and os.path.normpath(path) in self.files:
                return word[:begin] + os.path.join(root, self.place_of(os.path.normpath(path)))
        return self.interpreters.get(word, word)

    @staticmethod
    def stamp(path: str) -> tuple:
        with suppress(OSError):
            status = os.stat(path)
            return status.st_ino, status.st_size, status.st_ctime_ns
        return ()

    @staticmethod
    def digest(path: str) -> bytes:
        checksum = hashlib.sha256()
        with suppress(OSError), open(path, "rb") as file:
            for block in iter(lambda: file.read(1 << 20), b""):
                checksum.update(block)
            return checksum.digest()
        return b""
