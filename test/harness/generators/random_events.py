"""Seeded random partitions of events, and jobs with windows, joins and `dedup within`, with the SQL that gives the same rows.

The SQL reads the rows from the tables l and r, and the fixed windows from w0 and w1. Those tables have a late row only if the job
has windows, and then with the watermark that it met. Windows and lateness are computed here from their definitions in
docs/reference/details/time.md.
"""
from __future__ import annotations

import bisect
import itertools
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from zoneinfo import ZoneInfo

from harness.generators.random_rows import Expressions, Row, random_table

EPOCH, HOUR, DAY = datetime(1970, 1, 1), timedelta(hours=1), timedelta(days=1)
Partitions = list[list[Row]]
Window = tuple[datetime, datetime]
BOUNDS = {"window_start": "time", "window_end": "time"}
# Each with a day on which its clocks change. Lord Howe moves by half an hour, and Sao Paulo changed at midnight.
CHANGES = [("Europe/Oslo", datetime(2026, 3, 29)), ("Europe/Oslo", datetime(2026, 10, 25)),
           ("America/New_York", datetime(2026, 11, 1)), ("Australia/Lord_Howe", datetime(2026, 4, 5)),
           ("America/Sao_Paulo", datetime(2018, 11, 4)), ("America/Sao_Paulo", datetime(2018, 2, 18))]
TICKS = 240  # The times of a case span about so many of its ticks.


def spelled(span: timedelta) -> str:
    units = {"d": DAY, "h": HOUR, "s": timedelta(seconds=1), "ms": timedelta(milliseconds=1)}
    return next(f"{span // unit}{name}" for name, unit in units.items() if not span % unit) if span else "0s"


def interval(span: timedelta) -> str:
    return f"INTERVAL {span // timedelta(milliseconds=1)} MILLISECONDS"


def random_partitions(pick: random.Random, count: int, start: datetime, tick: timedelta) -> Partitions:
    """Rows with the event time `moment` and the key `u`. Most times are whole ticks, so that they often meet a border."""
    rows, disorder = random_table(pick.getrandbits(32), count), pick.choice([0, 3, 12, 60])
    partitions: Partitions = [[] for _ in range(pick.randrange(1, 5))]
    shares = [pick.choice([1, 1, 8]) for _ in partitions]
    for number, row in enumerate(rows):
        moment = start + (number * TICKS // count - pick.randint(0, disorder) + pick.choices([0, 70], [200, 1])[0]) * tick
        nudge = timedelta(milliseconds=pick.choice([0, 0, 0, 0, -1, 1]))
        key = None if pick.random() < 0.05 else pick.randrange(count // 4)
        pick.choices(partitions, shares)[0].append(row | {"moment": moment + nudge, "u": key})
    return partitions


def confirmed_times(rows: list[Row], delay: timedelta) -> Iterator[tuple[datetime, bool]]:
    """Yields the confirmed time after each row from the second on, and whether a jump still awaits its confirmation.

    Two rows confirm a step, and 17 a jump (T2)."""
    pairs = [min(a["moment"], b["moment"]) for a, b in zip(rows, rows[1:])]
    micro = timedelta(microseconds=1)
    reached, usual_micros = pairs[0] if pairs else EPOCH, 60_000_000
    jump: list[datetime] = []

    def step_to(time: datetime) -> None:
        nonlocal reached, usual_micros
        usual_micros += int((max(0, (time - reached) // micro) - usual_micros) / 4)
        reached = max(reached, time)
        jump.clear()

    def is_jump(time: datetime) -> bool:
        return time - reached > max(delay, timedelta(seconds=1), 10 * usual_micros * micro)

    yield reached, False
    for time in pairs[1:]:
        if is_jump(time) and len(jump) == 15:
            step_to(min(*jump, time))
        if is_jump(time):
            jump.append(time)
        else:
            step_to(time)
        yield reached, bool(jump)


def place_to_pause(rows: list[Row], delay: timedelta) -> int:
    """Returns a number of rows near the middle after which a live partition may be quiet without changing its late rows.

    That excludes the rows of an unconfirmed jump, because two quiet seconds confirm it too (T2)."""
    places = [count for count, (_, jumps) in enumerate(confirmed_times(rows, delay), 2) if not jumps]
    return min(places, key=lambda count: abs(count - len(rows) // 2))


def late_ids(partitions: Partitions, delay: timedelta, is_late: Callable[[datetime, datetime], bool]) -> dict[int, datetime]:
    """Gives each late row its partition's watermark, which is the confirmed time less the delay (T3)."""
    late = {}
    for rows in partitions:
        reached = confirmed_times(rows, delay)
        late |= {row["id"]: time - delay for row, (time, _) in zip(rows[2:], reached) if is_late(row["moment"], time - delay)}
    return late


@dataclass
class Case:
    """Its job reads the first of `inputs`. {right} in a stage stands for the source of the second."""
    pick: random.Random
    size: int
    zone: str = ""
    start: datetime = datetime(2026, 3, 1)
    tick: timedelta = timedelta(seconds=1)
    delay: timedelta | None = None
    inputs: list[Partitions] = field(default_factory=list)
    late: list[dict[int, datetime]] = field(default_factory=list)  # The result of late_ids() for each input.
    takes_late_rows: bool = False  # They count in the windows that end after their watermark.
    windows: list[list[Window]] = field(default_factory=list)
    stages: list[str] = field(default_factory=list)
    sql: str = ""
    kinds: dict[str, str] = field(default_factory=dict)  # How each column of the result is compared.
    keys: list[str] = field(default_factory=list)        # The columns that identify a row.

    def span(self, *ticks: int) -> timedelta:
        return self.pick.choice(ticks) * self.tick

    def tasks(self) -> str:
        return self.pick.choice(["", "", "1x ", "2x ", "3x "])

    def delay_option(self) -> str:
        return "" if self.delay is None else f" delay={spelled(self.delay)}"

    def add_input(self, windows: list[Window] | None = None) -> None:
        """With windows, a row is late once the first of its windows has ended; otherwise, if it is before the watermark."""
        ends = [end for _, end in windows or []]

        def is_late(time: datetime, watermark: datetime) -> bool:
            return ends[bisect.bisect_right(ends, time)] <= watermark if ends else time < watermark

        self.inputs.append(random_partitions(self.pick, self.size, self.start, self.tick))
        self.takes_late_rows = bool(windows)
        self.late.append({} if self.delay is None else late_ids(self.inputs[-1], self.delay, is_late))

    def add_fixed_window(self, on: str) -> str:
        """Adds the stage, and returns the name of the table of its windows."""
        # With a zone, a tick is an hour, and no border falls into an hour that is repeated.
        step = self.span(6, 12, 24, 24) if self.zone else self.span(1, 2, 5, 10, 30)
        size = self.pick.choice([step, step, 2 * step, 5 * step, step + self.span(6, 12)])
        offset = self.pick.choice([0, 0, 1]) * (4 * HOUR if self.zone else self.pick.choice([-1, 1, 3]) * step / 5)
        zone, first = ZoneInfo(self.zone or "UTC"), (self.start - 2 * TICKS * self.tick - EPOCH) // step

        def instant(wall: datetime) -> datetime:
            return wall.replace(tzinfo=zone).astimezone(timezone.utc).replace(tzinfo=None)

        starts = (EPOCH + offset + number * step for number in range(first, first + 5 * TICKS * self.tick // step))
        self.windows.append([(instant(start), instant(start + size)) for start in starts])
        self.stages.append(f"window {spelled(size)}{f' every {spelled(step)}' * (step != size)} on {on}"
                           f"{f' offset={spelled(offset)}' * bool(offset)}"
                           f"{self.delay_option() * (not self.stages)}{f' zone={self.zone}' * bool(self.zone)}")
        return f"w{len(self.windows) - 1}"

    def add_keys(self, *choices: list[str]) -> list[str]:
        """`by` may come before or after the window that has just been added."""
        keys = self.pick.choice(choices)
        if keys:
            self.stages.insert(len(self.stages) - self.pick.randrange(2), "by " + ", ".join(keys))
        return keys

    def add_stats(self, rows: str, keys: list[str], aggregates: dict[str, tuple[str, str, str]]) -> None:
        """An aggregate is given as the job spells it, as SQL spells it, and by its kind."""
        self.keys = [*BOUNDS, *keys]
        self.stages.append(f"{self.tasks()}stats " + ", ".join(f"{name} = {ours}" for name, (ours, _, _) in aggregates.items()))
        results = [f"{theirs} AS {name}" for name, (_, theirs, _) in aggregates.items()]
        self.sql = f"SELECT {', '.join(self.keys + results)} FROM ({rows}) GROUP BY {', '.join(self.keys)}"
        self.kinds = (BOUNDS | {key: "text" if key == "k" else "int" for key in keys}
                      | {name: kind for name, (_, _, kind) in aggregates.items()})

    def add_select(self, kinds: dict[str, str]) -> None:
        self.kinds, self.keys = kinds, list(kinds)
        self.stages.append("select " + ", ".join(kinds))


COUNT = {"n": ("count()", "count(*)", "int")}
KEYS = [[], ["k"], ["g"], ["u"], ["k", "g"]]


def in_windows(rows: str, time: str, windows: str) -> str:
    return f"SELECT * FROM {windows} JOIN ({rows}) ON {time} >= window_start AND {time} < window_end"


def in_open_windows(rows: str, windows: str) -> str:
    return in_windows(rows, "moment", windows) + " AND coalesce(watermark < window_end, true)"


def fixed_windows(case: Case) -> tuple[str, list[str]]:
    """Returns the SQL of the rows with their windows, and the keys."""
    windows = case.add_fixed_window("moment")
    case.add_input(case.windows[0])
    return in_open_windows("FROM l", windows), case.add_keys(*KEYS)


def sessions(case: Case) -> tuple[str, list[str]]:
    gap = case.span(1, 2, 5, 20)
    case.stages.append(f"window session {spelled(gap)} on moment{case.delay_option()}")
    case.add_input()
    keys = case.add_keys(*KEYS)
    same = ", ".join(keys) or "true"
    starts = f"SELECT *, moment >= lag(moment) OVER (PARTITION BY {same} ORDER BY moment) + {interval(gap)} AS opens FROM l"
    numbered = f"SELECT *, count(*) FILTER (opens) OVER (PARTITION BY {same} ORDER BY moment) AS session FROM ({starts})"
    return (f"SELECT *, min(moment) OVER one AS window_start, max(moment) OVER one + {interval(gap)} AS window_end "
            f"FROM ({numbered}) WINDOW one AS (PARTITION BY {same}, session)"), keys


def any_windows(case: Case) -> tuple[str, list[str]]:
    return sessions(case) if not case.zone and case.pick.random() < 0.35 else fixed_windows(case)


def aggregates(case: Case) -> None:
    chosen = {f"a{number}": Expressions(case.pick).aggregate() for number in range(case.pick.randrange(4))}
    if case.pick.random() < 0.4:  # These values depend only on the time, because the order of producers decides ties.
        ms = "epoch_ms(moment::timestamp)"
        chosen |= {"opening": (f"first({ms})", f"min({ms})", "int"), "closing": (f"last({ms})", f"max({ms})", "int"),
                   "few": (f"string_agg({ms}, ' ', 3)", f"array_to_string(list({ms} ORDER BY moment)[:3], ' ')", "text")}
    case.add_stats(*any_windows(case), chosen | COUNT)


def single_aggregate(case: Case) -> None:
    rows, keys = any_windows(case)
    verb, name, sql = case.pick.choice([("count", "count", "count(*)"), ("sum id", "sum_id", "sum(id)"),
                                        ("max id", "max_id", "max(id)")])
    case.add_stats(rows, keys, {name: ("", sql, "int")})
    case.stages[-1] = case.tasks() + verb


def filled_windows(case: Case) -> None:
    rows, keys = fixed_windows(case)
    kind, empty = case.pick.choice([("zero", "0"), ("null", "NULL"), ("previous", "n")])
    count, step = case.pick.choice([1, 3, 40]), case.windows[0][1][0] - case.windows[0][0][0]
    case.stages = [stage + f" fill={kind} for={spelled(count * step)}" * stage.startswith("window") for stage in case.stages]
    case.add_stats(rows, keys, COUNT)
    case.sql = (f"WITH every AS (SELECT *, row_number() OVER (ORDER BY window_end) AS place FROM w0), "
                f"known AS (FROM ({case.sql}) JOIN every USING (window_start, window_end)) "
                f"SELECT {', '.join(['w.window_start', 'w.window_end', *keys])}, if(w.place = r.place, n, {empty}) AS n "
                f"FROM every w JOIN known r ON w.place BETWEEN r.place AND r.place + {count} "
                f"WHERE w.place <= (SELECT max(place) FROM known) "
                f"QUALIFY row_number() OVER (PARTITION BY {', '.join(['w.place', *keys])} ORDER BY r.place DESC) = 1")


def row_windows(case: Case) -> None:
    """Its aggregates do not depend on the order of rows that have the same time."""
    count = case.pick.choice([1, 3, 10, 100])
    case.stages.append(f"window {count} rows on moment{case.delay_option()}")
    case.add_input()
    keys = case.add_keys(*KEYS)
    same = ", ".join(keys) or "true"
    numbered = f"SELECT *, row_number() OVER (PARTITION BY {same} ORDER BY moment) - 1 AS place FROM l"
    rows = (f"SELECT *, place // {count} * {count} AS window_start, "
            f"max(place) OVER (PARTITION BY {same}, place // {count}) + 1 AS window_end FROM ({numbered})")
    case.add_stats(rows, keys, COUNT | {"total": ("sum(epoch_ms(moment::timestamp))", "sum(epoch_ms(moment))", "int")})
    case.kinds |= dict.fromkeys(BOUNDS, "int")


def filled_or_row_windows(case: Case) -> None:
    case.pick.choice([filled_windows, row_windows])(case)


def top_rows(case: Case) -> None:
    rows, keys = any_windows(case)
    limit, column, direction = case.pick.randrange(1, 5), case.pick.choice("gidt"), case.pick.choice(["asc", "desc"])
    ties = case.pick.random() < 0.3
    case.stages.append(f"top {limit} {column} {direction}{' ties' if ties else ', id asc'}")
    case.sql = (f"FROM ({rows}) QUALIFY rank() OVER (PARTITION BY {', '.join([*BOUNDS, *keys])} "
                f"ORDER BY {column} {direction} NULLS LAST{', id' * (not ties)}) <= {limit}")
    case.add_select(BOUNDS | {"id": "int", "s": "text"})


def within_each_window(case: Case) -> None:
    """A second stage takes the results of each window."""
    case.add_stats(*fixed_windows(case), COUNT)
    if case.pick.random() < 0.5:
        case.stages.append("top 2 n ties")
        case.sql = f"FROM ({case.sql}) QUALIFY rank() OVER (PARTITION BY window_start ORDER BY n DESC) <= 2"
    else:
        case.stages.append("by window_start, window_end")
        case.add_stats(case.sql, [], {"groups_": COUNT["n"], "most": ("max(n)", "max(n)", "int")})


def stacked_windows(case: Case) -> None:
    """No result of the first window may be late for the second (T7)."""
    rows, keys = any_windows(case)
    case.add_stats(rows, keys, COUNT)
    bound = case.pick.choice(["window_end"] if "session" in " ".join(case.stages) else list(BOUNDS))
    results = f"SELECT {', '.join([*keys, 'n'])}, {bound} AS moment FROM ({case.sql})"
    rows = in_windows(results, "moment", case.add_fixed_window(bound))
    case.add_stats(rows, case.add_keys([], keys), {"parts": COUNT["n"], "total": ("sum(n)", "sum(n)", "int")})


def count_in_windows(case: Case) -> None:
    """Follows a join or dedup, none of whose rows may be late for the window (T7)."""
    rows = in_windows(case.sql, "moment", case.add_fixed_window("moment"))
    case.add_stats(rows, [], COUNT | {"total": ("sum(id)", "sum(id)", "int")})


def join(case: Case) -> None:
    pick = case.pick
    left, bound = pick.choice(["", "left "]), pick.choice(["none", "within", "within", "window"])
    keys = pick.choice([["u"], ["u"], ["u", "g"], ["id"]] + [["k", "g"]] * (case.size < 1000))
    same, within, sides = " AND ".join(f"a.{key} = b.{key}" for key in keys), "", ["FROM l", "FROM r"]
    if bound == "none":
        case.delay = None
    elif bound == "within":
        reach = case.span(1, 4, 30)
        within = f" within {spelled(reach)} of moment{case.delay_option()}"
        same += f" AND b.moment BETWEEN a.moment - {interval(reach)} AND a.moment + {interval(reach)}"
    else:
        windows = case.add_fixed_window("moment")
        sides = [in_open_windows(side, windows) for side in sides]
        same += " AND a.window_start = b.window_start"
    for _ in sides:
        case.add_input(case.windows[0] if case.windows else None)
    right = "{right}"
    if case.delay is None and pick.random() < 0.4:
        right, sides[1] = "({right} | where (i > 5))", f"FROM ({sides[1]}) WHERE i > 5"
    case.stages.append(f"{case.tasks()}join {left}{right} as other on {', '.join(keys)}{within}")
    case.sql = f"SELECT a.*, b.id AS partner, b.s AS words FROM ({sides[0]}) a {left}JOIN ({sides[1]}) b ON {same}"
    if bound == "within" and pick.random() < 0.4:
        count_in_windows(case)
    else:
        case.stages.append("set partner = other.id, words = other.s")
        case.add_select((BOUNDS if case.windows else {}) | {"id": "int", "k": "text", "partner": "int", "words": "text"})


def dedup(case: Case) -> None:
    keys, reach = case.pick.choice(KEYS[1:]), case.span(1, 4, 30)
    case.stages.append(f"{case.tasks()}dedup {', '.join(keys)} within {spelled(reach)} of moment{case.delay_option()}")
    case.add_input()
    last_kept: dict[tuple[object, ...], datetime] = {}
    kept = []
    for row in sorted(itertools.chain(*case.inputs[0]), key=lambda row: row["moment"]):  # Ties stay in the order of the input.
        key = tuple(row[name] for name in keys)
        if row["id"] not in case.late[0] and (key not in last_kept or row["moment"] > last_kept[key] + reach):
            last_kept[key] = row["moment"]
            kept.append(row["id"])
    case.sql = f"FROM l WHERE id IN (SELECT unnest({kept}))"
    if case.pick.random() < 0.3:
        count_in_windows(case)
    else:
        case.add_select({"id": "int", "s": "text"})


SHAPES = [aggregates, join, top_rows, dedup, stacked_windows, aggregates, join, within_each_window, single_aggregate, join,
          aggregates, filled_or_row_windows]


def random_case(seed: int, size: int) -> Case:
    """Each input has `size` rows."""
    case = Case(random.Random(seed), size)
    if case.pick.random() < 0.2:
        case.zone, change = case.pick.choice(CHANGES)
        case.start, case.tick = change - TICKS // 2 * HOUR, HOUR
    else:
        case.tick = case.pick.choice([timedelta(milliseconds=50), timedelta(seconds=1), timedelta(minutes=1)])
    case.delay = None if case.pick.random() < 0.3 else case.span(0, 2, 5, 20)
    SHAPES[seed % len(SHAPES)](case)
    return case
