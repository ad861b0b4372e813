#include "lifecycle/job_change.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "plan/plan.h"

namespace rs {
namespace {
struct Planned {
  JobIdentity identity;
  Graph graph;
  ComparedJob version() const { return {identity, graph}; }
};

Planned planned(const std::string& stages, PlanOptions options = {}, const std::string& sink = "file:out",
                uint32_t revision = kCurrentRevision) {
  StatusOr<JobSpec> job = parse_job("file:in | " + stages + " > " + sink);
  RS_CHECK(job.ok(), "the test's job parses");
  job->revision.number = revision;
  fix_parallelism(nullptr, 2, &*job);
  options.state = true;
  options.sources = 2;
  StatusOr<JobPlan> plan = plan_job(*job, {{.files = {{.path = "/in"}}}}, options);
  RS_CHECK(plan.ok() && plan->segments.size() == 1, "the test's job can be planned");
  return {identity_of(*job, "/"), std::move(plan->segments[0])};
}

Planned in_revision_0(const std::string& stages) { return planned(stages, {}, "file:out", 0); }

// The changes, or the reason for the refusal.
std::string outcome(const Planned& before, const Planned& after) {
  const StatusOr<JobChange> change = compare_jobs(before.version(), after.version());
  if (change.ok()) return absl::StrJoin(change->lines, "; ");
  RS_CHECK(error_id(change.status()) == ErrorId::kUpdateRefused, "a comparison fails in only one way");
  return "refused: " + report_of(change.status()).message;
}
std::string outcome(const std::string& before, const std::string& after) {
  return outcome(planned(before), planned(after));
}

// The compiler of SQL writes such stages.
std::string with_measure(const std::string& argument, const std::string& key = "lower(k)") {
  return "parse json | select k = " + key + ", value = " + argument + " | by k | builtin stats sum = sum(value)";
}

TEST(JobChange, AGeneratedNameKeepsItsExpression) {
  EXPECT_EQ(outcome(with_measure("a * 2"), with_measure("a * 3")),
            "refused: the job has state for sum((a * 2)), which would go to sum((a * 3))");
  EXPECT_EQ(outcome(with_measure("a"), with_measure("a", "upper(k)")),
            "refused: the job has state for the key lower(k), which would go to upper(k)");
  for (const char* other :
       {"nullif(a, 5) / b", "a / nullif(b, 1)", "case when b > 0 then a / b end", "case when a != 0 then a / b end",
        "coalesce(a / nullif(b, 0), 1)", "cast_integer(a) / b", "b / a"})
    EXPECT_TRUE(outcome(with_measure("a / b"), with_measure(other)).starts_with("refused")) << other;
}

TEST(JobChange, AGuardNeitherRoundsNorMovesAState) {
  for (const char* rounded : {"try_cast_integer(a)", "try_cast_decimal(a, 10, 0)", "coalesce(try_cast_float(a), 1)"})
    EXPECT_TRUE(outcome(with_measure("a"), with_measure(rounded)).starts_with("refused")) << rounded;
  const auto pair = [](const std::string& first, const std::string& second) {
    return "parse json | select a = " + first + ", a_2 = " + second + " | builtin stats sum = sum(a), sum_2 = sum(a_2)";
  };
  EXPECT_TRUE(outcome(pair("a", "try_cast_float(a)"), pair("try_cast_float(a)", "a")).starts_with("refused"));
}

TEST(JobChange, ARepairKeepsTheState) {
  const std::pair<const char*, const char*> repairs[] = {{"a / b", "a / nullif(b, 0)"},
                                                         {"a / b", "coalesce(a / nullif(b, 0), 0)"},
                                                         {"a / b", "case when b != 0 then a / b end"},
                                                         {"a / b + 1", "case when b = 0 then 0 else a / b + 1 end"},
                                                         {"a", "try_cast_float(a)"},
                                                         {"a * 2", "2 * nullif(a, 'n/a')"},
                                                         {"cast_integer(a)", "try_cast_integer(a)"},
                                                         {"cast_decimal(a, 6, 2)", "cast_decimal(a, 12, 2)"}};
  for (const auto& [failing, repaired] : repairs) {
    EXPECT_TRUE(outcome(with_measure(failing), with_measure(repaired)).starts_with("replace")) << repaired;
    EXPECT_TRUE(outcome(with_measure(repaired), with_measure(failing)).starts_with("replace")) << repaired;
  }
  // The repaired argument needs a column of its own, so the other measure reads another name.
  EXPECT_TRUE(outcome("parse json | select a | builtin stats sum = sum(a), n = count(a)",
                      "parse json | select a = try_cast_float(a), a_2 = a | builtin stats sum = sum(a), n = count(a_2)")
                  .starts_with("replace"));
}

TEST(JobChange, ANameOfTheUserMayGetAnotherExpression) {
  EXPECT_EQ(
      outcome("parse json | select usd = a * 2 | stats sum(usd)", "parse json | select usd = a * 3 | stats sum(usd)"),
      "replace `select usd = a * 2` with `select usd = a * 3`");
}

TEST(JobChange, AWindowKeepsItsShapeButMayChangeItsDelay) {
  const auto job = [](const std::string& window) { return "parse json | " + window + " | by a | count"; };
  EXPECT_EQ(outcome(job("window 1m on t delay=1s"), job("window 1m on t delay=9s idle=off")),
            "replace `window 1m on t delay=1s` with `window 1m on t delay=9s idle=off`");
  for (const char* other : {"window 2m on t", "window 1m every 30s on t", "window 1m on u", "window 1m", "expire 1m",
                            "window 1m on t offset=5s", "window 1m on t fill=zero", "window 5 rows on t"})
    EXPECT_EQ(outcome(job("window 1m on t"), job(other)),
              "refused: `count` has state, so `window 1m on t` cannot change, except for delay= and idle=");
  EXPECT_EQ(outcome(job("identity"), job("window 1m")), "refused: `count` has state, so `window 1m` cannot be added");
  EXPECT_EQ(outcome(job("window 1m on t"), job("window 1m on t delay=1s")),
            "refused: `count` has state that depends on its watermark, so that cannot come from another place");
}

TEST(JobChange, AWindowKeepsItsEarlyResults) {
  const std::string job = "parse json | window 1m on t | by a | count";
  const Planned closed = planned(job, {.emit_changes = true});
  const Planned early = planned(job, {.emit_changes = true, .early_windows = true});
  EXPECT_TRUE(has_early_windows(early.graph) && !has_early_windows(closed.graph));
  EXPECT_EQ(outcome(closed, early),
            "refused: `count` cannot switch between closed windows and the early results of --emit changes");
}

TEST(JobChange, TheStageWithTheClockIsContinued) {
  const std::string rest = " | parse json | window 1m on t delay=1s | count";
  const Planned before = planned("./old" + rest), after = planned("./new" + rest);
  EXPECT_EQ(outcome(before, after), "replace `./old` with `./new`");
  EXPECT_EQ(compare_jobs(before.version(), after.version())->groups[2], 2U);
  EXPECT_EQ(compare_jobs(before.version(), planned("./new | ./more" + rest).version())->groups[3], 2U);
  EXPECT_EQ(compare_jobs(in_revision_0("./old" + rest).version(), in_revision_0("./new" + rest).version())->groups[1],
            1U);
  EXPECT_TRUE(outcome("./old" + rest, "identity" + rest).starts_with("refused: "));
}

TEST(JobChange, BothInputsOfAJoinMayChangeWhileItStoresTheSameColumns) {
  const auto job = [](const std::string& second, const std::string& columns) {
    return "parse json | where v > 0 | join (file:b | parse json" + second + ") as b on k | select " + columns;
  };
  const Planned before = planned(job("", "k, b.w")), after = planned(job(" | where w > 1", "k, b.w"));
  EXPECT_EQ(outcome(before, after), "add `where w > 1` after `parse json`");
  EXPECT_EQ(stage_sizes(after.graph).size(), 6U);
  EXPECT_TRUE(outcome(before, planned(job("", "k, b.w, b.x"))).ends_with("so the job cannot use other ones"));
  EXPECT_TRUE(outcome(before, planned("parse json | select k")).starts_with("refused: the source cannot change"));
}

TEST(JobChange, AStageWithStateKeepsItsInputs) {
  const std::string window = "window 1m on t delay=1s | count", second = "union (file:b | parse json)";
  const std::string branch = "tee (" + window + " > file:w)", twice = "tee (> result:r) | union result:r";
  const std::string refusal = "refused: `count` has state, so the sources and results that reach it cannot change";
  const auto change = [](const std::string& before, const std::string& after) {
    return outcome("parse json | " + before, "parse json | " + after);
  };
  EXPECT_EQ(change(branch + " | " + second, second + " | " + branch), refusal);
  EXPECT_EQ(change(window, twice + " | " + window), refusal);
  EXPECT_EQ(change(twice + " | " + window, window), refusal);
  EXPECT_TRUE(change("tee (top 3 t > file:w) | " + second, "union (file:b | parse json | tee (top 3 t > file:w))")
                  .ends_with("reach it cannot change"));
  const std::string between = "parse json | dedup a | " + branch + " | dedup b",
                    last = "parse json | dedup a | dedup b | " + branch;
  EXPECT_EQ(outcome(in_revision_0(between), in_revision_0(last)).substr(0, 9), "refused: ");
  EXPECT_EQ(outcome(between, last), "move a branch") << "its clock task moves with it";
  EXPECT_EQ(change(branch + " | where a > 1", "where a > 1 | " + branch), "move a branch");
}

TEST(JobChange, StatelessStepsBeforeRowStateMayChange) {
  EXPECT_EQ(outcome("parse json | by a | stats sum(b)", "parse json | where b > 1 | by a | stats sum(b)"),
            "add `where b > 1` after `parse json`");
  EXPECT_EQ(outcome("parse json | set c = b | top 3 c", "parse json | set c = b * 2 | top 3 c"),
            "replace `set c = b` with `set c = b * 2`");
  EXPECT_EQ(outcome("parse json | dedup a", "parse json | set c = 1 | dedup a"), "add `set c = 1` after `parse json`");
}

TEST(JobChange, RowStateKeepsItsMeaning) {
  for (const auto& [before, after] : std::vector<std::pair<std::string, std::string>>{
           {"parse json | by a | stats sum(b)", "parse json | by c | stats sum(b)"},
           {"parse json | stats sum(b)", "parse json | stats sum(c)"},
           {"by 1 | count", "by 1 | set n = 1 | count"},
           {"parse json | top 3 a", "parse json | set c = 1 | top 3 a"},
           {"parse json | set c = 1 | top 3 a", "parse json | set c = 1 | grep x | top 3 a"},
           {"parse json | set c = 1 | set d = 2 | top 3 a", "parse json | set c = 1 | grep x | set d = 2 | top 3 a"},
           {"parse json | select a,b | dedup", "parse json | select b,a | dedup"},
           {"parse json | select a,b | dedup", "parse json | select a,b | set c = 1 | dedup"},
           {"parse json | select a,b | distinct", "parse json | select a,b | set c = 1 | distinct"},
           {"parse json | select t,a,b | window 1m on t | distinct",
            "parse json | select t,b,a | window 1m on t | distinct"},
           {"parse csv a,b | dedup a keep=last", "parse csv b,a | dedup a keep=last"},
           {"parse json | sort a", "parse json | sort a desc"},
           {"grep a", "grep a | sort"}})
    EXPECT_TRUE(outcome(before, after).starts_with("refused: ")) << after;
}

TEST(JobChange, TheColumnsOfCsvInAnotherSystemCannotChange) {
  const auto job = [](const std::string& stages) {
    return planned("parse json | " + stages, {}, "csv:s3://bucket/x/");
  };
  EXPECT_TRUE(outcome(job("select a, b"), job("select b, c")).starts_with("refused: "));
  EXPECT_EQ(outcome(job("select a, b"), job("where a > 1 | select a, b")).find("refused"), std::string::npos);
}

TEST(JobChange, ListsWhatChanges) {
  EXPECT_EQ(outcome("grep a | count", "grep  'a' | count"), "");
  EXPECT_EQ(outcome("grep a | count", "grep b | count"), "replace `grep a` with `grep b`");
  EXPECT_EQ(outcome("grep a | ./p | count", "./q -v | count"), "remove `grep a`; replace `./p` with `./q -v`");
  EXPECT_EQ(outcome("by 1 | count", "by 1 | grep a | 3x count"),
            "add `grep a` after `by 1`; change the tasks of `3x count` from 2 to 3");
  EXPECT_EQ(outcome("grep a | grep b", "grep c | grep a | grep b"), "add `grep c` after the source");
  EXPECT_EQ(outcome(planned("./p"), planned("./p", {.rate = 50, .program_limits = {.timeout_ms = 7}})),
            "change --rate from unlimited to 50/s; change --batch-timeout from the default to 7 ms");
}

TEST(JobChange, RefusesWhatWouldMakeTheStateMeaningless) {
  EXPECT_EQ(outcome("by 1 | count", "by 2 | count"), "refused: the key of `count` cannot change from `by 1` to `by 2`");
  EXPECT_EQ(outcome("by 1 | count", "./p | count"),
            "refused: the key of `count` cannot change from `by 1` to the whole line");
  EXPECT_EQ(outcome("cut -f1 | count", "cut -f2 | count"),
            "refused: the key of `count` cannot change from the whole line after `cut -f1` to the whole line after "
            "`cut -f2`");
  EXPECT_EQ(outcome("by 1 | sum 2", "by 1 | sum 3"), "refused: `sum 2` has state, so it cannot be replaced by `sum 3`");
  EXPECT_EQ(outcome("count", "grep a"), "refused: the output cannot switch between final values and appended lines");
  EXPECT_TRUE(outcome("count | distinct", "distinct | count").ends_with("cannot be moved"));
  EXPECT_EQ(outcome("count", "count | top 3"), "add `top 3` after `count`; its state starts empty");
  EXPECT_EQ(outcome("count | top 3", "count"), "remove `top 3`, and discard its state");
  EXPECT_EQ(outcome("parse json | stats n=count()", "parse json | stats sum(a), n=count()"),
            "refused: `stats n=count()` has state, so it must keep count() in its place, and new aggregates go last");
  EXPECT_EQ(outcome(planned("count"), planned("count", {.emit_changes = true})),
            "refused: `count` cannot switch between final values and --emit changes");
  EXPECT_EQ(outcome(planned("count", {.quarantine = "/q"}), planned("count")),
            "refused: the quarantine cannot be removed");
  Planned other = planned("count");
  other.identity.sink = "file:/other";
  EXPECT_EQ(outcome(planned("count"), other), "refused: the sink cannot change from `file:/out` to `file:/other`");
  other.identity.sources = {"file:/more"};
  EXPECT_EQ(outcome(planned("count"), other), "refused: the source cannot change from `file:/in` to `file:/more`");
}

TEST(JobChange, AnOperatorKeepsItsStateUnderAnotherProgram) {
  const std::string a = "by 1 | operator ./a", b = "by 1 | operator ./b", c = "by 1 | operator ./c";
  EXPECT_EQ(outcome(a, b), "replace `operator ./a` with `operator ./b`, which keeps its state");
  EXPECT_TRUE(outcome(a, b + " | " + a).starts_with("add"));
  EXPECT_TRUE(outcome(a, "by 2 | operator ./b").starts_with("refused: the key of"));
  EXPECT_TRUE(outcome(a, "by 1 | ./a").starts_with("refused"));
  EXPECT_TRUE(outcome(a + " | " + b, b + " | " + a).ends_with("cannot be moved"));
  EXPECT_TRUE(outcome(a, b + " | " + c).ends_with("change one operator in each update"));
  EXPECT_EQ(outcome("operator ./a | count", "count"), "remove `operator ./a`") << "without keys it has no state";
}

TEST(JobChange, StateFollowsItsStageToAnotherGroup) {
  const Planned before = planned("count | top 3"),
                after = planned("./p | count | 3x grep a | top 3", {.quarantine = "/q"});
  using Groups = std::vector<std::optional<uint32_t>>;
  const std::optional<uint32_t> none;
  EXPECT_EQ(compare_jobs(before.version(), after.version()).value().groups, (Groups{0, none, 1, none, 2, none, 3}));
  EXPECT_EQ(stage_sizes(after.graph), (std::vector<uint32_t>{2, 2, 3, 1}));
}

TEST(JobChange, ANewProgramTakesOverOnlyIfTheResultIsTheNewJob) {
  const Planned before = planned("grep a | ./p | count");
  const auto program = [&](const std::string& stages) -> std::string {
    const Planned after = planned(stages);
    const std::optional<Graph> graph = with_replaced_program(before.version(), after.version());
    return graph ? graph->tasks[3].program.value_or(ProgramSpec{.argv = {"?"}}).argv[0] : "none";
  };
  EXPECT_EQ(program("grep a | ./q | count"), "./q");
  EXPECT_EQ(program("grep a | count"), "cat");
  EXPECT_EQ(program("grep b | ./q | count"), "none");
  EXPECT_EQ(program("grep a | grep b | count"), "none");
  EXPECT_EQ(program("grep a | ./q | count | ./r"), "none");
  EXPECT_EQ(program("grep a | ./p | count"), "none");
}
}  // namespace
}  // namespace rs
