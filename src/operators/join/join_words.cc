// The words of a join stage, apart from its second input.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/check.h"
#include "operators/join/join.h"
#include "operators/parse_words.h"
#include "operators/planning/event_time.h"
#include "operators/planning/row_join.h"
#include "rows/expr/caret.h"

namespace rs {
namespace joins {
namespace {
using rows::expression_error;
constexpr const char* kJoinUsage =
    "write: join [left|semi|anti] SOURCE [as NAME] on a[=b][, c[=d]] [where (EXPR)] [within 10m of TIME[=TIME]], or "
    "end it with asof TIME[=TIME] or asof now";

// Splits a stage into names, and the signs and commas between them.
class JoinTokens {
 public:
  JoinTokens(std::string_view text, size_t from) : text_(text) { read(from); }
  const StageWord& peek() const { return next_; }
  bool done() const { return next_.text.empty(); }
  StageWord take() {
    const StageWord word = next_;
    read(word.end());
    return word;
  }
  bool take(const char* keyword) {
    if (!absl::EqualsIgnoreCase(std::string(next_.text), keyword)) return false;
    take();
    return true;
  }

 private:
  void read(size_t from) {
    next_ = next_stage_word(text_, from);
    if (next_.text.empty()) next_.begin = text_.size();
    int depth = 0;
    char quote = 0;
    for (size_t i = 0; i < next_.text.size(); ++i) {
      const char c = next_.text[i];
      if (quote != 0) {
        if (c == quote) quote = 0;
      } else if (c == '`' || c == '"' || c == '\'') {
        quote = c;
      } else if (c == '(' || c == ')') {
        depth += c == '(' ? 1 : -1;
      } else if (depth == 0 && (c == ',' || c == '=')) {
        next_.text = next_.text.substr(0, std::max<size_t>(i, 1));
      }
    }
  }

  const std::string_view text_;
  StageWord next_;
};

StatusOr<JoinArguments::Pair> take_pair(JoinTokens* tokens, const char* expected) {
  JoinArguments::Pair pair;
  for (OwnedWord& word : pair) {
    word = tokens->take();
    if (word.text.empty() || word.text == "," || word.text == "=")
      return expression_error(word.begin, std::string("expected ") + expected, kJoinUsage);
    if (&word == &pair[0] && !tokens->take("=")) return JoinArguments::Pair{word, word};
  }
  return pair;
}

StatusOr<std::string> take_input_name(JoinTokens* tokens) {
  const StageWord word = tokens->take();
  const auto is_letter = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_'; };
  if (word.text.empty() || word.text == "on" || absl::ascii_isdigit(static_cast<unsigned char>(word.text[0])) ||
      !std::ranges::all_of(word.text, is_letter))
    return expression_error(word.begin, "expected a name of letters, digits and underscores", kJoinUsage);
  if (word.text == kLeftInputName)
    return expression_error(word.begin, "`left` is the name of the first input", "choose another name");
  return std::string(word.text);
}

// Reads the clause of a temporal join, and then the options that follow the keys or the times of any join.
Status take_as_of_and_options(JoinTokens* tokens, JoinArguments* words) {
  words->as_of = tokens->take("asof") ? AsOf::kTime : tokens->take("before") ? AsOf::kBefore : AsOf::kNo;
  if (words->as_of == AsOf::kTime && tokens->take("now")) words->as_of = AsOf::kNow;
  if (has_versions(words->as_of)) {
    RS_ASSIGN_OR_RETURN(time, take_pair(tokens, "the column that holds the time"));
    words->time = time;
  }
  const auto take_option = [tokens](const char* name) { return tokens->take(name) && tokens->take("="); };
  words->deletes = has_versions(words->as_of) && take_option("deletes");
  if (words->deletes || (has_versions(words->as_of) && take_option("ends"))) words->ends = tokens->take();
  if (has_versions(words->as_of) && take_option("late")) {
    words->takes_any_order = tokens->take("update");
    if (!words->takes_any_order) return expression_error(tokens->peek().begin, "expected update", "write late=update");
  }
  if (take_option("expire")) {
    RS_ASSIGN_OR_RETURN(micros, parse_span(tokens->take()));
    words->expiry_micros = micros;
  }
  return Ok();
}

StatusOr<JoinArguments> parse_join_words(std::string text, SecondInputSpan second) {
  RS_CHECK(second.begin <= second.end && second.end <= text.size(), "the second input is part of the stage");
  text.replace(second.begin, second.end - second.begin, second.end - second.begin, ' ');
  RS_ASSIGN_OR_RETURN(options, cut_time_options(&text));
  JoinArguments words{.name = std::nullopt, .options = options};
  JoinTokens tokens(text, 0);
  if (tokens.peek().begin < second.begin) words.type = join_type_of(tokens.take().text).value_or(JoinType::kInner);
  if (tokens.take("as")) {
    RS_ASSIGN_OR_RETURN(name, take_input_name(&tokens));
    words.name = std::move(name);
  }
  if (!tokens.take("on")) return expression_error(tokens.peek().begin, "expected `on` and the key", kJoinUsage);
  do {
    RS_ASSIGN_OR_RETURN(key, take_pair(&tokens, "the name of a column"));
    words.keys.push_back(key);
  } while (tokens.take(",") || tokens.take("and"));
  if (tokens.take("where") || tokens.peek().text.starts_with("where(")) {
    const StageWord condition = tokens.take();
    if (!condition.text.starts_with('(') || !condition.text.ends_with(')') || tokens.take("and") || tokens.take("or"))
      return expression_error(
          condition.begin, "expected a condition in parentheses",
          "put a space after `where`, and the whole condition in one pair: where (a < b and c > 0)");
    RS_ASSIGN_OR_RETURN(tree, rows::parse_expression(condition.at_its_offset()));
    words.condition = std::move(tree);
  }
  if (tokens.take("store")) {
    words.stores_right = tokens.take("=") && tokens.take("right") && tokens.done();
    if (!words.stores_right)
      return expression_error(tokens.peek().begin, "expected store=right, and then the end of the stage",
                              "to store the left input, swap the two");
  }
  words.within_at = tokens.peek().begin;
  if (tokens.take("within")) {
    RS_ASSIGN_OR_RETURN(micros, parse_span(tokens.take(), true));
    words.within_micros = micros;
  }
  if (tokens.take("of")) {
    RS_ASSIGN_OR_RETURN(time, take_pair(&tokens, "the column that holds the time"));
    words.time = time;
  }
  RS_RETURN_IF_ERROR(take_as_of_and_options(&tokens, &words));
  if (!tokens.done())
    return expression_error(tokens.peek().begin, "expected a comma, `where`, `within`, `asof` or the end of the stage",
                            kJoinUsage);
  return words;
}
}  // namespace
}  // namespace joins

StatusOr<JoinArguments> parse_join(const VerbCall& call, const RowScope&) {
  if (call.context.second_rows == nullptr)
    return wrong_use("join", "expected a second input", "join json:views.jsonl on ad within 10m of time");
  return joins::parse_join_words(std::string(call.arguments), call.second);
}
}  // namespace rs
