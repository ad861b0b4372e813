"""The tables of tpch_views.py."""
from __future__ import annotations

from collections.abc import Iterable
from statistics import geometric_mean, median

from bench.method.report import number, table
from bench.views.tpch_runs import MEASURES, Outcome

Outcomes = dict[str, Outcome]  # By query.
Race = dict[str, Outcomes]     # By contestant. This build is the first.


def values_of(outcomes: Outcomes, measure: str) -> dict[str, float]:
    return {query: outcome.figures[measure] for query, outcome in outcomes.items() if measure in outcome.figures}


def ratios_of(outcomes: Outcomes, others: Outcomes, measure: str) -> dict[str, float]:
    divisors = values_of(others, measure)
    return {query: value / divisors[query] for query, value in values_of(outcomes, measure).items() if query in divisors}


def greatest(values: dict[str, float]) -> str:
    query = max(values, key=values.__getitem__)
    return f"{number(values[query])} ({query})"


def summary(values: dict[str, float]) -> list[str]:
    return [number(geometric_mean(values.values())), number(median(values.values())), greatest(values)] if values else [""] * 3


def shares(race: Race, measures: Iterable[str] = MEASURES) -> str:
    """Compares the first contestant with the last, if there are two, on the queries that both have finished."""
    ours, theirs = list(race.values())[0], list(race.values())[-1]
    has_share, is_one_job, lines = len(race) > 1, len(ours) == 1, []
    for measure in measures:
        if ratios := ratios_of(ours, theirs, measure):
            line = [MEASURES[measure]]
            for outcomes in race.values():
                values = [outcomes[query].figures[measure] for query in ratios]
                line.append(number(geometric_mean(values)) + ("" if is_one_job else f"; {number(median(values))}"))
            lines.append(line + (summary(ratios)[:1 if is_one_job else 3] if has_share else []))
    head = ["share"] if is_one_job else ["share, geometric mean", "share, median query", "greatest share"]
    return table(["" if is_one_job else "geometric mean; median query", *race, *(head if has_share else [])], lines)


def by_query(race: Race) -> str:
    """Each cell has the figures of all contestants."""
    ours = next(iter(race.values()))
    measures = [measure for measure in MEASURES if values_of(ours, measure)]
    lines = [[query, *(" / ".join(number(each[query].figures[measure]) if measure in each[query].figures else "–"
                                  for each in race.values()) for measure in measures)] for query in ours]
    return table([" / ".join(race), *measures], lines)


def growth(race: Race, smaller: Race, measures: Iterable[str]) -> str:
    """Compares each contestant with its own figures in another race."""
    lines = [[MEASURES[measure], name, *summary(ratios)] for measure in measures for name in race
             if (ratios := ratios_of(race[name], smaller[name], measure))]
    return table(["", "", "ratio, geometric mean", "ratio, median query", "greatest ratio"], lines)


def remarks(race: Race) -> str:
    lines = [f"{name}, {query}: {' '.join(outcome.remark.split()).rstrip('.')}." for name, outcomes in race.items()
             for query, outcome in outcomes.items() if outcome.remark] or ["No query was refused, and all have DuckDB's rows."]
    if empty := [view for outcome in next(iter(race.values())).values() for view in outcome.empty_views]:
        lines.append(f"No row satisfies {', '.join(dict.fromkeys(empty))} at this scale.")
    return "\n".join(f"* {line}" for line in lines)
