#include "spark/stages.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "format/text/python_text.h"
#include "operators/registry.h"
#include "plan/beyond_line.h"

namespace rs {
namespace {
using absl::Substitute;

class StageTranslator {
 public:
  StageTranslator(const JobSpec& job, const TableStages& table, bool batches)
      : job_(job), table_(table), batches_(batches) {}

  StatusOr<SparkStages> translate() && {
    RS_CHECK(table_.verbs.size() == job_.stages.size(), "the columns were followed through this job");
    for (size_t i = 0; i < job_.stages.size(); ++i) {
      const StageSpec& stage = job_.stages[i];
      StatusOr<ParsedVerb> parsed = ParsedVerb(StandIn{stage.argv});
      if (stage.kind == StageSpec::Kind::kVerb)
        parsed = table_.verbs[i] ? ParsedVerb(table_.verbs[i]) : parse_verb(stage.argv, false, true);
      RS_RETURN_IF_ERROR(parsed.status());
      parsed_.push_back(*std::move(parsed));
    }
    if (table_.read) table_.read->to_spark(spark_);
    for (size_t i = 0; i < parsed_.size() && spark_.refusal().ok(); ++i) add_stage(i);
    RS_RETURN_IF_ERROR(spark_.refusal());
    spark_.drop_keys();
    if (table_.write) table_.write->to_spark(spark_);
    return std::move(spark_.out);
  }

 private:
  const Verb* verb_at(size_t index) const {
    const VerbPtr* verb = std::get_if<VerbPtr>(&parsed_[index]);
    return verb != nullptr ? verb->get() : nullptr;
  }

  bool is_edited_then_grouped(size_t index) const {
    bool edited = false;
    for (size_t later = index + 1; later < parsed_.size() && verb_at(later) != nullptr; ++later) {
      const OperatorTraits traits = verb_at(later)->traits();
      if (traits.keys != KeyEffect::kKeeps) return traits.stateful && edited;
      edited |= !traits.keeps_lines;
    }
    return false;
  }

  void add_stage(size_t index) {
    const StageSpec& stage = job_.stages[index];
    const Verb* const before = index > 0 ? verb_at(index - 1) : nullptr;
    spark_.stage = {.text = stage.text,
                    .argv = stage.argv,
                    .index = index,
                    .live = job_.source.unbounded(),
                    .follows_key = before != nullptr && before->traits().keys == KeyEffect::kSets,
                    .edited_then_grouped = is_edited_then_grouped(index)};
    spark_.begin(stage.text);
    if (const Verb* verb = verb_at(index))
      verb->to_spark(spark_);
    else
      add_program(stage, std::get<StandIn>(parsed_[index]));
    if (table_.checks.contains(index)) table_.checks.at(index)->to_spark(spark_);
  }

  void add_program(const StageSpec& stage, const StandIn& program) {
    if (stage.framed) return spark_.refuse("an operator needs RainStorm's own engine", "run the job without Spark");
    spark_.drop_keys();
    const std::vector<std::string>& argv = program.argv;
    const bool is_verb = stage.kind == StageSpec::Kind::kVerb;
    const bool whole = !batches_ && stage.parallel == 0 && !program.by_line;
    if (whole && job_.source.unbounded())
      return spark_.refuse("after tail:, no process lives longer than one batch",
                           looks_beyond_a_line(argv)
                               ? "use a verb such as count or distinct"
                               : "if it processes each line independently, write: 1x " + stage.text);
    if (!program.spark.empty()) return spark_.put(program.spark);
    if (!whole && !is_verb)
      spark_.out.notes.push_back(
          Substitute("`$0` must process each line independently; this is not checked on Spark", stage.text));
    constexpr std::string_view kGreps[] = {"grep", "egrep", "fgrep", "zgrep", "rg"};
    const bool is_grep = std::ranges::count(kGreps, argv[0].substr(argv[0].rfind('/') + 1)) > 0;
    spark_.put(Substitute(
        "lines = pipe(lines, $0, $1$2$3$4)", spark_.name(), python_strs(argv), whole ? ", whole=True" : "",
        is_verb ? absl::StrCat(", locale=", python_str(program.locale)) : "", is_grep ? ", exits=(0, 1)" : ""));
  }

  const JobSpec& job_;
  const TableStages& table_;
  const bool batches_;
  std::vector<ParsedVerb> parsed_;  // For each stage; a program is a StandIn too.
  SparkWriter spark_;
};
}  // namespace

StatusOr<SparkStages> translate_stages(const JobSpec& job, const TableStages& table, bool batches) {
  return StageTranslator(job, table, batches).translate();
}
}  // namespace rs
