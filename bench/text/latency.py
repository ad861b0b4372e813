"""The parts of bench/run that measure how soon output appears: after a line is appended, and after a crash."""
import contextlib
import json
import multiprocessing
import os
import random
import signal
import subprocess
import time
from statistics import median

from bench.method.contest import remove
from bench.method.parts import Result
from bench.method.place import Place, say
from bench.method.report import labeled, percentile, summary

POLL_S = 0.0002
PATIENCE_S = 60


class Engine:
    """`rainstorm run` as a child that can be killed."""
    started = []

    def __init__(self, place, *options, job, stdout=subprocess.DEVNULL):
        self.argv = [place.binary, "run", *options, job]
        self.errors = open(place.path("scratch/errors"), "w+b")
        self.process = subprocess.Popen(self.argv, cwd=place.folder, env=place.environment, stdin=subprocess.DEVNULL,
                                        stdout=stdout, stderr=self.errors)
        Engine.started.append(self.process)

    def said(self):
        self.errors.seek(0)
        return self.errors.read().decode(errors="replace").strip()

    def end(self, number=None, good=(0,)):
        if number is not None:
            self.process.send_signal(number)
        code = self.process.wait()
        said = self.said()
        self.errors.close()
        if code not in good:
            raise RuntimeError(f"exit {code}: {said[-400:]}")
        return said


@contextlib.contextmanager
def supervised(options):
    """Kills the engines that a failed measurement leaves running."""
    place = Place(options.binary, options.folder, options.short)
    try:
        yield place
    finally:
        for process in Engine.started:
            if process.poll() is None:
                process.kill()
                process.wait()
        Engine.started.clear()
        place.clean()


def size_of(path):
    try:
        return os.stat(path).st_size
    except FileNotFoundError:
        return 0


def wait_for(engine, seen, poll=POLL_S):
    """Waits until `seen()`; the engine may not end before."""
    limit = time.monotonic() + PATIENCE_S
    while not seen():
        if time.monotonic() > limit:
            raise RuntimeError(f"nothing seen for {PATIENCE_S} s")
        if engine.process.poll() is not None and not seen():
            raise RuntimeError(f"the engine ended early: {engine.said()[-400:]}")
        time.sleep(poll)


def append_lines(path, per_second, seconds):
    """A line holds its number and when it was appended; ten milliseconds of lines are never appended at once."""
    begin, number, total = time.monotonic_ns(), 0, per_second * seconds
    descriptor = os.open(path, os.O_WRONLY | os.O_APPEND)
    while number < total:
        due = min(total, (time.monotonic_ns() - begin) * per_second // 1_000_000_000) - number
        lines = range(number, number + min(due, per_second // 100))
        number += len(lines)
        os.write(descriptor, b"".join(b"x %d %d\n" % (n, time.monotonic_ns()) for n in lines))
        time.sleep(0.001)
    os.close(descriptor)


def read_latencies(engine, path, lines):
    """Polls the output as its reader; returns the latency of each line in ms."""
    wait_for(engine, lambda: os.path.exists(path))
    latencies, rest = [], b""
    limit = time.monotonic() + PATIENCE_S
    with open(path, "rb", buffering=0) as file:
        while len(latencies) < lines and time.monotonic() < limit:
            data = file.read(1 << 20)
            now = time.monotonic_ns()
            if not data:
                time.sleep(POLL_S)
                continue
            *whole, rest = (rest + data).split(b"\n")
            latencies += [(now - int(line.split()[2])) / 1e6 for line in whole]
    return latencies


def visible_latencies(place, per_second, seconds):
    """Returns the latency in ms of each line after the first second."""
    source, target, state = "scratch/tail.in", "scratch/tail.out", "scratch/tail.state"
    for name in (source, target, state):
        remove(place.path(name))
    open(place.path(source), "wb").close()
    engine = Engine(place, "-q", "--state", f"./{state}", job=f"tail:{source} | grep x > file:{target}")
    arguments = (place.path(source), per_second, seconds)
    writer = multiprocessing.get_context("fork").Process(target=append_lines, args=arguments, daemon=True)
    writer.start()
    latencies = read_latencies(engine, place.path(target), per_second * seconds)
    writer.join()
    engine.end(signal.SIGINT, good=(0, 130))
    with open(place.path(source), "rb") as a, open(place.path(target), "rb") as b:
        if a.read() != b.read():
            raise RuntimeError("the output differs from the input")
    return latencies[per_second:]


def tail(options):
    """Latency from an appended line to committed output"""
    per_second, seconds, rounds = (10_000, 2, 1) if options.short else (10_000, 6, 3)
    with supervised(options) as place:
        runs = [visible_latencies(place, per_second, seconds) for _ in range(options.rounds or rounds)]
    samples = {"p50": [median(run) for run in runs], "p99": [percentile(run, 0.99) for run in runs]}
    return Result(f"`tail:in | grep x > file:out` with `--state`, at {per_second:,} lines/s: the time from appending a line until "
                  f"a reader sees it. A run lasts {seconds} s, of which the first is ignored.\n\n{summary('ms', samples)}",
                  labeled("ms", samples))


class KeyedInput:
    """Lines that are keys: each block of lines holds all keys once, in an order that is no order."""

    def __init__(self, place, keys):
        self.place, self.keys, self.name = place, keys, "scratch/keys"
        order = list(range(keys))
        random.Random(2).shuffle(order)
        self.block = b"".join(b"k%07d\n" % key for key in order)

    def write(self, blocks):
        with open(self.place.path(self.name), "wb") as file:
            for _ in range(blocks):
                file.write(self.block)
        os.sync()  # so that no measurement pays for it

    def final_counts_are(self, path, count):
        """In changes, the last line of a key is its value."""
        program = '{ n[$1] = $2 } END { for (k in n) { keys++; if (n[k] != want) wrong++ } print keys + 0, wrong + 0 }'
        argv = ["mawk", "-v", f"want={count}", program, path]
        done = subprocess.run(argv, capture_output=True, text=True, check=True)
        return done.stdout.split() == [str(self.keys), "0"]


def peak_rate(place, keys, job, state):
    """Tuples a second of the same job without a rate."""
    keys.write(2 if place.short else 10)
    argv = [place.binary, "run", "--json", "--state", f"./{state}", "--emit", "changes", job]
    done = subprocess.run(argv, cwd=place.folder, env=place.environment, stdout=subprocess.PIPE, check=True)
    ended = json.loads(done.stdout.splitlines()[-1])
    remove(place.path(state))
    return ended["tuples_in"] / ended["seconds"]


def kill_and_rerun(place, engine, start, target):
    """Kills the engine and starts the same command at once: (the new engine, ms until the output grows)."""
    begin = time.monotonic()
    engine.end(signal.SIGKILL, good=(-signal.SIGKILL,))
    size = size_of(place.path(target))
    engine = start()
    wait_for(engine, lambda: size_of(place.path(target)) > size)
    return engine, (time.monotonic() - begin) * 1000


def recovery(options):
    """Time to new output after kill -9, with a million keys"""
    with supervised(options) as place:
        return measure_recovery(place)


def measure_recovery(place):
    kills, pause_s = (2, 0.2) if place.short else (15, 0.8)
    keys = KeyedInput(place, 20_000 if place.short else 1_000_000)
    target, state = "scratch/changes", "scratch/changes.state"
    job = f"file:{keys.name} | count > file:{target}"
    for name in (target, state):
        remove(place.path(name))
    peak = peak_rate(place, keys, job, state)
    remove(place.path(target))
    rate = int(peak / 2)
    blocks = min(200, int(rate * kills * (pause_s + 1.0) / keys.keys) + 3)
    keys.write(blocks)
    options = ["-q", "--state", f"./{state}", "--emit", "changes"]

    def start():
        return Engine(place, "--rate", f"{rate}/s", *options, job=job)

    engine, gaps, chance = start(), [], random.Random(3)
    with_all_keys = len(keys.block) + 2 * keys.keys  # bytes of changes
    wait_for(engine, lambda: size_of(place.path(target)) >= with_all_keys)
    for number in range(kills):
        time.sleep(pause_s * (0.5 + chance.random()))
        engine, gap = kill_and_rerun(place, engine, start, target)
        gaps.append(gap)
        say(f"  kill {number + 1}/{kills} {gap:8.1f} ms")
    engine.end(signal.SIGKILL, good=(0, -signal.SIGKILL))
    Engine(place, *options, job=job).end()
    if not keys.final_counts_are(place.path(target), blocks):
        raise RuntimeError("a final count is wrong")
    samples = {"`kill -9` to new output": gaps}
    return Result(f"`count` with `--state --emit changes` on {keys.keys:,} keys, at half its peak rate ({rate:,} tuples/s). "
                  f"The process is killed and restarted at once.\n\n{summary('ms', samples)}", labeled("ms", samples))
