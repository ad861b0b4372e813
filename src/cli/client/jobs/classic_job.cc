// The classic command that runs a job: its words have fixed places.
#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "base/error.h"
#include "cli/client/options.h"
#include "cli/client/shell/classic.h"
#include "plan/job.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
using Words = std::vector<std::string>;
constexpr const char* kRainStormForm =
    "RainStorm STAGES TASKS OP1 ARGS1 ... OPn ARGSn SOURCE OUTPUT EXACTLY_ONCE AUTOSCALE RATE [LOW HIGH]\n"
    "ARGS is one word, '' if there are none: RainStorm 2 3 grep Sign count csv:7 signs.csv counts true false 100";

class ClassicJob {
 public:
  explicit ClassicJob(const Words& words) : words_(words) {}

  StatusOr<Words> modern() {
    take_options();
    RS_ASSIGN_OR_RETURN(stages, number("STAGES", 1, 100));
    RS_ASSIGN_OR_RETURN(tasks, number("TASKS", 1, kMaxParallel));
    std::string line;
    for (uint64_t i = 1; i <= stages; ++i) {
      RS_ASSIGN_OR_RETURN(stage, operation(std::to_string(i)));
      line += " | " + std::to_string(tasks) + "x " + stage;
    }
    RS_ASSIGN_OR_RETURN(source, file("SOURCE"));
    RS_ASSIGN_OR_RETURN(output, file("OUTPUT"));
    RS_RETURN_IF_ERROR(choices());
    take_options();
    if (at_ < words_.size()) return wrong("`" + words_[at_] + "` is one word too many");
    options_.insert(options_.end(), {"--", source + line + " > " + output});
    return options_;
  }

 private:
  // One word too few, or too many, moves all behind it: so it is told what each was taken for.
  Status wrong(const std::string& message) const {
    ErrorDetails details = {{"next", kRainStormForm}};
    if (!taken_.empty()) details.insert(details.begin(), {"read as", taken_});
    return make_error(ErrorId::kUsage, "RainStorm: " + message, details);
  }
  Status wrong(const std::string& name, const std::string& word, const std::string& wanted) const {
    return wrong(name + " is `" + word + "`, and wanted is " + wanted);
  }

  // Options may stand before and behind the words; among them they are an operator's arguments.
  void take_options() {
    while (at_ < words_.size() && is_client_option(words_[at_])) {
      const bool pair = takes_value(words_[at_]) && at_ + 1 < words_.size();
      for (int i = 0; i <= pair; ++i) options_.push_back(words_[at_++]);
    }
  }

  StatusOr<std::string> next(const std::string& name) {
    if (at_ == words_.size()) return wrong("it ends before " + name);
    taken_ += (taken_.empty() ? "" : " ") + name + "=" + quote_word(words_[at_]);
    return words_[at_++];
  }

  StatusOr<uint64_t> number(const std::string& name, uint64_t least, uint64_t most) {
    RS_ASSIGN_OR_RETURN(word, next(name));
    uint64_t value = 0;
    const auto read = std::from_chars(word.data(), word.data() + word.size(), value);
    if (read.ec == std::errc() && read.ptr == word.data() + word.size() && value >= least && value <= most)
      return value;
    return wrong(name, word, "a number from " + std::to_string(least) + " to " + std::to_string(most));
  }

  StatusOr<std::string> operation(const std::string& number) {
    RS_ASSIGN_OR_RETURN(name, next("OP" + number));
    if (name.empty()) return wrong("OP" + number, "", "a verb or a program");
    RS_ASSIGN_OR_RETURN(arguments, next("ARGS" + number));
    std::string text = quote_word(name);
    const auto split = arguments_of(name, arguments);
    if (!split) return wrong("ARGS" + number, arguments, "a word whose quotes have an end");
    for (const std::string& word : *split) text += " " + quote_word(word);
    return text;
  }

  // Blanks separate, quotes keep together, and all else is meant literally, backslashes too. The pattern of grep may
  // have blanks without quotes, and so may the script of awk and sed, whose own quotes are a part of it.
  static std::optional<Words> arguments_of(const std::string& name, const std::string& text) {
    const bool pattern = name == "grep" && !text.starts_with('-') && text.find_first_of("'\"") == std::string::npos;
    const bool script = (name == "awk" || name == "sed") && text.find_first_of("-'\"") != 0;
    if ((pattern || script) && !text.empty()) return Words{text};
    Words words;
    bool inside = false;
    char quote = 0;
    for (const char c : text) {
      const bool blank = c == ' ' || c == '\t' || c == '\n';
      if (quote == 0 && blank) {
        inside = false;
        continue;
      }
      if (!inside) words.emplace_back();
      inside = true;
      if (c == quote) {
        quote = 0;
      } else if (quote == 0 && (c == '\'' || c == '"')) {
        quote = c;
      } else {
        words.back() += c;
      }
    }
    return quote == 0 ? std::optional(words) : std::nullopt;
  }

  StatusOr<std::string> file(const std::string& name) {
    constexpr std::string_view kScheme = "hydfs:";
    RS_ASSIGN_OR_RETURN(word, next(name));
    const std::string path = word.starts_with(kScheme) ? word.substr(kScheme.size()) : word;
    if (path.empty()) return wrong(name, word, "a file of the cluster");
    return std::string(kScheme) + quote_word(path);
  }

  StatusOr<bool> boolean(const std::string& name) {
    constexpr std::array<std::string_view, 3> kYes = {"true", "1", "yes"}, kNo = {"false", "0", "no"};
    RS_ASSIGN_OR_RETURN(word, next(name));
    std::string lower = word;
    for (char& c : lower) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
    const bool yes = std::find(kYes.begin(), kYes.end(), lower) != kYes.end();
    if (yes || std::find(kNo.begin(), kNo.end(), lower) != kNo.end()) return yes;
    return wrong(name, word, "true or false");
  }

  Status choices() {
    RS_ASSIGN_OR_RETURN(exactly_once, boolean("EXACTLY_ONCE"));
    RS_ASSIGN_OR_RETURN(autoscale, boolean("AUTOSCALE"));
    constexpr uint64_t kMostRate = 1'000'000'000'000;
    RS_ASSIGN_OR_RETURN(rate, number("RATE", 0, kMostRate));
    if (autoscale || (at_ < words_.size() && !is_client_option(words_[at_]))) {
      RS_ASSIGN_OR_RETURN(low, number("LOW", 0, kMostRate));
      RS_ASSIGN_OR_RETURN(high, number("HIGH", autoscale ? std::max<uint64_t>(1, low) : 0, kMostRate));
      if (autoscale) options_.push_back("--autoscale=" + std::to_string(low) + "-" + std::to_string(high));
    }
    if (!exactly_once) options_.emplace_back("--at-least-once");
    if (rate > 0) options_.push_back("--rate=" + std::to_string(rate) + "/s");
    return Ok();
  }

  const Words& words_;
  size_t at_ = 0;
  std::string taken_;  // "STAGES=2 TASKS=3 ..."
  Words options_ = {"submit", "--classic"};
};
}  // namespace

StatusOr<Words> modern_rainstorm(const Words& words) { return ClassicJob(words).modern(); }
}  // namespace rs
