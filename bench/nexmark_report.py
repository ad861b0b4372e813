"""Turns the runs of the Nexmark queries into tables, verdicts on the targets, and the plot."""
from __future__ import annotations

from dataclasses import dataclass
from statistics import geometric_mean, median

from nexmark_queries import QUERIES
from nexmark_runs import Run
from plots import paired_bars
from report import number, spread, table

Samples = dict[str, list[float]]


def verdict(target: str, is_met: bool, found: str) -> str:
    return f"Target: {target}. **{'Met' if is_met else 'Missed'}**: {found}."


def peak(runs: list[Run]) -> float:
    return max(run.megabytes for run in runs)


@dataclass
class Race:
    """One query on both engines."""
    name: str
    ours: list[Run]
    flink: list[Run]

    @property
    def is_bound(self) -> bool:
        """Whether Flink was cancelled, so that the true ratio is higher."""
        return not all(run.finished for run in self.flink)

    @property
    def speed_ratio(self) -> float:
        return median(run.seconds for run in self.flink) / median(run.seconds for run in self.ours)

    def samples(self) -> Samples:
        flink = "Flink, cancelled" if self.is_bound else "Flink"
        return {f"{self.name}: RainStorm [s]": [run.seconds for run in self.ours],
                f"{self.name}: RainStorm [MB]": [run.megabytes for run in self.ours],
                f"{self.name}: {flink} [s]": [run.seconds for run in self.flink],
                f"{self.name}: {flink} [MB]": [run.megabytes for run in self.flink]}


def rates(runs: list[Run], events: int) -> str:
    """In millions of events per second."""
    return ("" if all(run.finished for run in runs) else "< ") + spread([events / run.seconds / 1e6 for run in runs])


def comparison(races: list[Race], events: int) -> str:
    return table(["query", "RainStorm, M events/s", "Flink, M events/s", "ratio", "RainStorm, MB", "Flink, MB", "Flink, cores"],
                 [[f"{race.name} {QUERIES[race.name].title}", rates(race.ours, events), rates(race.flink, events),
                   "> " * race.is_bound + number(race.speed_ratio), number(peak(race.ours)), number(peak(race.flink)),
                   f"{median(run.cores for run in race.flink):.1f}"] for race in races])


def mean_verdict(races: list[Race], wanted: float) -> str:
    mean = geometric_mean(race.speed_ratio for race in races)
    return verdict(f"{wanted} × Flink in the geometric mean", mean >= wanted,
                   f"{'more than ' * any(race.is_bound for race in races)}{number(mean)} ×")


def memory_verdict(races: list[Race]) -> str:
    """The JVM keeps memory from earlier queries, so a query is not compared with Flink's peak in the same query."""
    ours, flink = [peak(race.ours) for race in races], [peak(race.flink) for race in races]
    typical, highest = geometric_mean(ours) / min(flink), max(ours) / max(flink)
    above = ", ".join(race.name for race in races if peak(race.ours) > min(flink) / 4) or "no query"
    return verdict("a quarter of Flink's memory", max(typical, highest) <= 0.25,
                   f"RainStorm's geometric mean is {typical:.0%} of Flink's lowest peak, and its highest peak is {highest:.0%} "
                   f"of Flink's highest. It exceeds a quarter of Flink's lowest in {above}")


def process_verdicts(races: list[Race]) -> list[str]:
    slowest = min(races, key=lambda race: race.speed_ratio)
    found = f"the lowest is {slowest.name}, with {'more than ' * slowest.is_bound}{number(slowest.speed_ratio)} ×"
    return [mean_verdict(races, 8), verdict("no query below 2 ×", slowest.speed_ratio >= 2, found), memory_verdict(races)]


def plot(samples: Samples, events: int) -> str:
    """Draws the samples of the comparison in one process."""
    rows, ratios = [], []
    for name, query in QUERIES.items():
        if ours := samples.get(f"{name}: RainStorm [s]"):
            cancelled = samples.get(f"{name}: Flink, cancelled [s]")
            seconds = median(ours), median(cancelled or samples[f"{name}: Flink [s]"])
            ratios.append(seconds[1] / seconds[0])
            rows.append((f"{name} {query.title}", *seconds, f"{'> ' if cancelled else ''}{ratios[-1]:.1f} ×"))
    return paired_bars(f"Nexmark, exactly once: {geometric_mean(ratios):.1f} × as fast as Flink in the geometric mean",
                       f"seconds for {events / 1e6:g} million events (shorter is better)", ("RainStorm", "Flink SQL"), rows)
