"""What tests and benchmarks do to a real cluster that runs jobs. Signals go only to processes that hold one of the
cluster's locks, and to their descendants."""
from __future__ import annotations

import base64
import contextlib
import glob
import os
import re
import signal
from collections.abc import Callable, Iterable
from typing import Any

from harness.checks import check, eventually
from harness.node_client import ask, holder
from harness.pidfd import pidfd_open, pidfd_send_signal
from harness.real_cluster import Cluster

Json = dict[str, Any]
Heal = Callable[[], object]  # ends a fault
ENDED = ("FINISHED", "FAILED", "CANCELED")
ALL_REPLICATED = re.compile("all fully replicated|all whole")  # Releases up to 76c4492 print the second.


def read_if_there(path: str) -> bytes:
    """Empty if the file, or the process that it tells of, has gone."""
    try:
        with open(path, "rb") as file:
            return file.read()
    except (FileNotFoundError, ProcessLookupError):
        return b""


def task_pids(parent: int) -> list[int]:
    """The task processes below a node's process."""
    if read_if_there(f"/proc/{parent}/cmdline").split(b"\0")[1:2] == [b"task"]:
        return [parent]
    children = [int(pid) for path in glob.glob(f"/proc/{parent}/task/*/children") for pid in read_if_there(path).split()]
    return [pid for child in children for pid in task_pids(child)]


def kill(pids: Iterable[int]) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def pause(pids: Iterable[int]) -> Heal:
    """SIGSTOP. The processes are held by descriptors, since some may be killed before they are resumed."""
    handles = []
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            handles.append(pidfd_open(pid))
            pidfd_send_signal(handles[-1], signal.SIGSTOP)

    def resume() -> None:
        for handle in handles:
            with contextlib.suppress(ProcessLookupError):
                pidfd_send_signal(handle, signal.SIGCONT)
            os.close(handle)
    return resume


class JobFaults:
    """Each fault returns the function that ends it. Questions go to a node that no fault has hit."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.away: set[str] = set()

    def up(self) -> list[str]:
        return [name for name in self.cluster.names if name not in self.away]

    def job(self, job: str) -> Json:
        answer: Json = self.cluster.call(self.up()[0], "GET", f"/api/v1/jobs/{job}")
        return answer

    def running_tasks(self) -> list[Json]:
        """All tasks, once each of them runs on a node that is up."""
        tasks: list[Json] = []

        def running() -> bool | list[Json]:
            tasks[:] = self.cluster.call(self.up()[0], "GET", "/api/v1/tasks")["tasks"]
            pids = self.pids_of_tasks()
            return bool(tasks) and all(task["state"] == "running" and task["pid"] in pids for task in tasks) or tasks
        eventually("all tasks run", running)
        return tasks

    def pids_of_tasks(self, names: Iterable[str] = ()) -> list[int]:
        return [pid for name in names or self.up() for pid in task_pids(self.cluster.pid(name))]

    def await_whole(self) -> None:
        """Each node sees all others, and each file has all its replicas."""
        eventually("all are alive", lambda: self.cluster.see(self.cluster.names, self.cluster.names, "alive"))
        eventually("all files are whole", lambda:
                   bool(ALL_REPLICATED.search(said := self.cluster.run("status").stdout)) or said, 120)

    def check_assertions(self) -> None:
        """A task that aborts is replaced like any other, so only its log tells."""
        for path in glob.glob(self.cluster.path("*", "errors")) + glob.glob(self.cluster.path("*", "log", "jobs", "*", "*")):
            found = re.search(rb"check failed.*|\bsignal (?:6|11)\b", read_if_there(path))
            check(not found, f"{path}: {found and found[0]!r}")

    def leader(self) -> str:
        """The node that began to lead last."""
        terms = [(0, "")]
        for name in self.cluster.names:
            for path in glob.glob(self.cluster.path(name, "log", "node.log*")):
                terms += [(int(term), name) for term in re.findall(rb"node leads term=(\d+)", read_if_there(path))]
        return max(terms)[1]

    def end_nodes(self, names: list[str], number: int = signal.SIGKILL) -> Heal:
        self.away.update(names)
        for name in names:
            self.cluster.signal(name, number)

        def start() -> None:
            for name in names:
                eventually(f"{name} has ended", lambda: self.cluster.pid(name) is None)
                self.cluster.start_node(name)
                eventually(f"{name} answers", lambda: self.cluster.see([name], [], "alive"))
                self.away.remove(name)
        return start

    def pause_node(self, name: str, with_tasks: bool = True) -> Heal:
        self.away.add(name)
        resume = pause([*(self.pids_of_tasks([name]) if with_tasks else ()), self.cluster.pid(name)])

        def wake() -> None:
            resume()
            self.away.remove(name)
        return wake

    def etcd_pid(self) -> int:
        eventually("etcd runs", lambda: holder(self.cluster.path("etcd", "lock")) is not None)
        return int(holder(self.cluster.path("etcd", "lock")))

    def etcd(self, path: str, body: Json) -> Json:
        status, answer = ask(self.cluster.path("etcd", "client:1"), "POST", f"/v3/{path}", body)
        check(status == 200, f"etcd, {path}: {status} {answer}")
        return dict(answer)

    def compact_etcd(self) -> None:
        """Drops all history. A write comes first, because a revision can be compacted only once."""
        written = self.etcd("kv/put", {"key": base64.b64encode(b"compaction-test").decode()})
        self.etcd("kv/compaction", {"revision": written["header"]["revision"]})

    def fill_etcd(self) -> Heal:
        """Raises the alarm that etcd raises at its quota: it refuses writes and new leases."""
        alarm = {"memberID": self.etcd("maintenance/status", {})["header"]["member_id"], "alarm": "NOSPACE"}
        self.etcd("maintenance/alarm", {"action": "ACTIVATE", **alarm})
        return lambda: self.etcd("maintenance/alarm", {"action": "DEACTIVATE", **alarm})

    def revoke_leases(self) -> bool:
        """Deposes the leader. False: there was no lease."""
        socket = self.cluster.path("etcd", "client:1")
        leases = self.etcd("lease/leases", {}).get("leases", [])
        return 200 in [ask(socket, "POST", "/v3/lease/revoke", lease)[0] for lease in leases]
