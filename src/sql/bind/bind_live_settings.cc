// The settings of live jobs, and the hints with which other systems set them.
#include <algorithm>
#include <array>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "operators/planning/event_time.h"
#include "sql/bind/binder.h"
#include "sql/bind/time_functions.h"

namespace rs::sql {
void Binder::apply_live_settings(const std::vector<NamedValue>& options, LiveSettings* settings) {
  for (const auto& [name, given] : options) {
    if (name.text == "time_zone" && given.type == rows::Type::kText) {
      set_time_zone({given.text, given.begin}, &builder_);
      continue;
    }
    const bool is_ttl = name.text == "state_ttl";
    if (!is_ttl && name.text != "idle_timeout")
      return builder_.fail(name.at, "this is not an option of a view",
                           "the options are state_ttl, idle_timeout, dialect and time_zone");
    const Expr value = given.kind == Syntax::Kind::kColumn ? text_expr(given.text) : constant(given);
    const bool is_off = value.is_literal() && absl::AsciiStrToLower(value.text) == "off";
    const int64_t micros =
        is_off ? 0 : constant_micros(call_expr("cast_duration", types::kDuration, {value})).value_or(0);
    if (!is_off && (micros <= 0 || micros > kMaxSpanMicros))
      builder_.fail(given.begin, "expected off, or a positive interval of at most ten years and without months",
                    "write " + name.text + " = '1 hour'");
    if (is_ttl) settings->ttl_micros = is_off ? std::nullopt : std::optional(micros);
    if (!is_ttl) settings->idle_micros = micros;
  }
}

// `gap` is the text between two tokens.
void Binder::warn_of_hints(std::string_view gap) {
  for (size_t at = gap.find_first_of("-/"); at != std::string_view::npos; at = gap.find_first_of("-/", at)) {
    const bool is_line = gap[at] == '-';
    const size_t end = std::min(gap.find(is_line ? "\n" : "*/", at + 2), gap.size());
    if (gap.substr(at).starts_with("/*+")) {
      const std::string hint(gap.substr(at + 3, end - std::min(end, at + 3)));
      const std::string name(absl::StripAsciiWhitespace(hint.substr(0, hint.find('('))));
      warn("the hint " + name + " has no effect" +
           (absl::StrContains(absl::AsciiStrToLower(hint), "state_ttl")
                ? "; write SET state_ttl = '1 day' before the query, or CREATE VIEW name WITH (state_ttl = '1 day') AS"
                : "; options belong in the string of a source, and EXPLAIN shows the plan"));
    }
    at = end + (is_line ? 1 : 2);
  }
}

// A view's own time to live reaches neither the views that it reads nor those that read it.
void Binder::check_time_to_live(const Statement& view, const RelationPtr& rows) {
  const std::optional<int64_t> ttl_micros = builder_.settings_at(view.at).ttl_micros;
  if (!ttl_micros || ttl_micros == live_settings_.ttl_micros || !rows->is_live) return;
  const auto keeps_state = [&view](const RelationPtr& step) {
    using enum Relation::Kind;
    return step->at >= view.at && step->is_live &&
           std::ranges::count(std::array{kScan, kProject, kFilter, kUnion, kUnnest}, step->kind) == 0;
  };
  if (std::ranges::none_of(in_dependency_order({rows}), keeps_state))
    warn("state_ttl has no effect on `" + view.definition.name.text + "`, because that view itself keeps no state");
}
}  // namespace rs::sql
