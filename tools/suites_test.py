#!/usr/bin/env tools/python
# suite suites_test: tier=rotation limit=300 label=style
"""Tests the choice of suites, and runs tools/suites with the real ctest on suites that are shell commands."""
import json
import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from tools.suite_declarations import cmake_commands, declarations
from tools.suite_schedule import Record, Suite, duration_s, fitting, rotation, second_group, slowness

TOOLS = Path(__file__).resolve().parent


def suite(name, seconds, *labels, passes=0, **more):
    return Suite(name, frozenset(labels), record=Record(seconds, passes), **more)


class Schedule(unittest.TestCase):
    def test_the_estimate_follows_slots_locks_and_suites_that_run_alone(self):
        self.assertEqual(duration_s([suite(name, 100, slots=2) for name in "abcd"], 4), 200)
        self.assertEqual(duration_s([suite(name, 100, lock="servers") for name in "abc"], 4), 300)
        self.assertEqual(duration_s([suite("a", 100), suite("b", 10), suite("c", 50, runs_alone=True)], 4), 150)

    def test_a_suite_that_does_not_fit_makes_room_for_later_ones(self):
        waiting = [suite(name, seconds, lock="servers") for name, seconds in zip("abc", (60, 50, 40))]
        self.assertEqual([each.name for each in fitting(waiting, 100, 4)], ["a", "c"])
        self.assertEqual(fitting(waiting, -5, 4), [])

    def test_the_second_group_begins_with_the_linter_and_the_changed_modules(self):
        suites = [suite("other", 1, "second", "covers io"), suite("rotating", 1), suite("changed", 50, "second", "covers rows"),
                  suite("linter", 99, "second", "style")]
        self.assertEqual([each.name for each in second_group(suites, {"rows"})], ["linter", "changed", "other"])

    def test_a_slow_machine_lengthens_the_estimates_and_a_fast_one_does_not_shorten_them(self):
        self.assertEqual([slowness(times) for times in ([(10, 30), (10, 10)], [(10, 1)], [])], [2.5, 1.25, 1.25])

    def test_every_suite_comes_first_for_some_seed(self):
        suites = [suite(f"s{number}", 10) for number in range(20)]
        self.assertEqual({rotation(suites, seed)[0] for seed in range(300)}, set(suites))

    def test_a_long_suite_rotates_after_three_passes_in_a_row(self):
        record, rotates = Record(), []
        for passed in (True, True, False, True, True, True):
            record = record.after(passed, 20, 1)
            rotates.append(Suite("a", frozenset(["long"]), record=record).rotates)
        self.assertEqual(rotates, [False] * 5 + [True])
        self.assertFalse(suite("slow", 601, "long", passes=3).rotates)
        self.assertFalse(suite("special", 1, "long", "needs root", passes=3).rotates)


class Declarations(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, *comments, mode=0o755):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("#!/bin/sh\n" + "".join(f"# {comment}\n" for comment in comments))
        path.chmod(mode)

    def test_ctest_gets_what_a_new_file_declares(self):
        self.write("test/sql/new/run", "suite new: tier=core limit=40",
                   "suite new_long: tier=long limit=90 load=servers needs='a b' env=A=b", "  -- --in 'c d' {build}/e")
        self.write("test/sql/fixture.py", mode=0o644)
        self.write("test/sql/make", "no suite: it writes a fixture.")
        commands = "\n".join(cmake_commands(declarations(self.root), Path("/built"), {"new": 7, "removed": 1}))
        (self.root / "CMakeLists.txt").write_text(
            f"cmake_minimum_required(VERSION 4.4)\nproject(p NONE)\nenable_testing()\n{commands}\n")
        subprocess.run(["cmake", "-S", self.root, "-B", self.root / "b"], check=True, capture_output=True)
        listing = json.loads(subprocess.check_output(["ctest", "--test-dir", self.root / "b", "--show-only=json-v1"]))
        short, long = ({each["name"]: each["value"] for each in test["properties"]} for test in listing["tests"])
        self.assertEqual((short["LABELS"], short["TIMEOUT"], short["PROCESSORS"], short["COST"]), (["core", "sql"], 40, 2, 7))
        self.assertEqual((long["LABELS"], long["RESOURCE_LOCK"], long["ENVIRONMENT"]),
                         (["cluster", "long", "needs a b", "sql"], ["servers"], ["A=b"]))
        self.assertIn("[==[--in]==] [==[c d]==] [==[/built/e]==])", commands)

    def test_a_suite_is_never_missed_silently(self):
        self.write("test/sql/first", "suite first: tier=core limit=1")
        for comment, mode, words in (("It is a suite.", 0o755, "declares no suite"),
                                     ("suite a: tier=core limit=1", 0o644, "not executable"),
                                     ("suite first: tier=long limit=1", 0o755, "both declare"),
                                     ("suite a: limit=1", 0o755, "tier"), ("suite a: tier=fast limit=1", 0o755, "one of"),
                                     ("suite a: tier=core limit=1 lode=cpu", 0o755, "lode"),
                                     ("suite a tier=core limit=1", 0o755, "write"), ("suite", 0o755, "no declaration")):
            self.write("test/sql/second", comment, mode=mode)
            with self.subTest(comment), self.assertRaisesRegex(ValueError, f"test/sql/second.*{words}"):
                declarations(self.root)


class Runs(unittest.TestCase):
    def setUp(self):
        self.build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.times = self.build / "times"
        self.times.write_text("")

    def add(self, name, labels, script="true", seconds=None, passes=0, more=""):
        with open(self.build / "CTestTestfile.cmake", "a") as file:
            file.write(f"add_test({name} sh -c [=[echo {name} >> ran; {script}]=])\n"
                       f'set_tests_properties({name} PROPERTIES LABELS "{labels}" {more})\n')
        if seconds is not None:
            self.times.write_text(f"{self.times.read_text()}{name} {seconds} {passes}\n")

    def run_suites(self, *words, wanted=0, ci_minutes_ago=None, **variables):
        """Returns the names of the suites that ran, in order. The output is in self.said."""
        variables |= {name: value for name, value in os.environ.items() if not name.startswith(("RS_", "AWS_", "GTEST_"))}
        if ci_minutes_ago is not None:
            variables["RS_CI_START"] = str(int(time.time() - 60 * ci_minutes_ago))
        ran = self.build / "ran"
        ran.write_text("")
        done = subprocess.run([TOOLS / "suites", "--build-directory", self.build, "--times", self.times, *words],
                              env=variables, capture_output=True, text=True)
        self.said = done.stdout
        self.assertEqual(done.returncode, wanted, done.stdout + done.stderr)
        return ran.read_text().split()

    def test_ci_runs_the_core_and_then_what_fits(self):
        self.add("quick", "quick")
        self.add("core", "core", seconds=5000)
        self.add("short", "job", seconds=10)
        self.add("slow", "job", seconds=400)
        self.add("unproven", "long", seconds=1, passes=2)
        self.add("proven", "long", seconds=1, passes=3)
        self.add("special", "long;needs root", seconds=1, passes=3)
        ran = self.run_suites("--ci", ci_minutes_ago=45)
        self.assertEqual((ran[0], sorted(ran[1:])), ("core", ["proven", "short"]))
        for line in ("Not reached: slow", "needs root: special", "3 times in a row: unproven"):
            self.assertIn(line, self.said)
        self.assertEqual(self.run_suites("--ci", ci_minutes_ago=60), ["core"])
        self.assertEqual(self.run_suites(), ["quick"])

    def test_ci_starts_nothing_that_would_end_after_80_minutes(self):
        self.add("core", "core", seconds=10)
        self.add("simulator", "second", "echo 'Not reached: a part'", seconds=200)
        self.add("sanitized", "second;sanitizer", seconds=10)
        self.add("rotating", "job", seconds=1)
        self.assertEqual(self.run_suites("--ci", ci_minutes_ago=0), ["core", "simulator", "sanitized", "rotating"])
        self.assertEqual(self.run_suites("--ci", ci_minutes_ago=70), ["core", "simulator"])
        for line in ("Not reached: sanitized", "Not reached: rotating", "Not reached in simulator: a part"):
            self.assertIn(line, self.said)
        self.assertEqual(self.run_suites("--ci", ci_minutes_ago=76), ["core"])

    def test_a_slow_core_makes_ci_expect_more_of_the_same(self):
        self.add("core", "core", "sleep 1", seconds=0.1)
        self.add("simulator", "second", seconds=200)
        self.assertEqual(self.run_suites("--ci", ci_minutes_ago=70), ["core"])

    def test_the_cause_of_a_failure_is_in_the_last_40_lines(self):
        self.add("core", "core", "seq 100000; echo the cause; false")
        for number in range(30):
            self.add(f"later{number}", "job", seconds=1)
        self.run_suites("--ci", wanted=1)
        self.assertIn("  core: the cause", self.said.splitlines()[-40:])

    def test_later_cases_do_not_hide_the_one_that_has_failed(self):
        self.add("a", "quick", "seq 100; echo 'FAILED first'; echo the cause; seq 100; echo '1 of 200 failed'; false")
        self.run_suites(wanted=1)
        self.assertLessEqual({"  a: FAILED first", "  a: the cause", "  a: 1 of 200 failed"}, set(self.said.splitlines()[-40:]))

    def test_a_failure_in_the_core_fails_ci_and_its_command_repeats_it(self):
        self.add("core", "core", "echo $RS_SEED >> seeds; false")
        self.add("later", "job", seconds=1)
        self.assertEqual(self.run_suites("--ci", wanted=1), ["core", "later"])
        seed = (self.build / "seeds").read_text().strip()
        self.assertIn(f"RS_SEED={seed} ./dev test -R '^core$'", self.said)
        self.run_suites("-R", "^core$", wanted=1, RS_SEED="77")
        self.assertEqual((self.build / "seeds").read_text().split(), [seed, "77"])

    def test_only_long_runs_take_new_seeds(self):
        self.add("a", "quick;long", "echo $RS_SEED >> seeds")
        for words in ([], [], ["--long"], ["--long"]):
            self.run_suites(*words)
        first, second, *long = (self.build / "seeds").read_text().split()
        self.assertEqual(first, second)
        self.assertEqual(len({first, *long}), 3)

    def test_a_skip_fails_only_in_ci(self):
        skips = ["[  SKIPPED ] Etcd.Starts (0 ms)", "SKIPPED a.test:3: needs root", "    skipped: no cgroups",
                 "OK (skipped=1)", "5 passed, 1 skipped in 2s"]
        for number, skip in enumerate(skips):
            self.add(f"skips{number}", "quick", f"seq 5000; echo '{skip}'")
        self.add("whole", "quick", "echo '5 passed, 0 failed, 0 skipped'; echo 'caught idle-is-skipped: seed 1'")
        self.run_suites()
        self.assertIn("Not run in skips2: skipped: no cgroups", self.said)
        self.run_suites(wanted=1, ci_minutes_ago=0)
        self.assertIn("1 suites passed and 5 failed", self.said)

    def test_absent_public_data_is_printed_and_does_not_fail(self):
        self.add("case", "quick", "echo '[  SKIPPED ] PublicData.Counts (0 ms)'; echo '[  SKIPPED ] 1 test, listed below:'")
        self.add("suite", "quick", "exit 77", more="SKIP_RETURN_CODE 77")
        self.run_suites(ci_minutes_ago=0)
        self.assertIn("Not run in case: [  SKIPPED ] PublicData.Counts", self.said)
        self.assertIn("Not run in suite: its public data is absent", self.said)

    def test_an_empty_selection_is_a_failure(self):
        self.add("a", "quick")
        self.run_suites("-R", "mistyped", wanted=8)

    def test_a_missing_program_is_a_failure(self):
        (self.build / "CTestTestfile.cmake").write_text("add_test(a /no/such/program)\n")
        self.run_suites("-R", "a", wanted=1)

    def test_minutes_continue_with_the_suite_that_has_not_run_for_longest(self):
        for name in "abc":
            self.add(name, "long", "sleep 2", seconds=2, more="RUN_SERIAL ON")
        self.add("special", "long;needs root")
        ran = [self.run_suites("--long", "--minutes", "0.063") for _ in range(4)]
        self.assertEqual(ran, [["a"], ["b"], ["c"], ["a"]])
        self.assertIn("Never timed, so run each with -R: special", self.said)

    def test_recording_keeps_the_passes_and_forgets_removed_suites(self):
        self.add("good", "long", seconds=100, passes=2)
        self.add("bad", "long", "false", seconds=100, passes=3)
        self.times.write_text(self.times.read_text() + "removed 1 1\n")
        self.run_suites("--long", wanted=1)
        self.run_suites("--record")
        rows = [line.split() for line in self.times.read_text().splitlines() if not line.startswith("#")]
        self.assertEqual([(name, int(seconds) < 100, passes) for name, seconds, passes in rows],
                         [("bad", False, "0"), ("good", True, "3")])

    def test_no_process_gets_the_credentials_of_the_developer(self):
        self.add("a", "quick", "env > variables")
        self.run_suites(AWS_PROFILE="production", AWS_SECRET_ACCESS_KEY="production", PGHOST="production")
        variables = (self.build / "variables").read_text()
        self.assertNotRegex(variables, "(AWS_|PG).*=production")
        self.assertIn("AWS_ENDPOINT_URL=http://127.0.0.1:", variables)
        self.assertIn("AWS_EC2_METADATA_DISABLED=true", variables)


if __name__ == "__main__":
    unittest.main()
