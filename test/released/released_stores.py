"""The archives of test/released/run, and what all its cases share."""
from __future__ import annotations

import contextlib
import ctypes
import fcntl
import glob
import io
import json
import lzma
import os
import re
import shutil
import tarfile
import time
import uuid
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

from harness.checks import Failed, check, eventually
from harness.faults.job_faults import JobFaults, kill
from harness.paths import ROOT
from harness.real_cluster import Cluster

RELEASES = ["3643c36", "76c4492", "6f22c2c", "2f7ebac", "88caca2", "fcdbb87", "269d8a2", "ff09930", "3a454d8", "463bf68",
            "305713a"]
FIRST, SECOND, THIRD, FOURTH, _, SIXTH, SEVENTH, EIGHTH, NINTH, TENTH, ELEVENTH = RELEASES
FOLDER = Path("/tmp/rainstorm-released")
OMITTED = {"key", "token", "password", "address", "peers", "dev.lock", "node.log"}
INPUT_TIME_S = 1_700_000_000  # A whole second, which tar restores exactly.
QUARANTINED = 10              # The exit code.

COLORS = ["red", "green", "blue", "grün", "青"]
ROWS = [(number, COLORS[number % 7 % 5], f"w{number % 37}") for number in range(1, 101)]
START_S = 1_772_359_200  # A full minute. The time of a row is this plus its number.
TIMED = [json.dumps({"n": number, "color": color, "t": START_S + number}, ensure_ascii=False) for number, color, _ in ROWS]
# A live job gets these last. It takes two records to move the watermark past all others.
CLOSING = [json.dumps({"n": 1000, "color": "closing", "t": START_S + 1000})] * 2
WINDOW = "window 30s on t delay=0s idle=off | by color | stats total=sum(n)"


def text(lines: Iterable[str]) -> str:
    return "".join(f"{line}\n" for line in lines)


def window_sums() -> list[tuple[int, str, int]]:
    """Returns the start, the color and the total of each result of WINDOW."""
    sums: Counter[tuple[int, str]] = Counter()
    for number, color, _ in ROWS:
        sums[START_S + number // 30 * 30, color] += number
    return [(*key, total) for key, total in sums.items()]


def read(name: str) -> str:
    return Path(name).read_text(encoding="utf-8")


def write(name: str, content: str, mode: int = 0o644) -> None:
    Path(name).write_text(content, encoding="utf-8")
    os.chmod(name, mode)
    os.utime(name, (INPUT_TIME_S, INPUT_TIME_S))


def check_lines(what: str, found: str, wanted: Iterable[str]) -> None:
    """Order is not compared: parallel tasks choose it."""
    have, want = Counter(found.splitlines(keepends=True)), Counter(f"{line}\n" for line in wanted)
    check(have == want, f"{what} lacks {list(want - have)[:5]} and has too many of {list(have - want)[:5]}")


@contextlib.contextmanager
def fixed_folder() -> Iterator[None]:
    """Makes FOLDER, empty, the working directory."""
    lock = os.open(f"{FOLDER}.lock", os.O_RDONLY | os.O_CREAT | os.O_NOFOLLOW, 0o644)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        shutil.rmtree(FOLDER, ignore_errors=True)
        FOLDER.mkdir(mode=0o700)
        with contextlib.chdir(FOLDER):
            yield
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
        os.close(lock)


def archive_of(commit: str) -> Path:
    return Path(ROOT, "test/released/stores", f"{commit}.tar.xz")


def pack(archive: tarfile.TarFile, case: str, private: list[str]) -> None:
    """Adds the regular files of the working directory, without their owner."""
    for path in sorted(Path().rglob("*")):
        if not path.is_file() or path.name in OMITTED:
            continue
        content = path.read_bytes()
        check(not any(word.encode() in content for word in private), f"{path} contains one of {private}")
        member = tarfile.TarInfo(f"{case}/{path}")
        member.size, member.mode, member.mtime = len(content), path.stat().st_mode & 0o777, int(path.stat().st_mtime)
        archive.addfile(member, io.BytesIO(content))


def unpack(commit: str, case: str) -> None:
    """Writes the files of the case into the working directory."""
    try:
        whole = lzma.decompress(archive_of(commit).read_bytes())  # Only reading it all verifies its checksum.
    except lzma.LZMAError as error:
        raise Failed(f"{archive_of(commit)}: {error}") from error
    with tarfile.open(fileobj=io.BytesIO(whole)) as archive:
        members = [member for member in archive if member.name.startswith(f"{case}/")]
        check(bool(members), f"{archive_of(commit)} has no {case}")
        for member in members:
            path, content = Path(member.name).relative_to(case), archive.extractfile(member)
            if content is None or ".." in path.parts:
                raise Failed(f"{member.name} is not a file of {case}")
            for parent in reversed(path.parents):
                parent.mkdir(mode=0o700, exist_ok=True)
            path.write_bytes(content.read())
            path.chmod(member.mode)
            os.utime(path, (member.mtime, member.mtime))


@contextlib.contextmanager
def shared_state_of_faketime() -> Iterator[str]:
    """Creates the semaphore and the shared memory of libfaketime, and yields their names for FAKETIME_SHARED.

    Otherwise a process creates both under its pid and leaks them if it is killed, and a later process with that pid cannot start.
    A constant offset needs no mutual exclusion, so the semaphore's count is high enough that a killed holder blocks nobody."""
    libc, name = ctypes.CDLL(None), f"/rs-clock-{uuid.uuid4().hex}"
    memory = Path(f"/dev/shm{name}")
    memory.write_bytes(bytes(4096))
    try:
        libc.sem_open.restype = ctypes.c_void_p
        check(bool(libc.sem_open(name.encode(), os.O_CREAT, 0o600, 1_000_000)), f"cannot create the semaphore {name}")
        yield f"{name} {name}"
    finally:
        libc.sem_unlink(name.encode())
        memory.unlink()


@contextlib.contextmanager
def clock_of_store(folder: Path) -> Iterator[dict[str, str]]:
    """Yields the environment that sets the clock back to an hour after the folder was written.

    Nodes remove the records and the states of jobs a week after their end, so an archive would otherwise expire."""
    written = max((path.stat().st_mtime for path in folder.rglob("*") if path.is_file()), default=time.time())
    back_s = int(time.time() - written) - 3600
    if back_s <= 0:
        yield {}
        return
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    check(bool(libraries), "faketime is missing: ./dev setup")
    with shared_state_of_faketime() as names:
        yield {"LD_PRELOAD": libraries[0], "FAKETIME": f"-{back_s}", "DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1",
               "FAKETIME_FORCE_MONOTONIC_FIX": "0", "FAKETIME_SHARED": names}


@contextlib.contextmanager
def nodes(c: Cluster, count: int, shares_clock: bool = False) -> Iterator[JobFaults]:
    """Runs the cluster of the folder `cluster`, with the embedded meta store, and kills its nodes and tasks at the end.

    With `shares_clock`, the nodes keep the real time, which their clients of Kafka need."""
    own = Cluster(c.binary)
    os.rmdir(own.folder)
    own.folder = str(FOLDER / "cluster")
    own.names = [f"n{number}" for number in range(1, count + 1)]
    with contextlib.ExitStack() as stack:
        clock = {} if shares_clock else stack.enter_context(clock_of_store(Path(own.folder)))
        own.environment = c.environment | {"RAINSTORM_CLUSTER": own.folder} | clock
        stack.callback(own.end, keep=True)
        own.run("dev", "cluster", str(count), "--meta", "embedded", "--detach")
        faults = JobFaults(own)
        faults.await_whole()
        yield faults
        kill([*map(own.pid, own.names), *faults.pids_of_tasks()])


def check_no_damage(faults: JobFaults) -> None:
    """Replicas repair each other, which would hide a record that a node could not read."""
    def has_all_replicas() -> bool | str:
        """A group that starts without its slowest member copies to that member again. No other complaint is waited out."""
        c = faults.cluster
        done = c.run("fs", "check", wanted=None)
        said = done.stdout + done.stderr
        others = [line for line in said.splitlines() if not re.search(r": 2 of 3 replicas$|^error\[RS1309\]", line)]
        check(done.returncode == 0 or (done.returncode == 9 and not others), f"fs check: exit {done.returncode}: {said}")
        return done.returncode == 0 or said

    faults.check_assertions()
    eventually("fs check finds all replicas", has_all_replicas)
    for name in faults.cluster.names:
        bad = [line for line in faults.cluster.log(name) if re.search(r"\bbad=[1-9]|damage", line)]
        check(not bad, f"{name}: {bad}")
