#!/usr/bin/env tools/python
# no suite: the testbed starts it.
"""One Spark application that runs many programs, since starting a JVM takes much longer than a small job.

  warm.py HOME [ARGUMENTS OF SPARK-SUBMIT]

serves until its standard input ends. HOME then works as SPARK_HOME: HOME/bin/spark-submit runs a program in a process that
is forked from the server, with the caller's directory, environment and standard streams, and a SparkSession of its own.

What a real spark-submit would not share: the JVM's directory, environment, standard error (HOME/log), Hadoop configuration,
added files and cached DataFrames. Of the options, only `--conf spark.sql.*` has an effect. What the program itself
prints to System.err goes to the caller.
"""
from __future__ import annotations

import json
import os
import runpy
import select
import shlex
import signal
import socket
import subprocess
import sys
import traceback
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Callable, Iterator

from harness.paths import PYTHON
from harness.pidfd import pidfd_open
from harness.servers.spark_installation import install_pyspark

CLIENT = """#!{python} -IS
import json, os, signal, socket, sys
server = socket.socket(socket.AF_UNIX)
server.connect({address!r})
socket.send_fds(server, [b"."], [0, 1, 2])
server.sendall(json.dumps([sys.argv[1:], os.getcwd(), dict(os.environ)]).encode() + b"\\n")
signal.signal(signal.SIGINT, signal.SIG_DFL)
sys.exit((server.recv(1) or b"\\1")[0])
"""
# Spark puts archives on the workers' PYTHONPATH, whose indexes Python reads again for each task, in about 0.2 s.
WORKER_PYTHON = '#!/bin/sh\nunset PYTHONPATH\nexec {python} "$@"\n'
SETTINGS = {"spark.ui.showConsoleProgress": "false", "spark.log.level": "ERROR", "spark.scheduler.mode": "FAIR",
            "spark.driver.memory": "3g", "spark.sql.ui.retainedExecutions": "5", "spark.ui.retainedJobs": "50",
            "spark.ui.retainedStages": "50", "spark.locality.wait": "0",
            "spark.python.sql.dataFrameDebugging.enabled": "false"}


@contextmanager
def warm_spark(home: Path, environment: dict[str, str], master: str = "local[2]") -> Iterator[dict[str, str]]:
    """Starts the server with the variables of configure() or of a Cluster, and yields those that its callers need."""
    with subprocess.Popen([PYTHON, __file__, home, "--master", master], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          env=os.environ | environment) as server:
        assert server.stdout and server.stdout.readline(), (home / "log").read_text()[-3000:]
        yield environment | {"SPARK_HOME": str(home)}


def fork(work: Callable[[], Any]) -> int:
    """Runs `work` in a child process, whose exit code follows the rules of a Python program."""
    pid = os.fork()
    if pid:
        return pid
    code = 0
    try:
        work()
    except SystemExit as end:
        code = end.code if isinstance(end.code, int) else int(end.code is not None)
        if isinstance(end.code, str):
            print(end.code, file=sys.stderr)
    except BaseException:
        traceback.print_exc()
        code = 1
    with suppress(OSError, ValueError):
        sys.stdout.flush()
        sys.stderr.flush()
    os._exit(code)


def hold_application(home: Path, arguments: list[str], ready: int) -> None:
    """Starts the JVM, writes its address to `ready`, and ends when the JVM or the server does."""
    from pyspark.sql import SparkSession  # type: ignore
    os.chdir(home)
    log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    os.dup2(log, 1)
    os.dup2(log, 2)
    settings = [word for pair in SETTINGS.items() for word in ("--conf", "=".join(pair))]
    os.environ["PYSPARK_SUBMIT_ARGS"] = shlex.join(["--master", "local[2]", *settings, *arguments, "pyspark-shell"])
    spark = SparkSession.builder.getOrCreate()
    for name in ("endpoint", "access.key", "secret.key"):  # Spark has set these from the variables, but each caller has its own.
        spark._jsc.hadoopConfiguration().unset(f"fs.s3a.{name}")
    gateway = spark.sparkContext._gateway
    os.write(ready, f"{gateway.gateway_parameters.port} {gateway.gateway_parameters.auth_token}".encode())
    while not select.select([0], [], [], 1)[0] and gateway.proc.poll() is None and not spark._jsc.sc().isStopped():
        pass
    gateway.proc.terminate()
    gateway.proc.wait()


def attach(address: str) -> Any:
    from pyspark.java_gateway import launch_gateway  # type: ignore
    os.environ["PYSPARK_GATEWAY_PORT"], os.environ["PYSPARK_GATEWAY_SECRET"] = address.split()
    return launch_gateway()


def run_program(request: list, streams: list[int], address_pipe: int) -> None:
    from pyspark import SparkContext  # type: ignore
    from pyspark.sql import SparkSession
    words, folder, environment = request
    os.setsid()
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
    os.chdir(folder)
    python = os.environ["PYSPARK_PYTHON"]
    os.environ.clear()
    os.environ.update(environment, PYSPARK_PYTHON=python)
    gateway, tag = attach(os.read(address_pipe, 1000).decode()), f"program-{os.getppid()}"
    session = gateway.jvm.org.apache.spark.sql.classic.SparkSession.active()
    context = SparkContext(gateway=gateway, jsc=gateway.jvm.JavaSparkContext(session.sparkContext()))
    spark = SparkSession(context, session)
    SparkContext.stop = SparkSession.stop = SparkContext.setLogLevel = lambda *_: None
    SparkContext.cancelAllJobs = lambda self: self.cancelJobsWithTag(tag)
    gateway.jvm.System = SimpleNamespace(out=gateway.jvm.System.out, err=SimpleNamespace(println=partial(print, file=sys.stderr)))
    words = shlex.split(environment.get("WARM_SPARK_OPTIONS", "")) + words
    while words[0].startswith("--"):
        option, value, *words = words
        if option == "--conf" and value.startswith("spark.sql.") and spark.conf.isModifiable(value.split("=")[0]):
            spark.conf.set(*value.split("=", 1))
    sys.argv = words
    sys.path[0] = os.path.dirname(os.path.abspath(words[0]))
    runpy.run_path(words[0], run_name="__main__")


def serve_client(client: socket.socket, address: str) -> None:
    """Gives the program a gateway of its own, for its callbacks, and ends its jobs however it or its caller ends."""
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    streams = socket.recv_fds(client, 1, 3)[1]
    request, (pipe_out, pipe_in) = json.loads(client.makefile("rb").readline()), os.pipe()
    pid = fork(lambda: run_program(request, streams, pipe_out))
    for stream in streams:
        os.close(stream)
    try:
        spark, tag = attach(address).jvm.org.apache.spark, f"program-{os.getpid()}"
        context = spark.SparkContext.getOrCreate()
        session = spark.sql.classic.SparkSession.builder().getOrCreate().newSession()
        # The threads of the new gateway inherit these three from the thread that starts it.
        spark.sql.classic.SparkSession.setActiveSession(session)
        context.addJobTag(tag)
        context.setLocalProperty("spark.scheduler.pool", tag)
        gateway = spark.api.python.Py4JServer(context.getConf())
        gateway.start()
        os.write(pipe_in, f"{gateway.getListeningPort()} {gateway.secret()}".encode())
        select.select([client, pidfd_open(pid)], [], [])
    finally:
        with suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)
        os.kill(pid, signal.SIGKILL)
    code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    context.cancelJobsWithTag(tag)
    for query in session.streams().active():
        with suppress(Exception):
            query.stop()
    with suppress(OSError):
        client.send(bytes([code % 256]))
    gateway.shutdown()


def serve(home: Path, arguments: list[str]) -> None:
    import pyspark.sql.functions  # type: ignore # noqa: F401 (The programs inherit the imported modules.)
    import pyspark.sql.classic.dataframe  # type: ignore # noqa: F401
    (home / "bin").mkdir(parents=True, exist_ok=True)
    for name, script in (("spark-submit", CLIENT), ("python", WORKER_PYTHON)):
        (home / "bin" / name).write_text(script.format(python=os.environ["PYSPARK_PYTHON"], address=str(home / "socket")))
        (home / "bin" / name).chmod(0o755)
    os.environ["PYSPARK_PYTHON"] = str(home / "bin/python")
    (home / "socket").unlink(missing_ok=True)
    listener = socket.create_server(str(home / "socket"), family=socket.AF_UNIX)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    while True:  # Once for each JVM: a program that brings it down does not fail those that follow.
        holder, ready = os.pipe()

        def hold() -> None:
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            hold_application(home, arguments, ready)

        fork(hold)
        os.close(ready)
        if not (address := os.read(holder, 1000).decode()):
            sys.exit(f"Spark did not start; see {home}/log")
        print("ready", flush=True)
        while (readable := select.select([0, holder, listener], [], [])[0]) == [listener]:
            with listener.accept()[0] as client:
                fork(lambda: serve_client(client, address))
        os.read(holder, 1)
        os.close(holder)
        if 0 in readable:
            return


if __name__ == "__main__":
    assert install_pyspark()
    serve(Path(sys.argv[1]).resolve(), sys.argv[2:])
