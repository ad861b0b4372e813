// The jobs whose plans are frozen, and the pairs of jobs whose updates are. The name of each determines its text for
// good, so nothing here may change what an existing name stands for. New forms and edits get new names.
//
// The jobs come from the seeds of plan/lowering/test_random_jobs.h, and from jobs.txt. Each entry of that file begins
// with one of these lines, and a job sees only the files that precede it in its directory.
//
//   == file DIRECTORY/PATH            The content follows.
//   == table DIRECTORY/NAME           The columns follow. The rows are in the file NAME.table.jsonl.
//   == query DIRECTORY/NAME TABLE...  A query on these tables follows, perhaps after other statements.
//   == script DIRECTORY/NAME          A whole script of SQL follows.
//   == verbs DIRECTORY/NAME           A one-liner follows.
#pragma once
#include <algorithm>
#include <cstdint>
#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/released/revision.h"
#include "base/update_history.h"
#include "plan/lowering/test_random_jobs.h"

namespace rs::frozen {
struct Revision {
  const char* label;
  JobRevision rules;
  uint64_t percent_of_pairs;  // So many of the possible pairs are tried with it.
};
constexpr Revision kRevisions[] = {
    {"0-text", {.number = 0, .former_text_rules = true, .former_tables = true, .former_ends = true}, 8},
    {"0-tables", {.number = 0, .former_tables = true, .former_ends = true}, 8},
    {"0-ends", {.number = 0, .former_ends = true}, 6},
    {"0", {.number = 0}, 3},
    {"1", {.number = 1}, 3},
    {"2", {.number = 2}, 12},
    {"3", {.number = 3}, 6},
    {"4", {.number = 4}, 20},
    {"5", {.number = 5}, 30}};
static_assert(std::size(kRevisions) == kCurrentRevision + 4, "append the new revision, and run tools/record_plans");

using Files = std::map<std::string, std::string>;  // The content for each absolute path.

struct Job {
  std::string name, text;
  std::shared_ptr<const Files> files;
  bool is_sql = false, is_random = false, serves_views = false;
  bool classic = false, emit_changes = false, quarantine = false;
};

struct Pair {
  std::string name;
  Revision revision;
  Job before, after;
  History history = History::kAsk;
};

inline std::string read_text(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// The tables of a query are files, or they change. With kViews they change too, and the job serves the result.
enum class Form { kFinite, kChanges, kViews };

struct Query {
  std::string name, definitions, select;
  std::map<std::string, std::string> tables;  // The columns of each.
  std::shared_ptr<const Files> files;
};

// The job has one result for each query, and the name and the files of the first one.
inline Job job_of(const std::vector<Query>& queries, Form form) {
  Job job{queries[0].name, "", queries[0].files, true};
  job.name += form == Form::kFinite ? "" : form == Form::kChanges ? ":changes" : ":views";
  job.serves_views = form == Form::kViews;
  const char* const changes = form == Form::kFinite ? "" : " changes=weights";
  std::map<std::string, std::string> tables;
  for (const Query& query : queries) tables.insert(query.tables.begin(), query.tables.end());
  for (const auto& [name, columns] : tables)
    absl::StrAppend(&job.text, "CREATE TABLE ", name, " (", columns, ") FROM '",
                    form == Form::kFinite ? "" : "json:tail:", name, ".table.jsonl", changes, "';\n");
  for (size_t i = queries.size(); i-- > 0;) {
    job.text += queries[i].definitions;
    job.text += job.serves_views ? absl::StrCat("CREATE MATERIALIZED VIEW out", i, " AS ", queries[i].select, "\n;\n")
                                 : absl::StrCat("COPY (", queries[i].select, "\n) TO 'json:out", i, changes, "';\n");
  }
  return job;
}

inline Job job_of(std::string name, const RandomJob& random) {
  static const auto files = std::make_shared<const Files>(Files{{"/t", std::string(kRandomLookupTable)}});
  return {.name = std::move(name),
          .text = random.text(),
          .files = files,
          .is_random = true,
          .classic = random.classic,
          .emit_changes = random.emit_changes,
          .quarantine = random.quarantine};
}

// Returns a number below `count` that depends only on the two texts.
inline uint64_t draw(const std::string& name, const char* purpose, uint64_t count) {
  return hash64(absl::StrCat(name, " ", purpose)) % count;
}

// Raises the first number of one digit.
inline std::string with_other_number(std::string text) {
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i - 1] != ' ' || text[i] < '0' || text[i] > '8') continue;
    ++text[i];
    break;
  }
  return text;
}

// Returns the queries of a job that is to replace that of `query`.
inline std::vector<Query> edited(Query query, const Query& other, const std::string& name) {
  std::string& select = query.select;
  switch (draw(name, "edit", 8)) {
    case 0:
      select = "\n" + select;
      break;
    case 1:
      select = "SELECT DISTINCT * FROM (" + select + "\n)";
      break;
    case 2:
      select = "SELECT count(*) AS n FROM (" + select + "\n)";
      break;
    case 3:
      select = with_other_number(select);
      break;
    case 4:
      absl::StrReplaceAll({{"min(", "max("}, {"sum(", "min("}, {"LEFT JOIN", "JOIN"}, {" < ", " > "}}, &select);
      break;
    case 5:
      query = {query.name, other.definitions, other.select, other.tables, query.files};
      break;
    default:
      return {query, other};
  }
  return {query};
}

inline RandomJob edited(RandomJob job, const std::string& name) {
  const auto stage = job.stages.begin() + static_cast<ptrdiff_t>(draw(name, "place", job.stages.size()));
  const std::string other(kRandomStages[draw(name, "stage", std::size(kRandomStages))]);
  switch (draw(name, "edit", 9)) {
    case 0:
      job.stages.erase(stage);
      break;
    case 1:
      *stage = other;
      break;
    case 2:
      job.stages.insert(stage, other);
      break;
    case 3:
      job.stages.push_back(other);
      break;
    case 4:
      *stage = "4x " + *stage;
      break;
    case 5:
      *stage = with_other_number(*stage);
      break;
    case 6:
      job.stages.insert(stage, "tee (" + other + " > hydfs:branch)");
      break;
    case 7:
      job.stages.insert(stage, job.source.find("file:") == 0 ? "grep y" : "where a != 2");
      break;
    default:
      job.sink = kRandomSinks[draw(name, "sink", std::size(kRandomSinks))];
  }
  return job;
}

class Jobs {
 public:
  Jobs() {
    add_random_jobs();
    add_early_jobs();
    const std::string text = read_text("src/frozen/jobs.txt");
    const std::vector<std::string> entries = absl::StrSplit(text, "\n== ");
    RS_CHECK(entries.size() > 1, "the test runs at the root of the tree");
    for (size_t i = 1; i < entries.size(); ++i) {
      // The separator has taken the line feed of each entry but the last.
      const std::string entry = entries[i].substr(0, entries[i].size() - (i + 1 == entries.size() ? 1 : 0));
      const std::pair<std::string, std::string> parts = absl::StrSplit(entry, absl::MaxSplits('\n', 1));
      add_entry(absl::StrSplit(parts.first, ' '), parts.second);
    }
  }

  std::vector<Job> jobs;
  std::vector<Pair> pairs;

 private:
  struct Directory {
    std::shared_ptr<const Files> files = std::make_shared<const Files>();
    std::map<std::string, std::string> tables;
    std::vector<Query> queries;
  };

  // `edit` returns the other job of the pair with a given name. A third of the pairs undo that edit instead.
  template <class Edit>
  void add_pairs(const Job& job, const Edit& edit) {
    constexpr History kHistories[] = {History::kAsk, History::kAsk, History::kFromNow, History::kFromNow,
                                      History::kReplay};
    for (const Revision& revision : kRevisions) {
      const std::string name = absl::StrCat(job.name, "@", revision.label);
      const bool is_preferred = revision.rules.former_tables && job.name.starts_with("early/");
      if (draw(name, "is tried", 100) >= (is_preferred ? 50 : revision.percent_of_pairs)) continue;
      Pair pair{name, revision, job, edit(name)};
      if (draw(name, "is undone", 3) == 0) std::swap(pair.before, pair.after);
      if (job.name.find(':') != std::string::npos) pair.history = kHistories[draw(name, "history", 5)];
      pairs.push_back(std::move(pair));
    }
  }

  void add_random_job(const std::string& name, const RandomJob& random) {
    const Job job = job_of(name, random);
    jobs.push_back(job);
    add_pairs(job, [&](const std::string& pair) { return job_of(name, edited(random, pair)); });
  }

  // Most seeds give a job that is refused, so the higher ones count only if revision 0 has a graph for them.
  void add_random_jobs() {
    constexpr uint32_t kAllSeeds = 300, kPlannedSeeds = 3000, kChangingSeeds = 1500;
    std::set<uint32_t> seeds;
    for (uint32_t seed = 0; seed < kAllSeeds; ++seed) seeds.insert(seed);
    std::ifstream planned("src/plan/lowering/stable_graphs.txt");
    uint32_t number = 0;
    for (std::string digest; planned >> number >> digest && number < kPlannedSeeds;) seeds.insert(number);
    for (const uint32_t seed : seeds) {
      RandomJob random = random_job(seed);
      add_random_job(absl::StrCat("random/", seed), random);
      if (seed < kAllSeeds || seed >= kChangingSeeds) continue;
      random.source = "json:tail:in changes=weights";
      random.sink = seed % 2 == 0 ? " > json:out changes=weights" : " > view:out";
      random.classic = false;
      add_random_job(absl::StrCat("random/", seed, ":changes"), random);
    }
  }

  // The releases without the row engine refuse nearly all of those jobs, so these have none of the later verbs.
  void add_early_jobs() {
    constexpr uint32_t kFirstSeed = 3000, kEndSeed = 6000;
    for (uint32_t seed = kFirstSeed; seed < kEndSeed; ++seed) {
      const RandomJob random = random_job(seed);
      const auto is_used = [text = random.text()](const char* word) { return text.find(word) != text.npos; };
      const auto later = {"where",  "select", "set ", "unnest", "parse", "lookup", "stats", "dedup",    "window",
                          "expire", "join",   "--",   "json:",  "lower", "desc",   "://",   "multiline"};
      if (std::ranges::none_of(later, is_used)) add_random_job(absl::StrCat("early/", seed), random);
    }
  }

  void add_query(const Query& query, const Query& other) {
    for (const Form form : {Form::kFinite, Form::kChanges, Form::kViews}) {
      if (form != Form::kFinite && query.tables.empty()) break;
      const Job job = job_of({query}, form);
      if (form != Form::kViews) jobs.push_back(job);
      add_pairs(job, [&](const std::string& pair) { return job_of(edited(query, other, pair), form); });
    }
  }

  void add_entry(const std::vector<std::string>& words, const std::string& text) {
    const std::string &kind = words.at(0), &name = words.at(1);
    const size_t slash = name.find('/');
    Directory& directory = directories_[name.substr(0, slash)];
    if (kind == "file") {
      Files files = *directory.files;
      files[name.substr(slash)] = text.empty() ? "" : text + "\n";
      directory.files = std::make_shared<const Files>(std::move(files));
    } else if (kind == "table") {
      directory.tables[name.substr(slash + 1)] = text;
    } else if (kind == "query") {
      const size_t end = text.rfind(";\n"), select = end == std::string::npos ? 0 : end + 2;
      Query query{name, text.substr(0, select), text.substr(select), {}, directory.files};
      for (size_t i = 2; i < words.size(); ++i) query.tables[words[i]] = directory.tables.at(words[i]);
      add_query(query, directory.queries.empty() ? query : directory.queries.back());
      directory.queries.push_back(std::move(query));
    } else {
      const Job& job = jobs.emplace_back(Job{name, text, directory.files, kind == "script"});
      add_pairs(job, [&job](const std::string&) {
        return Job{job.name, with_other_number(job.text), job.files, job.is_sql};
      });
    }
  }

  std::map<std::string, Directory> directories_;
};
}  // namespace rs::frozen
