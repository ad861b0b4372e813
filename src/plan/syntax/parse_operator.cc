// The options of the stage `operator`.
#include <utility>

#include "absl/strings/str_cat.h"
#include "operators/planning/event_time.h"
#include "plan/syntax/parse_job.h"

namespace rs {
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
