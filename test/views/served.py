"""What the suites of served views share: a job that runs with --listen, and the login at its port."""
import contextlib
import json
import os
import select
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from harness.checks import PATIENCE_S, Failed, check, eventually
from harness.servers.clients import require


@dataclass(frozen=True)
class Login:
    port: int
    database: str
    password: str
    user: str = "rainstorm"
    host: str = "127.0.0.1"

    def url(self, scheme: str = "postgresql") -> str:
        return f"{scheme}://{self.user}:{self.password}@{self.host}:{self.port}/{self.database}"

    def connect(self, **options: Any) -> Any:
        """Returns a psycopg connection, by default in autocommit mode."""
        return require("psycopg").connect(self.url(), **{"autocommit": True, **options})

    def await_connection(self) -> Any:
        """A job refuses connections while it starts."""
        connections = []

        def connects() -> Any:
            try:
                connections.append(self.connect())
            except require("psycopg").OperationalError as error:
                return str(error)
            return True
        eventually("the job accepts a connection", connects)
        return connections[0]

    def rows(self, query: str, *parameters: Any) -> Any:
        """Returns the rows, or the SQLSTATE and the message of the error."""
        try:
            with self.connect() as connection:
                return connection.execute(query, parameters or None).fetchall()
        except require("psycopg").Error as error:
            return f"{error.sqlstate} {error}"

    def await_rows(self, query: str, expected: list[tuple[Any, ...]]) -> None:
        eventually(query, lambda: (found := self.rows(query)) == expected or str(found)[:300])

    def psql(self, *words: str) -> str:
        done = subprocess.run(["psql", "--no-psqlrc", self.url(), *words], capture_output=True, text=True, timeout=PATIENCE_S)
        return done.stdout + done.stderr


def login_at(cluster: Any, node: str, job: str, token: str = "") -> Login:
    """Without a token, the password is the content of the cluster's file `token`."""
    port = int(cluster.call(node, "GET", "/api/v1/status")["sql"].rpartition(":")[2])
    return Login(port, job, token or Path(cluster.path("token")).read_text(encoding="ascii").strip())


def node_of_views(faults: Any) -> Any:
    return next(task["node"] for task in faults.running_tasks() if task["operator"] == "views")


def thread_names(pid: int) -> list[str]:
    """Each task of a run has a thread with its name."""
    names = []
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # The thread has ended.
            names.append((thread / "comm").read_text(encoding="utf-8").strip())
    return sorted(names)


def fails(found: Any, state: str, words: str = "") -> None:
    """`found` is a result of Login.rows()."""
    check(isinstance(found, str) and state in found and words in found, f"expected {state} and `{words}`, but found {found}")


class Served:
    """Runs a command with --listen as this user. `with` starts it, and kills it in the end."""

    def __init__(self, user: Any, *words: str, port: int = 0, closes_input: bool = False) -> None:
        self.user, self.words, self.closes_input = user, words, closes_input
        self.login = Login(port, "", "")

    def start(self, *words: str, **variables: str) -> "Served":
        """A restart keeps the port."""
        self.process = self.user.start(*self.words, *words, "--listen", str(self.login.port), "--json", **variables)
        if self.closes_input:  # Without a script among its words, the command would wait for one there.
            self.process.stdin.close()
            self.process.stdin = None
        self.said = ""
        url = urlsplit(json.loads(self.await_message("serving views at "))["note"].split()[-1])
        self.login = Login(url.port, url.path[1:], url.password)
        return self

    def await_message(self, words: str) -> str:
        """Returns the first line of standard error that has these words."""
        while not (found := [line for line in self.said.split("\n")[:-1] if words in line]):
            check(bool(select.select([self.process.stderr], [], [], PATIENCE_S)[0]), f"no `{words}` in {self.said}")
            more = os.read(self.process.stderr.fileno(), 1 << 16)
            if not more:
                raise Failed(f"the job has ended without `{words}`: {self.said}")
            self.said += more.decode()
        return found[0]

    def stop(self, number: int = signal.SIGKILL) -> int:
        if self.process.returncode is None:
            self.process.send_signal(number)
            self.said += self.process.communicate(timeout=PATIENCE_S)[1]
        return int(self.process.returncode)

    def __enter__(self) -> "Served":
        return self.start()

    def __exit__(self, *_exception: object) -> None:
        self.stop()
