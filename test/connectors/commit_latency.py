"""Measures the time from a commit in PostgreSQL to the changed result of a job, in one process with a state."""
import json
import os
import subprocess
import tempfile
import time

from postgres_server import PostgresServer

STAGES = "stats total=sum(v)"
PAUSE_S = 0.02


def commit_latencies_ms(binary: str, server: PostgresServer, commits: int, folder: str) -> list[float]:
    """Each time runs from sending an INSERT until the new sum is read from the job's output. The state is put into `folder`."""
    times = []
    environment = os.environ | server.environment()
    with tempfile.TemporaryDirectory(dir=folder) as scratch, server.connect() as writer:
        writer.execute("DROP TABLE IF EXISTS timed; CREATE TABLE timed (k int PRIMARY KEY, v int); INSERT INTO timed VALUES (0, 0)")
        job_text = f"{server.url('timed')} changes=on | {STAGES} > json:- changes=weights"
        with subprocess.Popen([binary, "run", "-q", "--state", f"{scratch}/state", job_text], env=environment,
                              stdout=subprocess.PIPE) as job:
            try:
                for total in range(commits + 1):
                    time.sleep(PAUSE_S)
                    start = time.monotonic()
                    if total > 0:
                        writer.execute("INSERT INTO timed VALUES (%s, 1)", [total])
                    if {"total": total, "weight": 1} not in map(json.loads, job.stdout or []):
                        raise OSError("the job has ended")
                    times.append((time.monotonic() - start) * 1000)
            finally:
                job.kill()
        subprocess.run([binary, "state", "rm", f"{scratch}/state"], env=environment, check=True, capture_output=True)
    return times[1:]  # The first is that of the copy.
