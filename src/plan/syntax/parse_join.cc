// The parts of a stage that name more than a verb can read by itself: the second input of `join`, and the time of an
// operator.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "engine/graph.h"
#include "operators/table/event_time.h"
#include "plan/syntax/parse_job.h"

namespace rs {
namespace {
constexpr const char* kJoinExamples =
    "join json:users.jsonl on user=id, or join (csv:a.csv | where ok) on id; for the program, write exec join";

// The second input is one word in parentheses, or all words before `as` or `on`.
SecondInputSpan find_second_input(std::string_view arguments) {
  StageWord word = next_stage_word(arguments, 0);
  if (word.text == "left") word = next_stage_word(arguments, word.end());
  if (word.text.starts_with('(')) return {word.begin, word.end()};
  SecondInputSpan span{word.begin, word.begin};
  for (; !word.text.empty() && word.text != "as" && word.text != "on"; word = next_stage_word(arguments, word.end()))
    span.end = word.end();
  return span;
}

// The words of a join without its second input, with single spaces between them.
std::string join_clause(std::string_view arguments, SecondInputSpan second) {
  std::string clause;
  for (StageWord word = next_stage_word(arguments, 0); !word.text.empty();
       word = next_stage_word(arguments, word.end())) {
    if (word.begin < second.begin || word.begin >= second.end)
      clause.append(clause.empty() ? "" : " ").append(word.text);
  }
  return clause;
}
}  // namespace

Status JobParser::second_input(size_t begin, size_t end) {
  if (text_[begin] == '(') {
    if (end - begin < 2 || text_[end - 1] != ')')
      return fail(ErrorId::kJobSyntax, begin, "this parenthesis does not close at the end of the second input",
                  "write join (SOURCE | STAGE) on COLUMN, with a space after the closing parenthesis");
    ++begin;
    --end;
  }
  RS_ASSIGN_OR_RETURN(tokens, split_words(text_.substr(0, end), begin));
  if (const auto into = std::ranges::find(tokens, Token::Kind::kInto, &Token::kind); into != tokens.end())
    return fail(ErrorId::kJobSyntax, *into, "the second input of a join cannot have a sink",
                "put `>` and the sink at the end of the job");
  if (tokens.empty() || (tokens[0].text != "-" && tokens[0].text.find(':') == std::string::npos))
    return fail(ErrorId::kBadSource, tokens.empty() ? begin : tokens[0].begin,
                "the second input of a join must begin with a source", kJoinExamples);
  RS_RETURN_IF_ERROR(elements(tokens));
  if (job_.stages.empty() || job_.stages[0].offset != tokens[0].begin) return Ok();
  return fail(ErrorId::kBadSource, tokens[0], "the second input of a join must begin with a source", kJoinExamples);
}

Status JobParser::join(TokenSpan words, StageSpec* stage) {
  StageWord kind = next_stage_word(stage->arguments, 0);
  if (kind.text == "left") kind = next_stage_word(stage->arguments, kind.end());
  if (kind.text == "inner" || kind.text == "outer" || kind.text == "right" || kind.text == "full")
    return fail(ErrorId::kVerbUse, words.front(), absl::StrCat("join: unexpected `", std::string(kind.text), "`"),
                "write `join` for an inner join or `join left` for an outer one; for a right join, swap the inputs");
  stage->second = find_second_input(stage->arguments);
  if (stage->second.begin == stage->second.end)
    return fail(ErrorId::kVerbUse, words.front(), "join: expected the second input", kJoinExamples);
  if (inputs_before_ + job_.inputs() > kMaxJoinedInputs)
    return fail(ErrorId::kBadStage, words.front(), absl::StrCat("a job can have at most ", kMaxJoinedInputs, " joins"),
                "write an intermediate result, and join it in a second job");
  // In a job file the input is a one-liner within the words of the stage.
  JobParser inner(is_line_ ? text_ : std::string_view(stage->arguments));
  inner.is_line_ = true;
  inner.inputs_before_ = inputs_before_ + job_.inputs();
  const size_t offset = is_line_ ? words[1].begin : 0;
  const Status parsed = inner.second_input(offset + stage->second.begin, offset + stage->second.end);
  if (!parsed.ok()) return is_line_ ? parsed : at_word(words[1], parsed);

  stage->joins = static_cast<uint32_t>(job_.inputs());
  stage->argv = {"join", join_clause(stage->arguments, stage->second)};
  job_.joined.push_back(std::move(inner.job_.source));
  job_.joined.insert(job_.joined.end(), inner.job_.joined.begin(), inner.job_.joined.end());
  for (StageSpec& nested : inner.job_.stages) {
    nested.input += stage->joins;
    if (nested.is_join()) nested.joins += stage->joins;
    nested.place = stage->place;
    job_.stages.push_back(std::move(nested));
  }
  RS_CHECK(job_.joined.size() <= kMaxJoinedInputs, "the inner parser has counted the inputs before it");
  return Ok();
}

// Each option is --NAME VALUE or --NAME=VALUE.
StatusOr<TokenSpan> JobParser::operator_options(TokenSpan words, StageSpec* stage) const {
  constexpr const char* kUsage = "operator --event-time COLUMN [--delay 5s] [--idle 1m] PROGRAM";
  const Token& first = words.front();
  OperatorTime& time = stage->time;
  while (!words.empty()) {
    const Token& word = words.front();
    const std::string name = word.text.substr(0, word.text.find('='));
    if (word.text == "--rows" && words.size() > 1 && !std::exchange(stage->rows, true)) {
      words = words.subspan(1);
      continue;
    }
    if (name != "--event-time" && name != "--delay" && name != "--idle") break;
    const size_t used = name == word.text ? 2 : 1;
    if (words.size() <= used)
      return fail(ErrorId::kBadStage, word, "expected a value and a program after " + name, kUsage);
    std::string& value = name == "--event-time" ? time.column : name == "--delay" ? time.delay : time.idle;
    if (!value.empty()) return fail(ErrorId::kBadValue, word, "this option appears twice", "remove one of them");
    value = used == 2 ? words[1].text : word.text.substr(name.size() + 1);
    if (value.empty()) return fail(ErrorId::kBadValue, word, name + " has no value", kUsage);
    RS_RETURN_IF_ERROR(at_word(words[used - 1], time.options().status()));
    words = words.subspan(used);
  }
  if (time.column.empty() && !time.words().empty())
    return fail(ErrorId::kBadValue, first, "--delay and --idle require --event-time", kUsage);
  for (const std::string& word : time.words()) absl::StrAppend(&stage->reads, stage->reads.empty() ? "" : " ", word);
  return words;
}

StatusOr<TimeOptions> OperatorTime::options() const {
  TimeOptions options;
  if (!delay.empty()) {
    RS_ASSIGN_OR_RETURN(micros, parse_span({delay}, true));
    options.delay_micros = micros;
  }
  if (!idle.empty()) {
    RS_ASSIGN_OR_RETURN(micros, idle == "off" ? StatusOr<int64_t>(0) : parse_span({idle}));
    options.idle_micros = micros;
  }
  return options;
}

std::vector<std::string> OperatorTime::words() const {
  std::vector<std::string> words;
  if (!column.empty()) words.insert(words.end(), {"--event-time", column});
  if (!delay.empty()) words.insert(words.end(), {"--delay", delay});
  if (!idle.empty()) words.insert(words.end(), {"--idle", idle});
  return words;
}
}  // namespace rs
