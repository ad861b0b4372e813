#!/usr/bin/env python3
"""Measures HyDFS: what a durable append costs beside the bare disk, NATS JetStream and etcd, transfers beside cp, and how
long clients and copies wait after a crash. Real processes on loopback, all on one disk.

  ./dev bench hydfs           all (about ten minutes; the machine should do nothing else); its part of bench/RESULTS.md
  ./dev bench hydfs --short   a little of each, into build/bench: only that everything runs
  -k WORD                     only the parts with this word in their name, into build/bench
"""
import argparse
import calendar
import glob
import json
import os
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from statistics import median

sys.dont_write_bytecode = True
from append_gap import measure_gaps  # noqa: E402
from logs import RECORD_BYTES, HyDFS, find_peers, last_json, peer_versions  # noqa: E402
from parts import measure_parts, report_path  # noqa: E402
from place import ROOT, output_of  # noqa: E402
from plots import Chart  # noqa: E402
from real_cluster import eventually  # noqa: E402
from report import number, table, verdict  # noqa: E402

MIB = 1 << 20
CLIENTS = (1, 16, 256)
REPORT = "hydfs.md"
META = "n1"  # may host the meta store: no victim


def arguments():
    parser = argparse.ArgumentParser(prog="./dev bench hydfs", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    build = os.path.join(ROOT, "build", "release")
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--binary", default=os.path.join(build, "rainstorm"))
    parser.add_argument("--client", default=os.path.join(build, "bench", "bench_hydfs"))
    parser.add_argument("--folder", default=os.path.join(ROOT, "build", "bench"))
    parser.add_argument("-k", default="")
    options = parser.parse_args()
    options.binary, options.client = os.path.abspath(options.binary), os.path.abspath(options.client)
    options.folder = os.path.abspath(options.folder)
    options.rounds, options.seconds = (1, 0.3) if options.short else (5, 1.5)
    return options


def shown(values):
    """median / most"""
    return f"{number(median(values))} / {number(max(values))}"


def since(begin):
    return time.monotonic() - begin


# ---- F1, F2

def raw_rate(folder, seconds):
    """MB/s of the disk: 1 MiB written, then fdatasync, into space that was reserved."""
    block = os.urandom(MIB)
    path = os.path.join(folder, "raw")
    file = os.open(path, os.O_CREAT | os.O_WRONLY)
    try:
        os.posix_fallocate(file, 0, 4096 * MIB if seconds > 1 else 256 * MIB)
        begin, written = time.monotonic(), 0
        while since(begin) < seconds:
            os.pwrite(file, block, written)
            os.fdatasync(file)
            written += MIB
        return written / since(begin) / 1e6
    finally:
        os.close(file)
        os.unlink(path)


def bandwidth(options):
    """F1: durable appends of 1 MiB beside the bare disk"""
    raw, rates, ratios = [], {1: [], 3: []}, {1: [], 3: []}
    with HyDFS(options, 1) as one, HyDFS(options, 3) as three:
        for _ in range(options.rounds):
            raw.append(raw_rate(one.local, options.seconds))
            for nodes, log in ((1, one), (3, three)):
                done = log.append(2, options.seconds, depth=8, size=MIB)
                rates[nodes].append(done["appends"] * MIB / done["seconds"] / 1e6)
                ratios[nodes].append(rates[nodes][-1] / raw[-1])
    rows = [["1 MiB written, fdatasync", shown(raw), "", ""]]
    for nodes, goal in ((1, 0.9), (3, 0.25)):
        rows.append([f"HyDFS, {nodes} replica{'s' if nodes > 1 else ''}", shown(rates[nodes]), shown(ratios[nodes]),
                     verdict(median(ratios[nodes]), goal, True)])
    yield "Two clients, eight appends of 1 MiB each under way; all replicas on this one disk.\n\n" + \
        table(["", "MB/s: median / most", "of the bare disk", "goal"], rows)


def records(options):
    """F2: durable records of 100 bytes, many to an entry"""
    rows = []
    with HyDFS(options, 1) as one, HyDFS(options, 3) as three:
        for nodes, log, goal in ((1, one, 5), (3, three, 1)):
            for size in (16_000, 64_000):
                found = [log.append(32, options.seconds, size=size) for _ in range(options.rounds)]
                rates = [done["appends"] * (size // RECORD_BYTES) / done["seconds"] / 1e6 for done in found]
                p99 = [done["p99_ms"] for done in found]
                rows.append([str(nodes), str(size // RECORD_BYTES), shown(rates), verdict(median(rates), goal, True),
                             shown(p99), verdict(median(p99), 4, False)])
    yield "32 writers, each with one entry under way.\n\n" + \
        table(["replicas", "records an entry", "M records/s: median / most", "goal", "ms to commit, p99", "goal"], rows)


# ---- peers

def appends(options):
    """Appends beside NATS JetStream and etcd"""
    options.peers, classes = (None, []) if options.short else find_peers(options.folder)
    charts = {}
    for nodes in (3, 1):
        logs = [HyDFS(options, nodes), *(kind(options, nodes) for kind in classes)]
        found = {(log.name, clients): [] for log in logs for clients in CLIENTS}
        open_logs = []
        try:
            for log in logs:
                open_logs.append(log.__enter__())
                log.append(1, 0.2)  # it is there, and warm
            for _ in range(1 if options.short else 3):
                for clients in CLIENTS:
                    for log in logs:
                        found[log.name, clients].append(log.append(clients, options.seconds))
        finally:
            for log in open_logs:
                log.__exit__()
        charts[nodes] = found
        rows = []
        for clients in CLIENTS:
            ours = median(done["appends"] / done["seconds"] for done in found["HyDFS", clients])
            for log in logs:
                runs = found[log.name, clients]
                rate = median(done["appends"] / done["seconds"] for done in runs)
                rows.append([str(clients), log.name, number(rate), "" if log is logs[0] else f"{number(ours / rate)} ×",
                             *(number(median(done[key] for done in runs)) for key in ("p50_ms", "p99_ms"))])
        missing = "" if len(logs) == 3 else " **A peer is missing: see what the command says.**"
        yield f"{nodes} replica{'s' if nodes > 1 else ''}, {RECORD_BYTES} bytes an append, durable on each before its answer; " \
            f"every client waits for it and appends again.{missing}\n\n" + \
            table(["clients", "", "appends/s", "HyDFS is faster", "p50 ms", "p99 ms"], rows)
    names = list(dict.fromkeys(name for name, _ in charts[3]))
    rate = [(name, [(clients, median(done["appends"] / done["seconds"] for done in charts[3][name, clients]))
                    for clients in CLIENTS], False) for name in names]
    late = [(name, [(clients, median(done["p99_ms"] for done in charts[3][name, clients])) for clients in CLIENTS], False)
            for name in names]
    yield plot(options, "hydfs_appends", Chart("Durable appends, 3 replicas", "clients", "appends/s", rate)) + "\n\n" + \
        plot(options, "hydfs_latency", Chart("Until an append is answered, 3 replicas", "clients", "ms, p99", late))


def plot(options, name, chart):
    folder = os.path.join(os.path.dirname(report_path(options, REPORT)), "plots")
    os.makedirs(folder, exist_ok=True)
    with open(os.path.join(folder, name + ".svg"), "w", encoding="utf-8") as file:
        file.write(chart.svg())
    return f"![{chart.title}](plots/{name}.svg)"


# ---- transfers

def used_s(cluster):
    """CPU-seconds of each process of a cluster until now; their command lines name its folder."""
    used = {}
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            with open(path, "rb") as file:
                if os.fsencode(cluster.folder) not in file.read():
                    continue
            with open(os.path.join(os.path.dirname(path), "stat"), encoding="utf-8") as file:
                ticks = file.read().rpartition(")")[2].split()[11:13]  # utime and stime, proc(5)
        except OSError:  # it has ended
            continue
        used[path] = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
    return used


def timed(*argv, **more):
    begin = time.monotonic()
    subprocess.run(argv, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, **more)
    return since(begin)


def spent(cluster, *argv):
    """(seconds, CPU-seconds of the command and of the whole cluster)"""
    before, children = used_s(cluster), resource.getrusage(resource.RUSAGE_CHILDREN)
    seconds = timed(*argv, env=cluster.environment)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    own = after.ru_utime + after.ru_stime - children.ru_utime - children.ru_stime
    return seconds, own + sum(used - before.get(process, 0) for process, used in used_s(cluster).items())


def transfers(options):
    """Put and get beside cp and sync"""
    size = 20_000_000 if options.short else 1_000_000_000
    took = {}
    with HyDFS(options, 1) as one, HyDFS(options, 3) as three:
        source, target = os.path.join(one.local, "source"), os.path.join(one.local, "target")
        with open(source, "wb") as file:
            for at in range(0, size, MIB):
                file.write(os.urandom(min(MIB, size - at)))
        put, get = [options.binary, "fs", "put", "-q"], [options.binary, "fs", "get", "-q"]
        for turn in range(1 if options.short else 3):
            for what, argv in (("cp, sync of the copy", ["sh", "-c", 'cp "$1" "$2" && sync "$2"', "sh", source, target]),
                               ("put, 1 replica", [*put, source, f"big{turn}"]),
                               ("put, 3 replicas", [*put, source, f"big{turn}"]),
                               ("put from a pipe, 3 replicas", ["sh", "-c", 'cat "$1" | "$0" fs put -q - "$2"', options.binary,
                                                                source, f"piped{turn}"]),
                               ("get, 1 replica", [*get, f"big{turn}", target]),
                               ("get, 3 replicas", [*get, f"big{turn}", target])):
                if os.path.exists(target):
                    os.unlink(target)
                cluster = (three if "3" in what else one).cluster
                took.setdefault(what, []).append(spent(cluster, *argv))
                if what.startswith("get"):
                    timed("cmp", source, target)
            one.cluster.run("fs", "rm", "-q", f"big{turn}")
            three.cluster.run("fs", "rm", "-q", f"big{turn}", f"piped{turn}")
    rows = []
    for what, runs in took.items():
        seconds, cpu_s = zip(*runs)
        ratios = [value / bare for value, (bare, _) in zip(seconds, took["cp, sync of the copy"])]
        cost = median(cpu_s) / size * 1e9
        rows.append([what, shown(seconds), number(size / median(seconds) / 1e6),
                     "" if what.startswith("cp") else number(median(ratios)), number(cost),
                     verdict(cost, 4, False) if what.startswith("put") and "3" in what else ""])
    yield f"{size / 1e6:,.0f} MB, the start of each command included. CPU-seconds are those of the command and of all nodes.\n\n" + \
        table(["", "seconds: median / most", "MB/s", "times as long as cp", "CPU-seconds for 1 GB", "goal"], rows)


# ---- crashes

STAMP = re.compile(r"(\d+-\d+-\d+T\d+:\d+:\d+)\.(\d+)Z \w+ (.*)")


def told(cluster, words, after_s):
    """[(wall seconds, fields)] of a line in any node's log."""
    found = []
    for name in cluster.names:
        for line in cluster.log(name):
            match = STAMP.match(line)
            if not match or not match[3].startswith(words):
                continue
            at = calendar.timegm(time.strptime(match[1], "%Y-%m-%dT%H:%M:%S")) + float("0." + match[2])
            if at >= after_s:
                found.append((at, dict(re.findall(r"(\w+)=(\S+)", match[3]))))
    return sorted(found, key=lambda each: each[0])


class Placement:
    """Who should store each file, and who does."""

    def __init__(self, log):
        self.cluster = log.cluster
        self.files = {file["name"]: file for file in self.rows("fs", "ls")}

    def rows(self, *words):
        return [json.loads(line) for line in self.cluster.run(*words, "--json").stdout.splitlines()]

    def alive(self):
        ring = self.cluster.call(META, "GET", "/api/v1/ring")["members"]
        return [(member["ring_id"], member["name"]) for member in ring if member["state"] == "alive"]

    def wanted(self):
        alive = self.alive()
        stored = {name: {} for _, name in alive}
        for name, file in self.files.items():
            behind = [node for at, node in alive if at >= file["ring_id"]]
            for node in (behind + [node for _, node in alive])[:3]:
                stored[node][name] = file["size"]
        return stored

    def stored(self, node):
        return {file["name"]: file["size"] for file in self.rows("fs", "ls", "--store", "--node", node)}

    def holds(self):
        return all(self.stored(node) == files for node, files in self.wanted().items()) or "files are not placed"


def make_files(log, count):
    """From 1 KiB to 10 MiB, each larger than the last by the same factor."""
    for i in range(count):
        log.make(f"file{i}", os.urandom(int(1024 * 10240 ** (i / max(count - 1, 1)))))


def copies(options):
    """Copies after a crash, and after a join"""
    count = 10 if options.short else 100
    with HyDFS(options, 4) as log:
        make_files(log, count)
        placement = Placement(log)
        eventually("all is placed", placement.holds)
        victim = log.cluster.names[-1]
        lost = placement.stored(victim)
        began, wall = time.monotonic(), time.time()
        log.cluster.signal(victim, signal.SIGKILL)
        eventually(f"{victim} is missed", lambda: len(placement.alive()) == 3 or "it is alive")
        eventually("copies are made again", placement.holds)
        crash_s = since(began)
        views = told(log.cluster, "group proposes a view", wall)
        starts = told(log.cluster, "copy begins", wall)
        first_s = starts[0][0] - views[0][0] if views and starts else float("nan")
        began = time.monotonic()
        log.cluster.run("dev", "start", victim)
        eventually(f"{victim} is back", lambda: len(placement.alive()) == 4 or "it is missing")
        eventually("files have moved", placement.holds)
        join_s = since(began)
        moved = sum(placement.stored(victim).values())
    rows = [["crash of one of four nodes", str(len(lost)), number(sum(lost.values()) / 1e6), number(crash_s),
             number(sum(lost.values()) / 1e6 / crash_s)],
            ["its return", str(len(lost)), number(moved / 1e6), number(join_s), number(moved / 1e6 / join_s)]]
    yield f"{count} files of 1 KiB to 10 MiB, 3 replicas. From `kill -9`, or the start of the node, until each file is on its " \
        "first three successors and nowhere else, detection included.\n\n" + \
        table(["", "files", "MB", "seconds", "MB/s"], rows) + \
        f"\n\nThe first copy began {number(first_s * 1000)} ms after the first view without that node: " \
        f"{verdict(first_s, 0.2, False)} (s)."


def leader_away(log, name):
    """A file whose group META does not lead, and who leads it."""
    for i in range(50):
        log.make(f"{name}{i}")
        done = subprocess.run(log.ask("append", f"{name}{i}", 1, 1, RECORD_BYTES, 0.5), check=True, capture_output=True, text=True)
        leader = log.addresses()[done.stdout.splitlines()[0]]
        if leader != META:
            return f"{name}{i}", leader
    raise RuntimeError(f"{META} leads everything")


def failover(options):
    """The gap in appends when the primary fails"""
    gaps = {"`kill -9`": [], "silent (SIGSTOP)": []}
    with HyDFS(options, 4) as log:
        for turn in range(1 if options.short else 5):
            for what, number_of in (("`kill -9`", signal.SIGKILL), ("silent (SIGSTOP)", signal.SIGSTOP)):
                name, leader = leader_away(log, f"gap{turn}{number_of}-")
                client = subprocess.Popen(log.ask("append", name, 4, 1, RECORD_BYTES, 6), stdout=subprocess.PIPE, text=True)
                time.sleep(0.7)
                log.cluster.signal(leader, number_of)
                gaps[what].append(last_json(client.communicate()[0])["gap_ms"] / 1000)
                if number_of == signal.SIGKILL:
                    log.cluster.run("dev", "start", leader)
                else:
                    log.cluster.signal(leader, signal.SIGCONT)
                log.cluster.await_all_alive()
    rows = [[what, number(median(values)), number(max(values)), verdict(max(values), goal, False)]
            for (what, values), goal in zip(gaps.items(), (0.5, 4))]
    yield "The longest time in which none of four clients of a file had an append answered, s.\n\n" + \
        table(["its primary", "median", "most", "goal, for the most"], rows)


def command_gap(options):
    """The gap in appends by command when a node fails"""
    yield measure_gaps(options.binary, 1 if options.short else 5)


# ---- merge, many files

def merges(options):
    """Merge"""
    rows, size = [], 100_000 if options.short else 4_000_000
    with HyDFS(options, 4) as log:
        path = os.path.join(log.local, "part")
        with open(path, "wb") as file:
            file.write(os.urandom(size))
        for appenders in (1, 2, 5, 10):
            first, second = [], []
            for turn in range(1 if options.short else 3):
                name = f"merged{appenders}-{turn}"
                log.make(name)
                jobs = [subprocess.Popen([options.binary, "fs", "append", "-q", name, path, "--node", log.cluster.names[i % 4]],
                                         env=log.cluster.environment) for i in range(appenders)]
                if any(job.wait() for job in jobs):
                    raise RuntimeError("an append failed")
                for times in (first, second):
                    times.append(timed(options.binary, "fs", "merge", "-q", name, env=log.cluster.environment) * 1000)
            rows.append([str(appenders), shown(first), shown(second)])
        start = [timed(options.binary, "fs", "stat", "log", env=log.cluster.environment) * 1000 for _ in range(5)]
    yield f"ms of `rainstorm fs merge` after that many clients appended {size / 1e6:.3g} MB each at once; " \
        f"`fs stat` takes {number(median(start))} ms.\n\n" + table(["appenders", "first: median / most", "second"], rows)


def resident(log):
    pages = 0
    for name in log.cluster.names:
        with open(f"/proc/{log.cluster.pid(name)}/statm", encoding="ascii") as file:
            pages += int(file.read().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / len(log.cluster.names)


def many_files(options):
    """Many files"""
    rows, made = [], 0
    with HyDFS(options, 3) as log:
        names = output_of(options.client, "groups").splitlines()
        for name in names:  # the first file of a group gives it its record
            log.make(name)
        before = resident(log)
        for files in (100, 1000) if options.short else (1000, 100_000):
            begin = time.monotonic()
            subprocess.run(log.ask("create", f"many{files}-", files - made, RECORD_BYTES), check=True)
            took = since(begin)
            memory = (resident(log) - before) / files
            lists = [timed(options.binary, "fs", "ls", "--json", env=log.cluster.environment) for _ in range(3)]
            rows.append([f"{files:,}", number((files - made) / took), number(memory), shown(lists)])
            made = files
    yield f"Files of {RECORD_BYTES} bytes on 3 nodes, each of which stores all of them.\n\n" + \
        table(["files", "created a second", "bytes of a node's memory for each", "`fs ls`, seconds: median / most"], rows)


INTRODUCTION = """\
# HyDFS

Written by `./dev bench hydfs` on {date}; commit {commit}, load {load} on {cores} cores when it began. Real processes on loopback, with
all their replicas on one disk, which all of them share with their clients' cores; contestants take turns. Peers: {peers}.
"""

PARTS = (bandwidth, records, appends, transfers, copies, failover, command_gap, merges, many_files)


def main():
    return measure_parts(PARTS, arguments(), INTRODUCTION, REPORT, peers=peer_versions())


if __name__ == "__main__":
    sys.exit(main())
