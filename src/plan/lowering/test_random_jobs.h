// For tests: seeded random jobs in verbs, whose plans have recorded digests.
#pragma once
#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "plan/job.h"

namespace rs {
// The digests belong to these lists and to the order in which they are drawn from, so neither may change.
constexpr std::string_view kRandomSources[] = {"file:in",
                                               "file:in | parse json",
                                               "file:in | parse csv a,b,t",
                                               "csv:in",
                                               "csv:in",
                                               "json:in",
                                               "json:in",
                                               "tail:in",
                                               "json:tail:in",
                                               "csv:tail:in",
                                               "stdin:",
                                               "json:stream:in",
                                               "hydfs:in",
                                               "csv:hydfs:in",
                                               "json:kafka://k/in",
                                               "file:in multiline=indent"};
constexpr std::string_view kRandomStages[] = {"grep x",
                                              "grep -c x",
                                              "replace x y",
                                              "cut -d, -f1,2",
                                              "transform csv:1,2",
                                              "identity",
                                              "words",
                                              "by 1",
                                              "by a",
                                              "by a",
                                              "by a, b",
                                              "by k = lower(a)",
                                              "by window_start",
                                              "where a=1",
                                              "where 1=x",
                                              "where b > 1 and b < 5",
                                              "select a, b, t",
                                              "select a, c = b + 1",
                                              "set b = b + 1",
                                              "set a = lower(a)",
                                              "unnest u = string_split(a, \" \")",
                                              "parse json",
                                              "parse logfmt from a",
                                              "lookup csv:/t on a",
                                              "count",
                                              "count",
                                              "count a",
                                              "count 1",
                                              "distinct",
                                              "distinct a",
                                              "sum b",
                                              "max 2",
                                              "top 3",
                                              "top 3 b",
                                              "stats b = count(), t = max(t)",
                                              "dedup a",
                                              "dedup a keep=last",
                                              "dedup a within 1h of t",
                                              "sort",
                                              "sort -u",
                                              "sort b desc",
                                              "window 1m | count",
                                              "window 1m on t | dedup a",
                                              "window 1m on t | by a | stats b = count(), t = max(t)",
                                              "window 1m on t delay=5s | by a | count",
                                              "window session 1m on t | by a | count",
                                              "window 1m on t",
                                              "expire 1h | by a | count",
                                              "by a | count",
                                              "join json:other on a",
                                              "join left (csv:other | where b > 1) on a",
                                              "join (json:tail:other | by a | count) on a",
                                              "join json:stream:other on a within 1m of t",
                                              "join (json:hydfs:other | join csv:hydfs:third on b) on a",
                                              "tr a b",
                                              "sed s/a/b/",
                                              "head",
                                              "exec cut -f1",
                                              "operator ./op",
                                              "by a | operator ./op",
                                              "operator --rows ./op",
                                              "by a | operator --event-time t ./op",
                                              "2x grep x",
                                              "3x count",
                                              "2x where b > 1",
                                              "1-4x tr a b",
                                              "2x tr a b"};
constexpr std::string_view kRandomSinks[] = {"",
                                             "",
                                             " > file:out",
                                             " > csv:out",
                                             " > json:out",
                                             " > hydfs:out",
                                             " > json:stream:out",
                                             " > postgres://db/t",
                                             " > json:kafka://k/out",
                                             " > json:out/{a}/"};

constexpr std::string_view kRandomLookupTable = "a,rate\nx,1\n";  // The content of the file /t.

struct RandomJob {
  std::string source;
  std::vector<std::string> stages = {};
  std::string sink = {};
  bool state = false, cluster = false, classic = false, emit_changes = false, quarantine = false, former = false;

  std::string text() const {
    return absl::StrCat(source, stages.empty() ? "" : " | ", absl::StrJoin(stages, " | "), sink);
  }
};

inline RandomJob random_job(uint32_t seed) {
  std::mt19937 random(seed);
  const auto pick = [&](const auto& list) { return std::string(list[random() % std::size(list)]); };
  RandomJob job{.source = pick(kRandomSources)};
  for (auto stages = 1 + random() % 4; stages > 0; --stages) job.stages.push_back(pick(kRandomStages));
  job.sink = pick(kRandomSinks);
  job.state = random() % 2 == 0;
  job.cluster = random() % 3 == 0;
  job.classic = random() % 6 == 0;
  job.emit_changes = random() % 8 == 0;
  job.quarantine = random() % 4 == 0;
  job.former = random() % 8 == 0;
  return job;
}

// Gives a source of a random job the columns that the stages use, unless it has plain lines.
inline void set_random_table(SourceSpec* source) {
  if (source->format == TableFormat::kNone) return;
  source->table = {.format = source->format, .names = {"a", "b", "t"}};
  if (source->format == TableFormat::kCsv) source->table->decimals.assign(3, DecimalMark::kPoint);
}

inline void move_to_cluster(SourceSpec* source) {
  if (!source->on_cluster()) source->scheme = source->unbounded() ? "stream" : "hydfs";
}
}  // namespace rs
