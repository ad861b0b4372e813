// Recognizes a `set` with window functions by its text.
#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "operators/over/operators.h"
#include "operators/over/over.h"
#include "operators/planning/event_time.h"
#include "operators/second_version.h"
#include "rows/expr/over.h"
#include "rows/expr/window_names.h"

namespace rs {
namespace {
// Returns true if matches(word, rest) does for any word outside quotes. The word is in lower case, and the rest of the
// text begins after the spaces that follow it.
template <class Matches>
bool has_bare_word(std::string_view text, Matches matches) {
  const auto is_letter = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_'; };
  while (!text.empty()) {
    const auto length = static_cast<size_t>(std::ranges::find_if_not(text, is_letter) - text.begin());
    if (length == 0) {
      const bool is_quote = text[0] == '\'' || text[0] == '"' || text[0] == '`';
      text.remove_prefix(is_quote ? std::min(text.find(text[0], 1), text.size() - 1) + 1 : 1);
      continue;
    }
    const std::string word = absl::AsciiStrToLower(std::string(text.substr(0, length)));
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n", length), text.size()));
    if (matches(word, text)) return true;
  }
  return false;
}

const VerbDescriptor* over_descriptor() {
  // Never destroyed, like the other descriptors.
  static const auto* const kOver = new VerbDescriptor{.name = "set",
                                                      .type = VerbType::kOver,
                                                      .example = {"set", "n = row_number()"},
                                                      .traits = over::OverSpec::kTraits,
                                                      .plan_rows = parse_then_plan<parse_over, plan_over>,
                                                      .reads_text = true,
                                                      .yields_to_program = true};
  return kOver;
}
}  // namespace

const VerbDescriptor* over_verb_of(VerbWords argv) {
  const VerbDescriptor* const over = over_descriptor();
  const auto begins_call = [](const std::string& word, std::string_view rest) {
    return rest.starts_with('(') && (word == "over" || rows::is_window_name(word));
  };
  return argv.size() == 2 && argv[0] == over->name && has_bare_word(argv[1], begins_call) ? over : nullptr;
}

const VerbDescriptor* over_verb_of(const Operands& operands) {
  return std::holds_alternative<OverArguments>(operands) ? over_descriptor() : nullptr;
}

bool has_window_order(const VerbCall& call) {
  if (const auto* over = std::get_if<OverArguments>(call.operands))
    return !rows::clauses_of(over->items.at(0).value).order.empty();
  return has_bare_word(call.arguments, [](const std::string& word, std::string_view rest) {
    return word == "order" && absl::AsciiStrToLower(std::string(rest.substr(0, 2))) == "by";
  });
}

std::string inferred_event_time(std::string_view text) {
  std::string time;
  has_bare_word(text, [&time](const std::string& word, std::string_view rest) {
    if (word != "order" || absl::AsciiStrToLower(std::string(rest.substr(0, 3))) != "by ") return false;
    const std::string_view stage = rest.substr(0, rest.find(" | "));
    if (stage.find(" delay=") != stage.npos || stage.find(" late=update") != stage.npos) return false;
    const std::string_view key = next_stage_word(stage, 2).text;
    time = key.substr(0, key.find('(') == key.npos ? key.find_first_of(",)") : key.find(')') + 1);
    return true;
  });
  return time;
}

OperatorDescriptor describe_over() {
  return {.decoders = {over::over_decoder(), second_version_of(over::over_decoder())}};
}
}  // namespace rs
