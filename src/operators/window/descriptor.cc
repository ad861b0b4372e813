// The words of `window` and `expire`. Both only leave a request in the RowBuilder for the next aggregate.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/rules.h"
#include "operators/descriptor.h"
#include "operators/parse_words.h"
#include "operators/planning/event_time.h"
#include "operators/second_version.h"
#include "operators/window/timed_spec.h"
#include "rows/expr/caret.h"
#include "rows/value/times.h"

namespace rs {
namespace {
constexpr const char* kWindowUsage =
    "write: window SIZE [every|cumulate STEP] [on TIME] [delay=5s] [idle=1m] [zone=UTC], or window session GAP [on "
    "TIME]";
// Besides delay= and idle=, which cut_time_options() reads.
constexpr std::string_view kWindowOptions[] = {"zone=", "offset=", "fill=", "for=", "late=", "emit="};

// Returns the name of such an option with its equals sign, or else the whole word.
std::string_view clause_name(std::string_view word) {
  const auto* const option = std::ranges::find_if(kWindowOptions, [&](auto name) { return word.starts_with(name); });
  return option != std::end(kWindowOptions) ? *option : word;
}

bool is_window_option(std::string_view name) { return std::ranges::count(kWindowOptions, name) > 0; }

struct WindowLength {
  int64_t count = 0;
  bool months = false;  // Otherwise it counts microseconds.
};

// Adds calendar units and better suggestions to parse_span(). `next` is the word that follows.
StatusOr<WindowLength> parse_window_length(const StageWord& word, const StageWord& next) {
  const std::string_view digits = word.text.substr(0, word.text.find_first_not_of("0123456789"));
  const std::string_view unit = word.text.substr(digits.size());
  const auto months_in = [](std::string_view name) {
    if (name == "mo" || name == "month" || name == "months") return 1;
    return name == "y" || name == "year" || name == "years" ? 12 : 0;
  };
  if (!digits.empty() && unit.empty()) {
    const std::string number(digits.find_first_not_of('0') == digits.npos ? "5" : digits);
    std::string meant = absl::StrCat(number, "s, ", number, "m or ", number, "h");
    if (months_in(next.text) > 0) meant = number + (months_in(next.text) == 1 ? "mo" : "y");
    if (const std::optional<rows::Ticks> joined = rows::parse_duration(number + std::string(next.text))) {
      char text[rows::kMaxTimeText];
      meant.assign(text, rows::print_duration(joined->micros, text));
    }
    return rows::expression_error(word.begin, "a duration is one word, with a number and a unit", "write " + meant);
  }
  if (digits.empty() || months_in(unit) == 0) {
    RS_ASSIGN_OR_RETURN(micros, parse_span(word));
    return WindowLength{micros};
  }
  uint32_t count = 0;
  if (!parse_column(std::string(digits), &count) || int64_t{count} * months_in(unit) > 120)
    return rows::expression_error(word.begin, "expected 1 to 120 months", "write 1mo, 3mo or 1y");
  return WindowLength{int64_t{count} * months_in(unit), true};
}

// A window shorter than a day keeps its exact length if no change of the offset moves its borders.
void simplify_zone(rows::FixedWindows* windows) {
  rows::Zone& zone = windows->zone;
  const auto moves_borders = [&](const rows::ZoneChange& change) {
    return (change.offset_seconds - zone.first_offset_seconds) * rows::kSecondMicros % windows->period() != 0;
  };
  if (!windows->months && windows->size < rows::kDayMicros && std::ranges::none_of(zone.changes, moves_borders))
    zone.changes.clear();
}

// `name` is that of a step, or of an option with its equals sign.
Status check_takes_option(const WindowArguments& window, std::string_view name, size_t at) {
  if (window.counts_rows)
    return rows::expression_error(
        at, "windows of rows take only on, delay= and idle=", "write: window 100 rows [on TIME] [delay=5s] [idle=1m]");
  if (window.is_session)
    return rows::expression_error(
        at,
        name == "every" || name == "cumulate" || name == "zone="
            ? "sessions have neither a step nor a time zone"
            : absl::StrCat("sessions take no ", std::string(name), ", because their rows decide where they are"),
        "write: window session GAP [on TIME] [delay=5s] [idle=1m]");
  return Ok();
}

class WindowParser {
 public:
  explicit WindowParser(std::string_view arguments) : typed_(arguments), text_(arguments) {}

  StatusOr<WindowArguments> parse() {
    RS_ASSIGN_OR_RETURN(options, cut_time_options(&text_));
    window_.time_options = options;
    word_ = next_stage_word(text_, 0);
    RS_RETURN_IF_ERROR(size());
    while (!word_.text.empty()) RS_RETURN_IF_ERROR(clause());
    if (!window_.time) RS_RETURN_IF_ERROR(check_no_time_options());
    return std::move(window_);
  }

 private:
  StageWord take_word() { return std::exchange(word_, next_stage_word(text_, word_.end())); }

  Status size() {
    const bool is_session = word_.text == "session";
    window_.is_session = is_session;
    if (is_session) take_word();
    const StageWord word = take_word();
    window_.size = word;
    window_.counts_rows = !is_session && (word_.text == "rows" || word_.text == "row");
    if (window_.counts_rows) {
      take_word();
      return Ok();
    }
    if (word.text.empty() || word.text == "on" || word.text == "every" || is_window_option(clause_name(word.text)))
      return rows::expression_error(
          word.begin, is_session ? "expected the gap that ends a session" : "expected the size of the window",
          is_session ? "write: window session 30m on TIME" : "write: window 1m on TIME, or window 1h every 5m on TIME");
    if (absl::ascii_isalpha(static_cast<unsigned char>(word.text[0])) && !rows::parse_duration(word.text))
      return rows::expression_error(word.begin, "expected a duration such as 1m", kWindowUsage);
    return parse_window_length(word, word_).status();
  }

  Status clause() {
    const StageWord word = take_word();
    const std::string_view name = clause_name(word.text);
    if (name == "by")
      return rows::expression_error(word.begin, "the key is a stage of its own", "write: window 1m | by KEY | count");
    const bool lacks_sign = name == "delay" || name == "idle" || is_window_option(std::string(name) + "=");
    if (lacks_sign && !word_.text.empty() && !word_.text.starts_with('='))
      return rows::expression_error(word.begin, "an option and its value are one word",
                                    "write " + std::string(name) + "=" + std::string(word_.text));
    const bool is_step = name == "every" || name == "cumulate";
    if (!is_step && name != "on" && !is_window_option(name))
      return rows::expression_error(
          word.begin, "expected every, cumulate, on, delay=, idle=, zone=, offset=, fill=, for=, late= or emit=",
          window_.time && name.find('=') == name.npos ? "if TIME is an expression, put it in parentheses"
                                                      : kWindowUsage);
    if (std::ranges::count(clauses_, is_step ? "every" : name) > 0)
      return rows::expression_error(word.begin, "this option appears twice", "remove one of them");
    clauses_.push_back(is_step ? "every" : name);
    if (name == "on") {
      RS_ASSIGN_OR_RETURN(time, parse_time_word(take_word()));
      window_.time = std::move(time);
      return Ok();
    }
    RS_RETURN_IF_ERROR(check_takes_option(window_, name, word.begin));
    if (!is_step) {
      window_.options.emplace(name.substr(0, name.size() - 1),
                              StageWord{word.text.substr(name.size()), word.begin + name.size()});
      return Ok();
    }
    window_.is_cumulative = name == "cumulate";
    window_.step = take_word();
    return parse_window_length(window_.step, word_).status();
  }

  Status check_no_time_options() const {
    const auto blanked = static_cast<size_t>(std::ranges::mismatch(typed_, text_).in1 - typed_.begin());
    if (blanked == typed_.size()) return Ok();
    return rows::expression_error(
        blanked, "without `on`, rows have the time of their arrival and are never late",
        absl::StrCat("name the column with their time: window ", window_.is_session ? "session " : "",
                     window_.size.text, window_.counts_rows ? " rows" : "", " on TIME ",
                     std::string(next_stage_word(typed_, blanked).text)));
  }

  const std::string_view typed_;
  std::string text_;  // Without delay= and idle=.
  StageWord word_;    // The next one.
  std::vector<std::string_view> clauses_;
  WindowArguments window_;
};

class WindowPlanner {
 public:
  WindowPlanner(const WindowArguments& arguments, RowBuilder* rows) : arguments_(arguments), rows_(*rows) {}

  StatusOr<PendingWindow> plan(std::string_view text) {
    window_.options = arguments_.time_options;
    RS_RETURN_IF_ERROR(check_span(window_.options.delay_micros));
    RS_RETURN_IF_ERROR(arguments_.counts_rows ? row_count(arguments_.size) : size(arguments_.size));
    if (!arguments_.step.text.empty()) RS_RETURN_IF_ERROR(step(arguments_.step));
    if (arguments_.time) {
      RS_ASSIGN_OR_RETURN(column, compile_time(*arguments_.time, text, &rows_));
      window_.time = column.slot;
      window_.time_text = column.name;
    }
    // In the order of their names, fill= comes before for=, which needs it.
    for (const auto& [name, value] : arguments_.options) RS_RETURN_IF_ERROR(option(name, value));
    if (window_.update_micros > 0 && (!window_.time || window_.fill.is_on()))
      return rows::expression_error(
          text.find("late="), "late=update needs `on TIME`, and takes no fill=",
          advice("write: window 1m on TIME late=update:1h", "remove fill, and name a column as the time"));
    simplify_zone(&window_.fixed);
    RS_CHECK(window_.fixed.is_valid(), "each clause has checked its limits");
    return std::move(window_);
  }

 private:
  // Only a stage that was compiled from SQL has labels.
  const char* advice(const char* for_verbs, const char* for_sql) const {
    return rows_.labels != nullptr ? for_sql : for_verbs;
  }

  Status row_count(const StageWord& word) {
    uint32_t count = 0;
    if (!parse_column(std::string(word.text), &count) || count > Timing::kMostRows)
      return rows::expression_error(word.begin, absl::StrCat("expected 1 to ", Timing::kMostRows, " rows"),
                                    "write: window 100 rows [on TIME]");
    window_.row_count = count;
    return Ok();
  }

  Status size(const StageWord& word) {
    RS_ASSIGN_OR_RETURN(size, parse_window_length(word, {}));
    if (arguments_.is_session && size.months)
      return rows::expression_error(word.begin, "a gap must have a fixed length", "write it in days, such as 30d");
    if (arguments_.is_session)
      window_.gap_micros = size.count;
    else
      window_.fixed = {.size = size.count, .step = size.count, .months = size.months};
    return Ok();
  }

  // Only a compiled stage has delay= and idle= among these options.
  Status option(const std::string& name, const StageWord& value) {
    if (name == "delay" || name == "idle") {
      if (!window_.time)
        return rows::expression_error(0, "with proctime(), rows have the time of their arrival and are never late",
                                      "remove " + name + ", or name a column as the time");
      RS_ASSIGN_OR_RETURN(micros, parse_time_option(value, name == "delay"));
      (name == "delay" ? window_.options.delay_micros : window_.options.idle_micros) = micros;
      return Ok();
    }
    RS_RETURN_IF_ERROR(check_takes_option(arguments_, name + "=", 0));
    if (name == "zone") return zone(value);
    if (name == "fill") return fill(value);
    if (name == "late") return late(value);
    if (name == "emit") return emit(value);
    return name == "for" ? fill_span(value) : offset(value);
  }

  Status late(const StageWord& word) {
    constexpr std::string_view kUpdate = "update:";
    if (!word.text.starts_with(kUpdate) || !rows_.rules->has_weights)
      return rows::expression_error(word.begin, "expected update: and a duration, in a job of this version",
                                    advice("write late=update:1h", "write late => 'update:1h'"));
    RS_ASSIGN_OR_RETURN(span, parse_span({word.text.substr(kUpdate.size()), word.begin + kUpdate.size()}));
    window_.update_micros = span;
    return Ok();
  }

  Status emit(const StageWord& word) {
    if (word.text != "changes" || !rows_.rules->has_weights)
      return rows::expression_error(word.begin, "expected changes, in a job of this version",
                                    advice("write emit=changes", "write emit => 'changes'"));
    if (!window_.time)
      return rows::expression_error(word.begin, "emit=changes needs the time of the rows",
                                    advice("write: window 1m on TIME emit=changes", "name a column as the time"));
    window_.shows_open = true;
    return Ok();
  }

  Status fill(const StageWord& word) {
    using enum WindowFill::Kind;
    const std::string_view text = word.text;
    const WindowFill::Kind kind = text == "zero" || text == "0" ? kZero
                                  : text == "null"              ? kNull
                                  : text == "previous"          ? kPrevious
                                                                : kNone;
    window_.fill = {kind};  // Without for=, the aggregate chooses the number of windows.
    if (kind != kNone) return Ok();
    return rows::expression_error(
        word.begin, "expected zero, null or previous",
        advice("write fill=zero, fill=null or fill=previous", "write fill => 'zero', 'null' or 'previous'"));
  }

  Status fill_span(const StageWord& word) {
    if (!window_.fill.is_on())
      return rows::expression_error(
          word.begin, "for= limits how long a key is filled, so it needs fill=",
          advice("add fill=zero, or remove for=", "add fill => 'zero', or remove the option for"));
    RS_ASSIGN_OR_RETURN(span, parse_window_length(word, {}));
    if (span.months != window_.fixed.months)
      return rows::expression_error(
          word.begin, "the window and for= must both be in months, or neither",
          advice("write: window 1mo fill=zero for=1y, or window 1d fill=zero for=30d",
                 "write for => '1y' with a window of months, and for => '30d' with any other"));
    window_.fill.windows = span.count / window_.fixed.step;
    if (window_.fill.windows > 0 && window_.fill.windows <= WindowFill::kMostWindows) return Ok();
    return rows::expression_error(word.begin,
                                  absl::StrCat("this must last for 1 to ", WindowFill::kMostWindows, " windows"),
                                  advice("write, for example: window 1m fill=zero for=1h",
                                         "for windows of a minute, write for example for => '1h'"));
  }

  Status offset(StageWord word) {
    const StageWord whole = word;
    const int64_t sign = word.text.starts_with('-') ? -1 : 1;
    if (sign < 0 || word.text.starts_with('+')) word = {word.text.substr(1), word.begin + 1};
    if (parse_span(word, true).value_or(1) == 0) return Ok();
    RS_ASSIGN_OR_RETURN(length, parse_window_length(word, {}));
    rows::FixedWindows& fixed = window_.fixed;
    if (length.months && !fixed.months)
      return rows::expression_error(whole.begin, "only windows of months can be moved by months",
                                    advice("write: window 1y offset=3mo, or give the offset in days",
                                           "give the offset in days, as in offset => '14d'"));
    (length.months ? fixed.offset_months : fixed.offset_micros) = sign * length.count;
    if (fixed.is_valid()) return Ok();
    return rows::expression_error(whole.begin, "the offset must be shorter than the time from one window to the next",
                                  fixed.months && !length.months
                                      ? advice("allow 28 days for each month, as in: window 1mo offset=14d",
                                               "allow 28 days for each month, as in offset => '14d'")
                                      : advice("write, for example: window 1d offset=5h",
                                               "for windows of a day, write for example offset => '5h'"));
  }

  Status step(const StageWord& word) {
    RS_RETURN_IF_ERROR(check_takes_option(arguments_, "every", 0));
    RS_ASSIGN_OR_RETURN(step, parse_window_length(word, {}));
    rows::FixedWindows& fixed = window_.fixed;
    fixed.is_cumulative = arguments_.is_cumulative;
    if (step.months != fixed.months)
      return rows::expression_error(word.begin, "the size and the step must both be in months, or neither",
                                    "write: window 3mo every 1mo, or window 30d every 1d");
    if (step.count > fixed.size)
      return rows::expression_error(
          word.begin, "the step is longer than the window, so some rows would be in none",
          "the size comes first: window " + std::string(word.text) + " every " + arguments_.size.text);
    if ((fixed.size - 1) / step.count >= rows::kMaxWindowsPerRow)
      return rows::expression_error(word.begin,
                                    absl::StrCat("each row would be in ", (fixed.size - 1) / step.count + 1,
                                                 " windows; the limit is ", rows::kMaxWindowsPerRow),
                                    "use a longer step or a shorter window");
    if (fixed.is_cumulative && fixed.size % step.count != 0)
      return rows::expression_error(word.begin, "the size of cumulative windows must be a multiple of their step",
                                    "choose a step that divides " + arguments_.size.text);
    fixed.step = step.count;
    return Ok();
  }

  Status zone(StageWord name) {
    if (name.text.size() >= 2 && (name.text[0] == '"' || name.text[0] == '\'') && name.text.back() == name.text[0])
      name.text = name.text.substr(1, name.text.size() - 2);
    StatusOr<rows::Zone> zone = rows::load_zone(name.text);
    if (const std::optional<rows::PlacedError> error = rows::placed_error(zone.status()))
      return rows::expression_error(name.begin, error->message, error->next);
    RS_CHECK(zone.ok(), "each error of a zone has an offset");
    window_.fixed.zone = std::move(*zone);
    return Ok();
  }

  const WindowArguments& arguments_;
  RowBuilder& rows_;
  PendingWindow window_;
};

Status check_none_pending(const std::string& verb, const RowProperties& rows) {
  if (!rows.window() && !rows.expiry_micros()) return Ok();
  return wrong_use(verb,
                   std::string("no aggregate has followed the earlier `") + (rows.window() ? "window`" : "expire`"),
                   "window 1m on time | count | window 1h on window_start | sum count");
}

StatusOr<WindowArguments> parse_window(const VerbCall& call, const RowScope&) {
  return WindowParser(call.arguments).parse();
}

Status plan_window(const WindowArguments& arguments, const StageContext& stage, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(window, WindowPlanner(arguments, rows).plan(stage.text));
  RS_RETURN_IF_ERROR(check_none_pending("window", *rows));
  rows->set_window(std::move(window));
  return Ok();
}

StatusOr<PlannedVerb> plan_expire(const VerbCall& call, RowBuilder* rows) {
  const StageWord word = next_stage_word(call.arguments, 0), next = next_stage_word(call.arguments, word.end());
  RS_ASSIGN_OR_RETURN(span, parse_window_length(word, next));
  if (span.months)
    return rows::expression_error(word.begin, "this duration must have a fixed length",
                                  "write it in days, such as 30d");
  if (!next.text.empty())
    return rows::expression_error(next.begin, "expected the end of the stage",
                                  "write: expire 1h. It follows the time of arrival; for event time, use a window");
  RS_RETURN_IF_ERROR(check_none_pending("expire", *rows));
  rows->set_expiry(span.count);
  return PlannedVerb();
}
}  // namespace

OperatorDescriptor describe_window() {
  return {.verbs = {{.name = "window",
                     .type = VerbType::kWindow,
                     .example = {"window", "1m"},
                     .columns = ColumnRule::kKeeps,
                     .plan_rows = parse_then_plan<parse_window, plan_window>,
                     .reads_text = true},
                    {.name = "expire",
                     .type = VerbType::kExpiry,
                     .example = {"expire", "1h"},
                     .columns = ColumnRule::kKeeps,
                     .plan_rows = plan_expire,
                     .reads_text = true,
                     .yields_to_program = true}},
          .help = {{"window SIZE ...",
                    "the next aggregate has a result for each window, as in\nwindow 5m every 1m on time, or window "
                    "session 30m on\ntime; see `rainstorm help time`"},
                   {"expire DURATION", "the next aggregate forgets a key that has had no row for\nthis long"}},
          .decoders = {timed_decoder(), second_version_of(timed_decoder())}};
}
}  // namespace rs
