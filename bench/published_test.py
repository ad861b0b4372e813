#!/usr/bin/env python3
"""Tests Nexmark's means, and that the README, the page of results and the plot state what the published samples give."""
import json
import os
import re
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import guard  # noqa: E402
from nexmark import CONTEST_EVENTS, PLOT  # noqa: E402
from nexmark_report import Ratio, mean_of, means, plot, ratios_of  # noqa: E402
from parts import block_pattern  # noqa: E402
from place import ROOT  # noqa: E402
from scale_simulated import charts  # noqa: E402


def read(name):
    return Path(ROOT, name).read_text(encoding="utf-8")


def published(key):
    return json.loads(read(guard.SAMPLES))[key]["samples"]


class Means(unittest.TestCase):
    SAMPLES = {"q0: RainStorm [s]": [1, 1, 9], "q0: Flink [s]": [2], "q8: RainStorm [s]": [1], "q8: Flink [s]": [8],
               "q6: RainStorm [s]": [1], "q9: RainStorm [s]": [1], "q9: Flink [s]": [4]}

    def test_only_queries_that_both_engines_run_count(self):
        self.assertEqual(means(self.SAMPLES).splitlines()[2:],
                         ["| all | 3 | 4.0 | 2.0 (q0) | 8.0 (q8) |", "| stateless | 1 | 2.0 | 2.0 (q0) | 2.0 (q0) |",
                          "| with results that change | 1 | 4.0 | 4.0 (q9) | 4.0 (q9) |"])

    def test_a_cancelled_run_makes_the_mean_a_bound(self):
        samples = self.SAMPLES | {"q16: RainStorm [s]": [1], "q16: Flink, cancelled [s]": [5]}
        self.assertIn("| all | 4 | more than 4.2 |", means(samples))

    def test_a_bound_is_never_rounded_up(self):
        self.assertEqual([Ratio(7.49, is_bound).text() for is_bound in (True, False)], ["more than 7.4", "7.5"])


class Pages(unittest.TestCase):
    def test_the_results_have_the_means_of_their_samples(self):
        self.assertIn(means(published("nexmark.process")), block_pattern("nexmark.process").findall(read(guard.PAGE))[0])

    def test_the_plot_shows_the_samples(self):
        self.assertEqual(read(PLOT), plot(published("nexmark.process"), CONTEST_EVENTS))

    def test_the_plots_of_simulated_clusters_show_the_samples(self):
        for name, svg in charts(published("scale.simulated")).items():
            self.assertEqual(read(f"docs/operating/{name}"), svg)

    def test_the_headline_is_the_published_mean(self):
        ratios, readme = ratios_of(published("nexmark.process")), " ".join(read("README.md").split())
        self.assertIn(f"{len(ratios)} of the 23 queries", readme)
        self.assertIn(f"**{mean_of(list(ratios.values())).text()} times as fast as Flink SQL**", readme)

    def test_the_readme_states_the_published_ratios_of_tpch(self):
        readme = " ".join(read("README.md").split())
        csv, parquet = re.findall(r"takes \*\*([\d.]+) times DuckDB's time\*\*\. The worst query is \w+, with (\d+(?:\.\d+)?)",
                                  " ".join(read(guard.PAGE).split()))[:2]
        self.assertIn(f"on CSV, geometric mean | DuckDB | {1 / float(csv[0]):.1f}×", readme)
        self.assertIn(f"{parquet[0]} times as fast, and our worst query {parquet[1]} times", readme)

    def test_the_results_name_no_targets(self):
        self.assertEqual(re.findall(r"\b(?:[Tt]argets?|Met|Missed)\b", read(guard.PAGE)), [])


if __name__ == "__main__":
    unittest.main()
