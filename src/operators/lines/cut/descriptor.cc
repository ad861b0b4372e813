// cut is built in only where it gives the answer of the program, byte for byte.
#include <algorithm>
#include <charconv>
#include <limits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "operators/descriptor.h"
#include "operators/lines/cut/cut.h"
#include "operators/options.h"
#include "operators/parse_words.h"
#include "operators/spark_writer.h"

namespace rs {
namespace {
class CutVerb final : public VerbOf<Cut> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_cut(options()); }

  void to_spark(SparkWriter& spark) const override {
    const Cut& cut = options();
    constexpr uint32_t kLongest = std::numeric_limits<int32_t>::max() / 2;  // Spark adds positions as 32-bit integers.
    std::vector<std::string> ranges;
    for (const auto& [first, last] : cut.ranges) {
      RS_CHECK(first > 0 && first <= last, "ranges count from 1");
      ranges.push_back(
          absl::Substitute("($0, $1)", std::min(first, kLongest), last >= kLongest ? "None" : absl::StrCat(last)));
    }
    const std::string list = absl::StrJoin(ranges, ", ");
    if (!cut.fields) return spark.change(absl::Substitute("cut_bytes($0, [$1])", kSparkLine, list));
    const std::string delimiter = spark_literal(std::string_view(&cut.delimiter, 1));
    if (cut.only_delimited) spark.filter(absl::Substitute("$0.contains($1)", kSparkLine, delimiter));
    spark.change(absl::Substitute("cut_fields($0, $1, [$2])", kSparkLine, python_bytes(cut.delimiter), list));
  }
};

using Ranges = std::vector<std::pair<uint32_t, uint32_t>>;

bool parse_position(std::string_view text, uint32_t* number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && end == text.data() + text.size() && *number > 0 &&
         *number < std::numeric_limits<uint32_t>::max();
}

// N, N-, -M or N-M.
bool parse_range(std::string_view text, Ranges* ranges) {
  const size_t dash = text.find('-');
  uint32_t first = 1, last = std::numeric_limits<uint32_t>::max();
  if (dash == std::string_view::npos) {
    if (!parse_position(text, &first)) return false;
    last = first;
  } else {
    if (text.size() == 1) return false;
    if (dash > 0 && !parse_position(text.substr(0, dash), &first)) return false;
    if (dash + 1 < text.size() && !parse_position(text.substr(dash + 1), &last)) return false;
  }
  ranges->emplace_back(first, last);
  return first <= last;
}

// A list as `1,3-5,9-`, made ascending and without overlap. Empty: cut itself says what is wrong.
Ranges parse_list(std::string_view text) {
  Ranges given, ranges;
  while (!text.empty()) {
    const size_t comma = std::min(text.find(','), text.size());
    if (!parse_range(text.substr(0, comma), &given) || comma + 1 == text.size()) return {};
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  std::sort(given.begin(), given.end());
  for (const auto& range : given) {
    if (!ranges.empty() && uint64_t{ranges.back().second} + 1 >= range.first) {
      ranges.back().second = std::max(ranges.back().second, range.second);
    } else {
      ranges.push_back(range);
    }
  }
  return ranges;
}

StatusOr<ParsedVerb> parse_cut(const VerbCall& call) {
  const VerbWords argv = call.argv;
  constexpr std::string_view kForm = "cut -d, -f1,3";
  const auto run_cut = [&](std::string why) {
    return StandIn{.argv = {argv.begin(), argv.end()}, .why = std::move(why), .by_line = true};
  };
  Options options = read_options(argv.subspan(1), "b:c:f:d:sn");
  const auto ends_with_nul = [](std::string_view word) { return word == "-z" || word.starts_with("--z"); };
  if (options.unknown == "-z" || std::any_of(argv.begin(), argv.end(), ends_with_nul)) return wrong_end("cut");
  std::erase(options.operands, "-");
  if (!options.unknown.empty()) return run_cut("cut " + options.unknown + " is not built in");
  if (options.without_value)
    return wrong_use("cut", std::string("-") + options.without_value + " requires a value", kForm);
  if (!options.operands.empty())
    return wrong_use("cut", "it reads from the previous stage, not from the file `" + options.operands.front() + "`",
                     "file:PATH | cut -d, -f1,3");
  Cut cut;
  int lists = 0;
  bool delimited = false;
  for (const auto& [option, value] : options.set) {
    if (option == 'd') {
      if (value.size() != 1 || value == "\n") return run_cut("the built-in cut -d accepts only one byte");
      cut.delimiter = value[0];
      delimited = true;
    } else if (option == 's') {
      cut.only_delimited = true;
    } else if (option != 'n') {
      cut.fields = option == 'f';
      cut.ranges = parse_list(value);
      ++lists;
    }
  }
  if (lists != 1) return wrong_use("cut", "expected one list of bytes, characters or fields", kForm);
  if (cut.ranges.empty()) return run_cut("the list requires the system's cut");
  if (!cut.fields && (delimited || cut.only_delimited)) return wrong_use("cut", "-d and -s require -f", kForm);
  return make_verb<CutVerb>(std::move(cut));
}
}  // namespace

OperatorDescriptor describe_cut() {
  return {.verbs = {{.name = "cut",
                     .type = VerbType::kProject,
                     .example = {"cut", "-d,", "-f2"},
                     .traits = Cut::kTraits,
                     .parse = parse_cut}},
          .help = {{"cut OPTIONS", "like LC_ALL=C cut"}},
          .decoders = {decoder_of<CutVerb>()}};
}
}  // namespace rs
