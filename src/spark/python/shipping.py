"""Sends the files of programs to the executors (spark/stages/programs.h)."""
from __future__ import annotations

import atexit
import hashlib
import os
import tarfile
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
        self.always_copy, self.stays_here = always_copy, run.is_local and not always_copy
        if self.stays_here:
            return
        self.files = {path: os.path.realpath(path) for path in paths} | (renamed or {})
        self.interpreters = {path: os.path.abspath(path) for path in interpreters}
        self.digests = {path: self.digest(path) for path in verified}
        self.stamps = {path: self.stamp(path) for path in self.files.values() if not path.startswith(self.home + "/")}
        self.marker = os.path.join(self.home, "." + self.name)
        try:
            open(self.marker, "x").close()
            atexit.register(self.remove_marker)
        except OSError:  # Nobody writes to this directory, so its time of change identifies it.
            self.marker, self.stamps[self.home] = self.home, self.stamp(self.home)
        self.top = "files" + "/job" * max((path.count("../") for path in self.files), default=0)
        if not problem:
            self.send(run)

    def send(self, run: Run) -> None:
        """Spark unpacks the archive on each executor, also on one that starts later."""
        with tarfile.open(os.path.join(SparkFiles.getRootDirectory(), self.name + ".tar"), "w", dereference=True) as archive:
            archive.add(self.home, self.top, recursive=False, filter=self.as_writable)
            for path, local in self.files.items():
                try:
                    archive.add(local, self.place_of(path), recursive=False)
                except OSError as error:
                    raise JobError("start", f"{path} could not be sent to the executors: {error.strerror}") from None
        run.context.addArchive(f"{archive.name!s}#{self.name}")

    def place_of(self, path: str) -> str:
        return os.path.normpath("absolute" + path if path.startswith("/") else f"{self.top}/{path}")

    def remove_marker(self) -> None:
        with suppress(OSError):
            os.remove(self.marker)

    def locate(self, stage: str, argv: list[str]) -> tuple[str, list[str]]:
        """Runs on an executor. Returns the directory for a program, and its arguments there."""
        if self.stays_here:
            return self.home, argv
        shares_home = os.path.exists(self.marker) and self.stamps.get(self.home) in (None, self.stamp(self.home))
        for path, (inode, digest) in self.digests.items():
            found = self.digest(path)
            if found[1] != digest and not (shares_home and found[0] == inode):
                raise JobError("start", f"an executor {'has another' if found[1] else 'does not have'} {path}",
                               {"stage": stage, "next": f"send it with --file {path}"})
        if shares_home and not self.always_copy and all(self.stamp(path) == stamp for path, stamp in self.stamps.items()):
            return self.home, argv
        if self.problem:
            raise JobError("start", f"an executor does not share {self.home}, and {self.problem}", {"stage": stage})
        root = SparkFiles.get(self.name)
        return os.path.join(root, self.top), [self.word_in_copy(root, word) for word in argv]

    def word_in_copy(self, root: str, word: str) -> str:
        """A path that would lead out of the copy is replaced. It is the whole word, or follows NAME= or a flag."""
        for begin in (0, word.find("=") + 1, 2 if word.startswith("-") else 0):
            path = word[begin:]
            if (path.startswith("/") or "/../" in path) and os.path.normpath(path) in self.files:
                return word[:begin] + os.path.join(root, self.place_of(os.path.normpath(path)))
        return self.interpreters.get(word, word)

    @staticmethod
    def as_writable(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.mode = 0o755
        return entry

    @staticmethod
    def stamp(path: str) -> tuple:
        """Is equal on two machines only if they see the same file."""
        with suppress(OSError):
            status = os.stat(path)
            return status.st_ino, status.st_size, status.st_ctime_ns
        return ()

    @staticmethod
    def digest(path: str) -> tuple:
        """Returns the inode, and a hash of the size and of the first and last 8 MiB."""
        with suppress(OSError), open(path, "rb") as file:
            status, start = os.fstat(file.fileno()), file.read(8 << 20)
            file.seek(max(status.st_size - (8 << 20), len(start)))
            return status.st_ino, hashlib.sha256(b"%d " % status.st_size + start + file.read()).digest()
        return None, None
