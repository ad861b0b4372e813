// The sinks of results that change: their keys, and the order of a display.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/rules.h"
#include "connectors/alert.h"
#include "plan/job.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/unique_key.h"
#include "sql/emit/emitter.h"

namespace rs::sql {
namespace {
// Returns nothing if the verbs must find the key.
std::string key_columns(const Sink& sink, const Rules& rules) {
  const KeyCopies copies = rules.orders_joins_by_keys ? KeyCopies::kAlsoEqualColumns : KeyCopies::kOnlyItself;
  std::vector<std::string> names;
  for (const ColumnId id : unique_key(sink.relation, copies).value_or(ColumnSet())) {
    const auto column = std::ranges::find(sink.columns, id, [](const auto& each) { return each.second; });
    if (column == sink.columns.end() || column->first.find(',') != std::string::npos) return "";
    names.push_back(column->first);
  }
  return absl::StrJoin(names, ",");
}

// The one row of a LIMIT 1 passes from key to key, so it does not stand for a key of its own.
SinkSpec with_alert_key(const Sink& sink, PlanBuilder* builder) {
  SinkSpec spec = sink.spec;
  if (spec.settings.contains(kAlertKeySetting)) return spec;
  if (unique_key(sink.relation, KeyCopies::kOnlyItself) == ColumnSet()) {
    const auto is_ranking = [](const RelationPtr& step) {
      return step->kind == Relation::Kind::kTop || step->kind == Relation::Kind::kLimit;
    };
    if (std::ranges::any_of(in_dependency_order({sink.relation}), is_ranking))
      builder->fail(sink.at, "the alert " + alert_name(spec) + " needs the columns that identify a row",
                    "add KEY (COLUMN, ...) before TO, with the columns that tell one row from another");
    spec.settings[kAlertKeySetting] = kNoAlertKey;
  } else if (const std::string key = key_columns(sink, *builder->rules); !key.empty() && key != kNoAlertKey) {
    const std::set<std::string> sorted = absl::StrSplit(key, ',');  // A new query may have them in another order.
    spec.settings[kAlertKeySetting] = absl::StrJoin(sorted, ",");
  }
  return spec;
}
}  // namespace

// Another system keeps the rows of expired keys, unless the script asks for their deletions or a row can leave
// otherwise.
bool Emitter::only_replaces_and_expires(const Relation& relation) const {
  if (relation.kind == Relation::Kind::kProject) return only_replaces_and_expires(*relation.input());
  return expiring_.contains(&relation) &&
         (relation.kind != Relation::Kind::kTop || (relation.limit == 1 && !relation.has_ties));
}

SinkSpec Emitter::sink_of_changes(const Sink& sink) {
  SinkSpec spec = sink.spec;
  if (is_alert(spec)) return with_alert_key(sink, &builder_);
  const bool has_key = spec.settings.contains("key");
  if (spec.settings.contains("changes") && (has_key || spec.settings.at("changes") == "weights")) return spec;
  if (spec.is_view() || (spec.connector().takes_deletions && !spec.settings.contains("mode"))) {
    if (!spec.is_view() && !only_replaces_and_expires(*sink.relation)) spec.settings.try_emplace("changes", "upserts");
    if (const std::string key = key_columns(sink, *builder_.rules); !key.empty()) spec.settings.try_emplace("key", key);
    return spec;
  }
  if (sink.text().empty() && (output_ == StandardOutput::kTerminal || explains_)) {
    spec.settings["changes"] = "weights";
    return spec;
  }
  if (output_ != StandardOutput::kUpdates)
    builder_.fail(
        sink.at,
        make_error(ErrorId::kNeedsRetractions,
                   "this result changes as input arrives, but its sink cannot take a row back",
                   {{"next",
                     absl::StrCat(
                         "write COPY (...) TO '", sink.text().empty() ? "csv:-" : sink.text(),
                         " changes=weights', copy it to postgres: or kafka:, serve it with CREATE "
                         "MATERIALIZED VIEW and --listen, or group by window_start and window_end of a window on event "
                         "time (the WATERMARK column, or another one with delay => INTERVAL '...')")}}));
  return spec;
}

std::vector<DisplayKey> Emitter::display_order() const {
  const Sink& sink = sinks_.back();
  if (!changes(*sink.relation)) return {};
  std::vector<Expr> shown;
  for (const auto& [name, id] : sink.columns) shown.push_back(builder_.column(id));
  const Relation* ordered = sink.relation.get();
  for (; ordered->kind == Relation::Kind::kProject || ordered->kind == Relation::Kind::kFilter;
       ordered = ordered->input().get()) {
    const Substitution definitions = definitions_of(ordered->outputs);
    for (Expr& value : shown) value = value.is_column() ? substituted(value, definitions) : Expr();
  }
  std::vector<DisplayKey> keys;
  for (const SortKey& key : ordered->partition.empty() ? ordered->order : std::vector<SortKey>()) {
    const auto column =
        std::ranges::find_if(shown, [&](const Expr& value) { return builder_.keys().collated(value) == key.value; });
    if (column == shown.end()) break;
    keys.push_back({static_cast<size_t>(column - shown.begin()), key.descending});
  }
  return keys;
}
}  // namespace rs::sql
