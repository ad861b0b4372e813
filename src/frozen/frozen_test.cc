// Compares the plans of all revisions, and the outcomes of updates, with the recorded ones (CONTRIBUTING.md).
//
// A line of plans.txt or updates.txt has the name of a job or a pair, and then one outcome for each column. `X*3`
// stands for three columns with the outcome X. An outcome is an error code, a digest, or `-` if there is no such job.
// That of an accepted update is STATES:DIGEST, with a character for each new group of tasks: the number of the old
// group whose state it keeps, in base 36, or `.` if it keeps none. `+N` follows for each new group N whose state is
// rebuilt.
//
// SQL takes most of the time, so by default only a tenth of those jobs are compared. RS_FROZEN=all in the environment
// compares all, and RS_FROZEN=record writes the files anew.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "frozen/test_jobs.h"
#include "frozen/test_planner.h"

namespace rs::frozen {
namespace {
constexpr char kNoJob[] = "-";
using Outcomes = std::vector<std::string>;

std::string frozen_mode() {
  const char* const mode = std::getenv("RS_FROZEN");
  return mode != nullptr ? mode : "";
}

const Jobs& all_jobs() {
  static const Jobs jobs;
  return jobs;
}

std::string code_of(const Status& error) { return absl::StrFormat("RS%04d", report_of(error).row->number); }
std::string digest_of(const std::string& bytes) { return absl::StrFormat("%05x", hash64(bytes) >> 44); }

std::string outcome_of(const StatusOr<std::string>& bytes) {
  return bytes.ok() ? digest_of(*bytes) : code_of(bytes.status());
}

std::string outcome_of(const UpdateOutcome& outcome) {
  if (!outcome) return kNoJob;
  if (!outcome->ok()) return code_of(outcome->status());
  const AcceptedUpdate& update = **outcome;
  std::string states;
  for (const std::optional<uint32_t> origin : update.origins)
    states += !origin        ? "."
              : *origin < 10 ? absl::StrCat(*origin)
              : *origin < 36 ? std::string(1, static_cast<char>('a' + *origin - 10))
                             : absl::StrCat("(", *origin, ")");
  for (const uint32_t group : update.filled) absl::StrAppend(&states, "+", group);
  return states + ":" + digest_of(update.bytes);
}

std::string line_of(const std::string& name, const Outcomes& outcomes) {
  std::string line = name;
  for (auto first = outcomes.begin(); first != outcomes.end();) {
    const auto end = std::find_if(first, outcomes.end(), [&](const std::string& each) { return each != *first; });
    absl::StrAppend(&line, " ", *first, end - first > 1 ? absl::StrCat("*", end - first) : "");
    first = end;
  }
  return line + "\n";
}

// One file of records. While it is recorded, a difference is no failure.
class Records {
 public:
  struct Column {
    std::string revision, subject;
  };

  explicit Records(std::string path) : path_(std::move(path)) {
    std::ifstream file(path_);
    for (std::string line; std::getline(file, line);) {
      const std::vector<std::string> words = absl::StrSplit(line, ' ');
      for (size_t i = 1; i < words.size(); ++i) {
        const std::pair<std::string, std::string> run = absl::StrSplit(words[i], '*');
        Outcomes& outcomes = recorded_[words[0]];
        outcomes.insert(outcomes.end(), run.second.empty() ? 1 : std::stoul(run.second), run.first);
      }
    }
  }

  // Returns true if this run leaves the job or the pair out.
  bool skips(const std::string& name, bool is_sql) {
    if (!is_sql || !frozen_mode().empty() || draw(name, "is quick", 10) == 0) return false;
    recorded_.erase(name);
    return true;
  }

  void compare(const std::string& name, const std::string& text, const std::vector<Column>& columns,
               const Outcomes& now) {
    Outcomes recorded = std::move(recorded_[name]);
    recorded_.erase(name);
    if (std::ranges::count(now, kNoJob) < std::ssize(now)) lines_ += line_of(name, now);
    recorded.resize(now.size(), kNoJob);
    std::string differences;
    for (size_t i = 0; i < now.size(); ++i) {
      if (recorded[i] == now[i]) continue;
      ++changes_[absl::StrCat("revision ", columns[i].revision, recorded[i] == kNoJob ? ", not recorded" : "")];
      absl::StrAppend(&differences, "revision ", columns[i].revision, ", ", columns[i].subject, ": recorded ",
                      recorded[i], ", now ", now[i], "\n");
    }
    if (!differences.empty() && !is_recording_ && ++failures_ <= kMostShown)
      ADD_FAILURE() << name << "\n" << text << "\n" << differences;
  }

  void finish() {
    if (!recorded_.empty()) changes_["jobs that are gone, such as " + recorded_.begin()->first] = recorded_.size();
    const std::string summary = absl::StrJoin(changes_, "\n", absl::PairFormatter(": "));
    if (is_recording_) {
      EXPECT_TRUE(std::ofstream(path_) << lines_ << std::flush);
      std::cout << "Changed records of " << path_ << ":\n" << (changes_.empty() ? "none" : summary) << "\n";
    } else if (!changes_.empty()) {
      ADD_FAILURE() << "Records that differ from " << path_ << ":\n"
                    << summary << "\nCONTRIBUTING.md says when tools/record_plans may record them anew.";
    }
  }

 private:
  static constexpr size_t kMostShown = 10;
  const std::string path_;
  const bool is_recording_ = frozen_mode() == "record";
  std::map<std::string, Outcomes> recorded_;  // Those that have not been compared yet.
  std::map<std::string, size_t> changes_;
  std::string lines_;
  size_t failures_ = 0;
};

// Counts outcomes by kind, so that a test cannot go empty.
class Tally {
 public:
  void add(const std::string& group, const std::string& outcome) {
    if (outcome == kNoJob) return;
    const bool is_error = outcome.starts_with("RS");
    ++counts_[group][outcome == code_of(update_refused("")) ? "refused"
                     : is_error                             ? "invalid"
                     : absl::StrContains(outcome, '+')      ? "rebuilt"
                                                            : "accepted"];
  }

  void expect_at_least(const std::string& kind, size_t percent) {
    for (auto& [group, counts] : counts_) {
      size_t total = 0;
      for (const auto& [each, count] : counts) total += count;
      EXPECT_GE(counts[kind] * 100, total * percent) << "too few are " << kind << ": " << group;
    }
  }

  void print() const {
    for (const auto& [group, counts] : counts_)
      std::cout << group << ": " << absl::StrJoin(counts, ", ", absl::PairFormatter(" ")) << "\n";
  }

 private:
  std::map<std::string, std::map<std::string, size_t>> counts_;
};

std::string family_of(const Job& job) {
  const std::string directory = job.name.substr(0, job.name.find('/'));
  const bool is_case = !job.is_random && directory != "nexmark" && directory != "seeded";
  return (is_case ? "cases" : directory) + (job.name.ends_with(":changes") ? " with changes" : "");
}

TEST(Frozen, JobsKeepTheirPlans) {
  constexpr const char* kSubjects[] = {"identity", "graph without a state", "graph with a state", "graph on a cluster"};
  constexpr size_t kCount = std::size(kRevisions);
  std::vector<Records::Column> columns;
  for (const char* subject : kSubjects)
    for (const Revision& revision : kRevisions) columns.push_back({revision.label, subject});
  Records records("src/frozen/plans.txt");
  Tally current, families, all;
  for (const Job& job : all_jobs().jobs) {
    if (records.skips(job.name, job.is_sql)) continue;
    Outcomes outcomes(columns.size(), kNoJob);
    for (size_t i = 0; i < kCount; ++i) {
      if (!is_possible(job, kRevisions[i].rules)) continue;
      const Planner planner(job, kRevisions[i].rules);
      outcomes[i] = outcome_of(planner.identity());
      outcomes[kCount + i] = outcome_of(planner.embedded_plan(false));
      outcomes[2 * kCount + i] = outcome_of(planner.embedded_plan(true));
      if (!kRevisions[i].rules.former_text_rules) outcomes[3 * kCount + i] = outcome_of(planner.cluster_plan());
    }
    records.compare(job.name, job.text, columns, outcomes);
    for (size_t i = kCount; i < columns.size(); ++i) {
      all.add(absl::StrCat("revision ", columns[i].revision), outcomes[i]);
      if (i % kCount != kCount - 1) continue;
      current.add(columns[i].subject, outcomes[i]);
      families.add(family_of(job), outcomes[i]);
    }
  }
  records.finish();
  EXPECT_GT(all_jobs().jobs.size(), 2000U);
  current.print();
  families.print();
  all.print();
  current.expect_at_least("accepted", 60);
  families.expect_at_least("accepted", 40);
  all.expect_at_least("accepted", 5);
}

TEST(Frozen, UpdatesKeepTheirOutcomes) {
  Records records("src/frozen/updates.txt");
  Tally tally;
  size_t tried = 0;
  for (const Pair& pair : all_jobs().pairs) {
    if (records.skips(pair.name, pair.before.is_sql)) continue;
    if (!is_possible(pair.before, pair.revision.rules) || !is_possible(pair.after, pair.revision.rules)) continue;
    const Planner planner(pair.before, pair.revision.rules);
    const Outcomes outcomes = {
        outcome_of(planner.embedded_update(pair.after, pair.history)),
        pair.revision.rules.former_text_rules ? kNoJob : outcome_of(planner.cluster_update(pair.after, pair.history))};
    const std::vector<Records::Column> columns = {{pair.revision.label, "update of a state"},
                                                  {pair.revision.label, "update on a cluster"}};
    const char* const option = pair.history == History::kAsk      ? ""
                               : pair.history == History::kReplay ? " with --replay"
                                                                  : " with --from-now";
    records.compare(pair.name, absl::StrCat(pair.before.text, "\nis updated", option, " to\n", pair.after.text),
                    columns, outcomes);
    for (size_t i = 0; i < columns.size(); ++i) tally.add(columns[i].subject, outcomes[i]);
    tried += outcomes[0] != kNoJob ? 1 : 0;
  }
  records.finish();
  EXPECT_GT(tried, 1000U);
  tally.print();
  tally.expect_at_least("accepted", 20);
  tally.expect_at_least("refused", 15);
  tally.expect_at_least("rebuilt", 2);
}
}  // namespace
}  // namespace rs::frozen
