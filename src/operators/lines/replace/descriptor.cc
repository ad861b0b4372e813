// replace -E is built in only where it gives the answer of sed, byte for byte.
#include <optional>

#include "absl/strings/substitute.h"
#include "base/check.h"
#include "format/text/java_regex.h"
#include "format/text/python_text.h"
#include "format/text/regex.h"
#include "operators/descriptor.h"
#include "operators/lines/replace/replace.h"
#include "operators/parse_words.h"
#include "operators/spark_writer.h"

namespace rs {
namespace {
class ReplaceVerb final : public VerbOf<Replace> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_replace(options()); }

  void to_spark(SparkWriter& spark) const override {
    spark.change(
        absl::Substitute("F.replace(\"line\", $0, $1)", spark_literal(options().from), spark_literal(options().to)));
  }
};

std::string java_replacement(const std::vector<std::string>& parts) {
  std::string text;
  for (const std::string& part : parts) {
    if (&part != parts.data()) text += "$0";
    text += java_replacement_text(part, !text.empty());
  }
  return text;
}

class ReplacePatternVerb final : public VerbOf<ReplacePattern> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_replace_pattern(options()); }

  void to_spark(SparkWriter& spark) const override {
    const ReplacePattern& replace = options();
    const StatusOr<JavaRegex> regex =
        java_regex(replace.pattern.expression, {.unit = Regex::Unit::kBytes, .keeps_groups = true, .one_line = true});
    // Unlike sed, Java finds an empty match directly after another match.
    if (regex.ok() && regex->is_longest && regex->is_fast && (!regex->nullable || regex->is_anchored))
      return spark.change(absl::Substitute("replace_bytes($0, $1, $2)", kSparkLine, regex->code(),
                                           python_bytes(java_replacement(replace.parts))));
    const VerbWords argv = spark.stage.argv;
    RS_CHECK(argv.size() == 4, "replace -E has a pattern and a replacement");
    constexpr std::string_view kDelimiters = "/,#%~@\x01\x02";
    const size_t unused = kDelimiters.find_first_not_of(argv[2] + argv[3]);
    if (unused == kDelimiters.npos)
      return spark.refuse("it contains every delimiter that sed could use", "split it into two stages");
    spark.pipe_pattern({"sed", "-E", absl::Substitute("s$0$1$0$2$0g", kDelimiters[unused], argv[2], argv[3])});
  }
};

// The replacement text of sed: & is the match. False: it says more than that.
bool parse_parts(std::string_view text, std::vector<std::string>* parts) {
  parts->emplace_back();
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '&') {
      parts->emplace_back();
      continue;
    }
    if (text[i] == '\\' && (++i == text.size() || (text[i] != '&' && text[i] != '\\' && text[i] != '/'))) return false;
    parts->back().push_back(text[i]);
  }
  return true;
}

StatusOr<ParsedVerb> run_sed(const std::string& pattern, const std::string& replacement) {
  for (const char delimiter : {'/', ',', '#', '%', '~', '@', '\x01', '\x02'}) {
    if ((pattern + replacement).find(delimiter) != std::string::npos) continue;
    const std::string d(1, delimiter);
    return StandIn{.argv = {"sed", "-E", "s" + d + pattern + d + replacement + d + "g"},
                   .why = "the pattern or its replacement requires the system's sed",
                   .by_line = true};
  }
  return wrong_use("replace", "the pattern contains every possible delimiter", "replace -E '(a|b)+' '<&>'");
}

StatusOr<ParsedVerb> parse_replace_pattern(const std::string& text, const std::string& replacement) {
  constexpr std::string_view kForm = "replace -E '[0-9]+' '<&>'";
  if (text.empty()) return wrong_use("replace", "the pattern is empty", kForm);
  if ((text + replacement).find('\n') != std::string::npos)
    return wrong_use("replace", "the pattern and the replacement cannot contain a newline", kForm);
  const std::optional<Pattern> pattern = parse_pattern(text, Syntax::kExtended, false);
  if (!pattern) RS_RETURN_IF_ERROR(check_pattern("replace", text, Dialect::kSedExtended, "replace (omit -E)"));
  ReplacePattern replace;
  // The C library has answers of its own where word borders are replaced at or anchors repeated, and sed reads
  // escapes inside of brackets.
  if (!pattern || pattern->looks_around || pattern->repeats_border || pattern->backslash_in_set ||
      !parse_parts(replacement, &replace.parts) || !Regex(pattern->expression, Regex::Prefer::kLongest).ok())
    return run_sed(text, replacement);
  if (pattern->is_literal && !pattern->nullable) {
    Replace literal{pattern->literal, replace.parts[0]};
    for (size_t i = 1; i < replace.parts.size(); ++i) literal.to.append(literal.from).append(replace.parts[i]);
    return replace_verb(std::move(literal));
  }
  replace.pattern = *pattern;
  return make_verb<ReplacePatternVerb>(std::move(replace));
}

StatusOr<ParsedVerb> parse_replace(const VerbCall& call) {
  const VerbWords argv = call.argv;
  constexpr std::string_view kForm = "replace the THE, or replace -E '[0-9]+' '<&>'";
  const bool by_pattern = argv.size() > 1 && argv[1] == "-E";
  const VerbWords words = argv.subspan(by_pattern ? 2 : 1);
  if (words.size() != 2) return wrong_use("replace", "expected a search string and a replacement", kForm);
  if (by_pattern) return parse_replace_pattern(words[0], words[1]);
  if (words[0].empty()) return wrong_use("replace", "the search string is empty", kForm);
  if ((words[0] + words[1]).find('\n') != std::string::npos)
    return wrong_use("replace", "the pattern and the replacement cannot contain a newline", kForm);
  return replace_verb({words[0], words[1]});
}
}  // namespace

VerbPtr replace_verb(Replace replace) { return make_verb<ReplaceVerb>(std::move(replace)); }

OperatorDescriptor describe_replace() {
  return {.verbs = {{.name = "replace",
                     .type = VerbType::kEdit,
                     .example = {"replace", "ab", "xyz"},
                     .traits = Replace::kTraits,
                     .parse = parse_replace,
                     .columns = ColumnRule::kEdits}},
          .help = {{"replace A B", "replaces every A with B, literally"},
                   {"replace -E RE B", "like LC_ALL=C sed -E s///g"}},
          .decoders = {decoder_of<ReplaceVerb>(), decoder_of<ReplacePatternVerb>()}};
}
}  // namespace rs
