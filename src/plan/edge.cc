#include "plan/edge.h"

#include <algorithm>
#include <span>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "plan/query.h"

namespace rs {
Edge in_words_of_query(Edge edge, const StageOrigin* origin) {
  if (origin == nullptr) return edge;
  for (Edge::Column& column : edge.columns) column.name = origin->result_name(column.name);
  origin->rename_results(&edge.group_key);
  origin->rename_results(&edge.event_times);
  if (edge.unique_key) origin->rename_results(&*edge.unique_key);
  return edge;
}

std::string describe_columns(const Edge& edge) {
  constexpr size_t kMostDescribedColumns = 16;
  if (edge.form == Edge::Form::kLines) return "lines";
  const std::span shown = std::span(edge.columns).first(std::min(edge.columns.size(), kMostDescribedColumns));
  std::string text = absl::StrJoin(shown, ", ", [](std::string* out, const Edge::Column& column) {
    out->append(column.name);
    if (column.type.kind != DataType::Kind::kAny) absl::StrAppend(out, " (", data_type_text(column.type), ")");
  });
  if (shown.size() < edge.columns.size()) absl::StrAppend(&text, " and ", edge.columns.size() - shown.size(), " more");
  if (edge.form == Edge::Form::kColumns) return "columns " + text;
  return text.empty() ? "records" : "records with " + text;
}

std::string describe_properties(const Edge& edge) {
  std::vector<std::string> parts;
  if (!edge.group_key.empty()) parts.push_back("grouped by " + absl::StrJoin(edge.group_key, ", "));
  if (edge.has_unique_rows())
    parts.push_back(edge.unique_key->empty() ? "one row" : "one row for each " + absl::StrJoin(*edge.unique_key, ", "));
  if (!edge.event_times.empty()) parts.push_back("event time " + absl::StrJoin(edge.event_times, ", "));
  if (!edge.ends) parts.emplace_back("never ends");
  if (!edge.only_appends())
    parts.emplace_back(edge.has_weights ? "rows have weights" : "later rows replace earlier ones");
  return parts.empty() ? "no key" : absl::StrJoin(parts, "; ");
}
}  // namespace rs
