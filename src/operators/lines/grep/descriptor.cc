// grep is built in only where it gives the answer of the program, byte for byte.
#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/rules.h"
#include "format/text/java_regex.h"
#include "format/text/python_text.h"
#include "format/text/regex.h"
#include "operators/descriptor.h"
#include "operators/lines/grep/grep.h"
#include "operators/lines/grep/pattern_files.h"
#include "operators/options.h"
#include "operators/parse_words.h"
#include "operators/spark_writer.h"

namespace rs {
namespace {
constexpr size_t kMaxSparkTests = 32;  // Spark tries one pattern after another, whereas grep tries all at once.

// The words for the program, which must treat any bytes as text.
std::vector<std::string> as_text_words(VerbWords argv) {
  std::vector<std::string> words(argv.begin(), argv.end());
  words.insert(words.begin() + 1, "-a");
  return words;
}

// Returns a Column that is true for the lines that match. Errors: java_regex(), or Java would be much slower than grep.
StatusOr<std::string> line_test(const Pattern& pattern, const Grep& grep, bool can_pipe) {
  if (pattern.is_literal && !grep.word && !pattern.ignore_case) {
    const std::string text =
        is_python_text(pattern.literal) ? python_str(pattern.literal) : spark_literal(pattern.literal);
    return absl::Substitute(grep.line ? "($0 == $1)" : "$0.contains($1)", kSparkLine, text);
  }
  const bool characters = matches_characters(pattern);
  std::string expression = pattern.expression;
  if (grep.line)
    expression = absl::Substitute("^(?:$0)$$", expression);
  else if (grep.word)
    expression = absl::Substitute("(?:^|$0)(?:$1)(?:$$|$0)", characters ? kNoWordCharacter : "\\W", expression);
  if (characters) return spark_search(kSparkLine, expression, true);
  RS_ASSIGN_OR_RETURN(regex, java_regex(expression, {.unit = Regex::Unit::kBytes, .one_line = true}));
  if (can_pipe && !regex.is_fast) return absl::UnimplementedError("this pattern");
  return absl::Substitute(regex.needs_view ? "byte_view($0).rlike($1)" : "$0.rlike($1)", kSparkLine, regex.code());
}

class GrepVerb final : public VerbOf<Grep> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_grep(options()); }

  void to_spark(SparkWriter& spark) const override {
    const Grep& grep = options();
    RS_CHECK(!grep.patterns.empty(), "grep has a pattern");
    // With -i, the program has other rules for letters outside ASCII.
    const bool can_pipe = std::ranges::none_of(grep.patterns, matches_characters);
    if (can_pipe && grep.patterns.size() > kMaxSparkTests) return spark.pipe_pattern(as_text_words(spark.stage.argv));
    std::vector<std::string> tests;
    for (const Pattern& pattern : grep.patterns) {
      const StatusOr<std::string> test = line_test(pattern, grep, can_pipe);
      if (!test.ok() && can_pipe) return spark.pipe_pattern(as_text_words(spark.stage.argv));
      if (!test.ok())
        return spark.refuse(absl::StrCat("Java's regular expressions have no equivalent of ", test.status().message()),
                            "write the pattern without it");
      tests.push_back(*test);
    }
    const std::string any = tests.size() == 1 ? tests[0] : absl::Substitute("any_true($0)", absl::StrJoin(tests, ", "));
    spark.filter(grep.invert ? "~" + any : any);
  }
};

Syntax syntax_of(const Options& options) {
  return options.has('F') ? Syntax::kFixed : options.has('E') ? Syntax::kExtended : Syntax::kBasic;
}

Dialect dialect_of(Syntax syntax) { return syntax == Syntax::kExtended ? Dialect::kGrepExtended : Dialect::kGrep; }

// Reads the patterns, one a line, in `text`. False: grep itself must do it.
StatusOr<bool> add_patterns(std::string_view text, const Options& options, bool ascii_only, Grep* grep) {
  bool built_in = true;
  for (;;) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::optional<Pattern> pattern =
        parse_pattern(text.substr(0, end), syntax_of(options), options.has('i'), ascii_only);
    if (!pattern) {
      RS_RETURN_IF_ERROR(check_pattern("grep", text.substr(0, end), dialect_of(syntax_of(options)), "grep -F"));
      built_in = false;
    } else if (grep->word && !grep->line && (pattern->nullable || pattern->anchored || pattern->looks_around)) {
      // grep tries shorter and later matches for -w; which ones, is visible where a match may be empty or looks
      // at what is beside it.
      built_in = false;
    } else {
      grep->patterns.push_back(*pattern);
    }
    if (end == text.size()) return built_in;
    text.remove_prefix(end + 1);
  }
}

std::string stand_in_locale(VerbWords argv) {
  const auto ignores_case = [](std::string_view word) {
    if (word.starts_with("--")) return word.starts_with("--ig");
    return word.starts_with('-') && word.substr(0, word.find_first_of("ef")).find('i') != word.npos;
  };
  const bool folds = std::any_of(argv.begin(), argv.end(), ignores_case);
  return folds && std::any_of(argv.begin(), argv.end(), has_unicode_case) ? "C.UTF-8" : "C";
}

StatusOr<ParsedVerb> parse_grep(const VerbCall& call) {
  const VerbWords argv = call.argv;
  const bool ascii_only = !call.rules->folds_all_letters;
  const auto run_grep = [&](std::string why) {
    return StandIn{as_text_words(argv), std::move(why), ascii_only ? "C" : stand_in_locale(argv)};
  };
  Options options = read_options(argv.subspan(1), "aivFEGwxe:");
  if (options.unknown == "-z" || options.unknown.starts_with("--null-")) return wrong_end("grep");
  if (options.unknown == "-r" || options.unknown == "-R" || options.unknown.ends_with("recursive"))
    return wrong_use("grep", "it reads from the previous stage, not from a directory", "dir:PATH | grep -i science");
  if (!options.unknown.empty()) return run_grep("grep " + options.unknown + " is not built in");
  if (options.without_value) return wrong_use("grep", "-e requires a pattern", "grep -i science");
  std::vector<std::string> texts;
  for (const auto& [option, value] : options.set) {
    if (option == 'e') texts.push_back(value);
  }
  if (texts.empty() && !options.operands.empty()) {
    texts.push_back(options.operands.front());
    options.operands.erase(options.operands.begin());
  }
  std::erase(options.operands, "-");  // standard input: that is the stage before it
  if (texts.empty()) return wrong_use("grep", "expected a pattern", "grep -i science");
  if (!options.operands.empty())
    return wrong_use("grep", "it reads from the previous stage, not from the file `" + options.operands.front() + "`",
                     "file:PATH | grep -i science");
  if (options.has('E') + options.has('F') + options.has('G') > 1)
    return run_grep("more than one of -E, -F and -G is given");

  Grep grep{.invert = options.has('v'), .word = options.has('w'), .line = options.has('x')};
  bool built_in = true;
  for (const std::string& text : texts) {
    const StatusOr<bool> added = add_patterns(text, options, ascii_only, &grep);
    if (!added.ok()) return added.status();
    built_in &= *added;
  }
  if (!built_in) return run_grep("the pattern requires the system's grep");
  if (!can_make(grep)) return run_grep("the pattern is too large");
  return make_verb<GrepVerb>(std::move(grep));
}
}  // namespace

OperatorDescriptor describe_grep() {
  return {.verbs = {{.name = "grep",
                     .type = VerbType::kFilter,
                     .example = {"grep", "-i", "a"},
                     .traits = Grep::kTraits,
                     .parse = parse_grep,
                     .columns = ColumnRule::kKeeps,
                     .inline_files = inline_pattern_files}},
          .help = {{"grep [OPTIONS] RE",
                    "like LC_ALL=C grep -a: -i -v -F -E -w -x -e -f\n(-i also ignores the case of UTF-8 letters)"}},
          .decoders = {decoder_of<GrepVerb>()}};
}
}  // namespace rs
