#include "sim/changes/changing_query.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"

namespace rs::sim {
namespace {
std::string changing_sink_text(const ChangingQuery::Sink& sink, size_t index) {
  if (sink.is_view) return absl::StrCat("view:out", index, sink.has_signs ? " index=v" : "");
  return sink.has_signs ? absl::StrCat("postgres://db", index, "/out", index, " key=k")
                        : absl::StrCat("json:hydfs:out", index, " changes=weights");
}

bool may_come_next(const QueryStep& step, const ChangingQuery& query, const ChangeLogOptions& input) {
  const bool is_first = query.steps.empty(), appends = input.spellings[0] == ChangeSpelling::kAppends;
  const bool has_weights =
      !appends || std::ranges::any_of(query.steps, [](const QueryStep* s) { return s->has(QueryStep::kGivesWeights); });
  if (step.reads_other() && (input.spellings.size() < 2 || query.reads_other())) return false;
  // After a window, `top` ranks each window by itself, even if the bounds are no longer columns.
  const auto has_window = [](const QueryStep* earlier) { return earlier->verbs.starts_with("window"); };
  if (step.verbs.find(" top ") != step.verbs.npos && std::ranges::any_of(query.steps, has_window)) return false;
  if (step.has(QueryStep::kNeedsWeights) && !has_weights) return false;
  if (step.has(QueryStep::kCostly) && input.group_rows > 0) return false;
  if (step.has(QueryStep::kNeedsVersions)) return is_first && input.has_batches && !input.deletes_missing_row;
  if (step.has(QueryStep::kClosesWindows)) return is_first && appends;
  return !is_first || !input.deletes_missing_row || step.has(QueryStep::kNoticesMissing);
}

// The steps that only some inputs allow are preferred, because they would otherwise be rare.
const QueryStep* draw_step(const ChangingQuery& query, const ChangeLogOptions& input, io::SimRandom* random) {
  if (input.chains_joins && query.steps.empty()) return &chained_joins()[random->below(chained_joins().size())];
  std::vector<const QueryStep*> candidates;
  for (const QueryStep& step : query_steps()) {
    const bool is_rare = step.has(QueryStep::kNeedsVersions) || step.has(QueryStep::kClosesWindows);
    if (may_come_next(step, query, input))
      candidates.insert(candidates.end(), is_rare ? 6 : step.reads_other() ? 2 : 1, &step);
  }
  return random->pick(candidates);
}
}  // namespace

bool ChangingQuery::reads_other() const { return std::ranges::any_of(steps, &QueryStep::reads_other); }

std::string ChangingQuery::text(const std::vector<std::string>& sources, io::SimRandom* random) const {
  RS_CHECK(sources.size() == (reads_other() ? 2 : 1), "each input has a source");
  std::string text = sources[0] + " | select k, v, t";
  for (size_t step = 0; step < steps.size(); ++step) {
    const std::string verbs = absl::StrReplaceAll(
        std::string(steps[step]->verbs),
        {{"TASKS", absl::StrCat(random->between(1, 3), "x")},
         {"OTHER", sources.back()},
         {"NAME", absl::StrCat("r", step)},
         {"THIRD", absl::StrCat("tee (where t % 3 != 0 | select k as k3, v as v3 > result:r", step, ")")},
         {"TRIPLES", "set t = t + coalesce(t2, 0) | select v3 as k, v2 as v, t"},
         {"ORDER", "order by t, v"},
         {"RIGHT", "set at2 = epoch_ms(t) | select k, v as v2, t as t2, at2"},
         {"PAIRS", "set t = t + coalesce(t2, 0) | select v as k, v2 as v, t"}});
    absl::StrAppend(&text, " | ", verbs, " | select k, v, t");
    for (size_t sink = 0; sink + 1 < sinks.size(); ++sink)
      if (sinks[sink].steps == step + 1)
        absl::StrAppend(&text, " | tee (> ", changing_sink_text(sinks[sink], sink), ")");
  }
  return absl::StrCat(text, " > ", changing_sink_text(sinks.back(), sinks.size() - 1));
}

ModelRows ChangingQuery::result(size_t sink, const ModelTables& tables) const {
  ModelRows rows = tables[0];
  for (size_t step = 0; step < sinks.at(sink).steps; ++step) rows = steps[step]->model(rows, tables[1]);
  return rows;
}

bool ChangingQuery::has_error(size_t sink, const ModelTables& tables) const {
  ModelRows rows = tables[0];
  for (size_t step = 0; step < sinks.at(sink).steps; ++step) {
    ModelRows next = steps[step]->model(rows, tables[1]);
    if (steps[step] == &failing_step() && next.size() < rows.size()) return true;
    rows = std::move(next);
  }
  return false;
}

ChangingQuery draw_updated_query(const ChangingQuery& old, const ChangeLogOptions& input, io::SimRandom* random) {
  for (;;) {
    ChangingQuery query{.sinks = old.sinks};
    const size_t changed = random->below(old.steps.size());
    bool fits = true;
    for (size_t place = 0; place < old.steps.size() && fits; ++place) {
      const QueryStep* const step = place != changed        ? old.steps[place]
                                    : random->below(3) == 0 ? &failing_step()
                                                            : draw_step(query, input, random);
      fits = may_come_next(*step, query, input) && !step->has(QueryStep::kClosesWindows);
      query.steps.push_back(step);
    }
    const auto has_key = [&query](const ChangingQuery::Sink& sink) {
      return !sink.has_signs || query.steps[sink.steps - 1]->has(QueryStep::kUniqueKey);
    };
    if (fits && query.reads_other() == old.reads_other() && std::ranges::all_of(query.sinks, has_key)) return query;
  }
}

ChangingQuery draw_changing_query(const ChangeLogOptions& input, io::SimRandom* random) {
  ChangingQuery query;
  const uint64_t steps = random->between(1, input.group_rows > 0 ? 2 : 4);
  for (bool is_last = false; !is_last;) {
    const QueryStep* const step = query.steps.emplace_back(draw_step(query, input, random));
    is_last = query.steps.size() == steps || query.closes_windows();
    if (is_last || random->below(4) == 0)
      query.sinks.push_back({query.steps.size(), step->has(QueryStep::kUniqueKey) && random->below(3) == 0});
  }
  RS_CHECK(query.sinks.back().steps == query.steps.size(), "the last sink follows the last step");
  return query;
}
}  // namespace rs::sim
