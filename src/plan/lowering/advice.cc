#include "plan/lowering/advice.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/changes.h"
#include "operators/join_type.h"
#include "operators/operands.h"
#include "operators/parse_words.h"
#include "operators/program_traits.h"
#include "operators/registry.h"
#include "plan/programs/beyond_line.h"
#include "plan/syntax/spelling.h"
#include "re2/re2.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
constexpr std::string_view kColumnOfCounts = "count";

// A result that has passed keeps passing if the condition reads only its key, or is a lower limit of a count.
bool keeps_passing(const StageSpec& filter, const Edge& input) {
  if (filter.argv.size() == 1) return true;            // It has no condition.
  if (!verb_of_stage(filter)->compares) return false;  // A pattern can match any part of a row.
  std::string condition = filter.arguments;
  if (condition.empty()) {  // In the short form, what follows the sign is a constant, which need not have quotes.
    const std::string words = absl::StrJoin(filter.argv.begin() + 1, filter.argv.end(), " ");
    const size_t sign = words.find_first_of("=!<>~");
    if (sign == words.npos) return false;
    condition = words.substr(0, sign) + (words[sign] == '>' ? " > 0" : " = 0");
  }
  const StatusOr<rows::Syntax> tree =
      condition_of({.argv = {}, .arguments = condition, .operands = filter.operands.get()});
  if (!tree.ok()) return false;
  const auto is_key = [&](const rows::Syntax* column) {
    return input.unique_key && std::ranges::count(*input.unique_key, column->text) > 0;
  };
  const std::vector<const rows::Syntax*> columns = rows::columns_in(*tree);
  if (!columns.empty() && std::ranges::all_of(columns, is_key)) return true;
  return (tree->text == ">" || tree->text == ">=") && tree->kind == rows::Syntax::Kind::kCall &&
         tree->arguments[0].text == kColumnOfCounts && tree->arguments[1].kind == rows::Syntax::Kind::kLiteral;
}

bool is_program(const LogicalNode& node) {
  return node.kind == LogicalNode::Kind::kStage && node.verb == nullptr && !node.stage.argv.empty() &&
         !node.stage.is_tee() && !node.stage.has_second_input();
}

// A program cannot take rows with weights, so the advice depends on whether one gets results that change.
bool has_program_after_updates(const LogicalPlan& plan) {
  return std::ranges::any_of(
      plan.nodes, [&](const LogicalNode& node) { return is_program(node) && !plan.input_of(node).only_appends(); });
}

// Returns the code that an interpreter or a shell gets on its command line, or the empty text for any other program.
std::string inline_script(const std::vector<std::string>& argv) {
  static const RE2 interpreter(R"((.*/)?(perl|ruby|python[\d.]*|node|php|(ba|da|z)?sh))"), option(R"(-\w*[ceEr])");
  if (!RE2::FullMatch(argv[0], interpreter)) return "";
  const auto found = std::ranges::find_if(argv, [](const std::string& word) { return RE2::FullMatch(word, option); });
  return argv.end() - found > 1 ? found[1] : "";
}

bool script_seems_to_filter(const std::vector<std::string>& command) {
  static const RE2 condition(R"(\b(if|unless|next|[ef]?grep|select|filter)\b)");
  const std::vector<std::string> argv = without_wrappers(command);
  return seems_to_filter(argv) || RE2::PartialMatch(inline_script(argv), condition);
}

// A program that only keeps the last line, or the last value of each key, is right.
bool seems_to_combine(const std::vector<std::string>& command) {
  static const RE2 tool(R"((.*/)?(wc|uniq|sort|head|datamash))"),
      arithmetic(R"(\+=|\+\+|\w ?= ?\$?\w+ ?\+|END.*(\bNR\b|\$\.)|\b(sum\(|(wc|uniq|datamash)\b))"),
      slurps(R"(^-\w*s|^--slurp$|\binputs\b)");
  const std::vector<std::string> argv = without_wrappers(command);
  if (RE2::FullMatch(argv[0], tool)) return true;
  if (argv[0].ends_with("jq"))
    return std::ranges::any_of(argv, [](const std::string& word) { return RE2::PartialMatch(word, slurps); });
  if (argv[0].ends_with("awk")) return !treats_lines_alone(argv, false) && RE2::PartialMatch(argv.back(), arithmetic);
  return RE2::PartialMatch(inline_script(argv), arithmetic);
}

// True if a stage since the last aggregate has set a key, even one that a program has lost since.
bool follows_key(const LogicalPlan& plan, const LogicalNode& node) {
  if (node.inputs.empty()) return false;
  const LogicalNode& before = plan.nodes[node.inputs[0]];
  if (before.kind != LogicalNode::Kind::kStage) return false;
  const std::optional<VerbType> type = before.stage.type();
  if (before.stage.framed || type == VerbType::kKey || type == VerbType::kSplit) return true;
  return !(type && groups_rows(*type)) && follows_key(plan, before);
}

std::string total_of(const StageSpec& stage, const FieldSpec& field) {
  const std::string& verb = stage.argv[0];
  if (stage.argv.size() == 1) return "write stats " + verb + "(line)";
  if (field.kind == FieldSpec::Kind::kAwk) return absl::StrCat("write stats ", verb, "(field(", field.column, "))");
  return absl::StrCat("write select ", stage.argv[1], " | ", verb, " 1");
}
}  // namespace

const char* bounded_input_advice(const JobSpec& job) {
  RS_CHECK(job.unbounded(), "only an unbounded source needs this advice");
  const SourceSpec& source =
      job.source.unbounded() ? job.source : *std::ranges::find_if(job.joined, &SourceSpec::unbounded);
  if (source.scheme == "stream") return "read the stream's current contents with until=end";
  return source.on_cluster() ? "read the current contents with hydfs: instead of tail:hydfs:"
                             : "read the current contents with file: instead of tail:";
}

std::string one_process_advice(const JobSpec& job, const std::string& program, bool on_cluster) {
  const std::string how =
      on_cluster
          ? "pipe the result into the program: rainstorm submit '...' | " + program
          : std::string("omit --state and any task count (such as 4x), so that one process reads the whole input");
  if (!job.unbounded()) return "use count, distinct or top if one of them fits; otherwise, " + how;
  return absl::StrCat("use count or distinct if one of them fits; otherwise, ", bounded_input_advice(job), " and ",
                      how);
}

std::string needs_end(const JobSpec& job, const std::string& verb) {
  return verb + " produces its result only at the end of the input, " +
         (job.unbounded() ? "but this source never ends" : "so it cannot emit changes");
}

Status refuse_updates(const JobSpec& job, const std::string& updating, const StageSpec& stage) {
  const std::string message = absl::StrCat("`", updating, "` emits a row for each change, and `", stage.text,
                                           "` would have to retract what it made of the earlier ones");
  const std::string next = absl::StrCat("put a window before `", updating, "`, or ", final_result_advice(job));
  return at_stage(job, stage, make_error(ErrorId::kNeedsRetractions, message, {{"next", next}}));
}

Status check_weights_are_kept(const JobSpec& job, const LogicalPlan& plan) {
  for (const LogicalNode& node : plan.nodes) {
    // A sink that deletes rows has no converter yet if the job's sources have not been looked at.
    const bool is_plain_sink = node.is_sink() && !node.sink.takes_changes() &&
                               !(plan.input_of(node).has_weights && node.sink.connector().takes_deletions &&
                                 !node.sink.settings.contains("mode"));
    if (is_plain_sink && !plan.input_of(node).deleted_at.empty())
      return make_error(ErrorId::kNeedsRetractions,
                        absl::StrCat("after `", plan.input_of(node).deleted_at,
                                     "` rows can be deleted, but the sink cannot take a row back"),
                        {{"next", "add changes=weights after the sink, or write to postgres: or kafka:"}});
    if (node.is_sink() ? !node.sink.takes_changes() : !node.output.has_weights || node.converter) continue;
    for (const size_t input : node.inputs) {
      const Edge& rows = plan.nodes[input].output;
      if (rows.has_weights || rows.only_appends()) continue;
      if (!node.is_sink()) return refuse_updates(job, rows.updated_at, node.stage);
      return make_error(ErrorId::kNeedsRetractions,
                        absl::StrCat("the results of `", rows.updated_at, "` lose their weights in a later stage"),
                        {{"next", absl::StrCat("use verbs in place of programs and `top N` in place of `sort`",
                                               node.sink.is_view() ? "" : ", or remove changes= from the sink")}});
    }
  }
  return Ok();
}

void warn_of_stale_results(const LogicalPlan& plan, std::vector<std::string>* notes) {
  const auto keeps_rows = [](const LogicalNode& later, size_t, bool*) -> std::optional<bool> {
    if (!later.is_sink()) return later.is_stateless() || later.verb == nullptr ? std::nullopt : std::optional(false);
    return !later.sink.settings.contains("changes") && !later.sink.connector().takes_rows;
  };
  for (const LogicalNode& node : plan.nodes) {
    if (node.kind != LogicalNode::Kind::kStage || plan.input_of(node).only_appends()) continue;
    const Edge& input = plan.input_of(node);
    const bool is_verb =
        node.is_stateless() && node.stage.type() == VerbType::kFilter && !keeps_passing(node.stage, input);
    const bool is_unnest = node.stage.type() == VerbType::kUnnest;
    const bool drops_rows = is_verb || is_unnest || (is_program(node) && script_seems_to_filter(node.stage.argv));
    if (!drops_rows || !plan.on_any_path(node, keeps_rows)) continue;
    notes->push_back(
        absl::StrCat("a result of `", input.updated_at, "` stays in the output even if it later ",
                     is_unnest ? "gives other rows in `" : "fails `", node.stage.text, "`; to take it back, ",
                     has_program_after_updates(plan) ? "use verbs such as `where` in place of programs, and " : "",
                     "add changes=weights after the sink"));
  }
}

void warn_of_combined_updates(const JobSpec& job, const LogicalPlan& plan, std::vector<std::string>* notes) {
  for (const LogicalNode& node : plan.nodes) {
    if (!is_program(node) || plan.input_of(node).only_appends() || !seems_to_combine(node.stage.argv)) continue;
    notes->push_back(absl::StrCat(
        "`", plan.input_of(node).updated_at, "` emits a row for each change, and `", node.stage.text,
        "` takes each of them as a new row; for a result over the final values, ", final_result_advice(job)));
  }
}

void warn_of_lines_as_keys(const LogicalPlan& plan, std::vector<std::string>* notes) {
  for (const LogicalNode& node : plan.nodes) {
    if (node.kind != LogicalNode::Kind::kStage || node.stage.type() != VerbType::kAggregate || !node.verb) continue;
    const std::optional<FieldSpec> key = node.verb->key();
    if (!key || key->kind != FieldSpec::Kind::kLine || verb_of_stage(node.stage)->arguments_are_key ||
        plan.input_of(node).form != Edge::Form::kLines || follows_key(plan, node))
      continue;
    const FieldSpec field = parse_field("", node.stage.argv.back()).value_or(FieldSpec());
    notes->push_back(absl::StrCat("without `by`, `", node.stage.text,
                                  "` gives a result for each distinct line; for a total, ",
                                  total_of(node.stage, field)));
  }
}

void warn_of_untimed_deletions(const JobSpec& job, std::vector<std::string>* notes) {
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    if (!source.is_view() || !has_deletion_times(source.settings)) continue;
    notes->emplace_back(
        "view: does not say when a row was updated or deleted, so a temporal join then loses the old version even for "
        "earlier events that still wait; unless the view only gains rows, join the change log from which it is made");
    return;
  }
}

void warn_of_results(const JobSpec& job, const LogicalPlan& plan, std::vector<std::string>* notes) {
  warn_of_stale_results(plan, notes);
  warn_of_combined_updates(job, plan, notes);
  warn_of_lines_as_keys(plan, notes);
  warn_of_untimed_deletions(job, notes);
}

const char* final_result_advice(const JobSpec& job) {
  return job.unbounded() ? bounded_input_advice(job) : "omit --emit changes";
}

Status refuse_endless_right_input(const JobSpec& job, const StageSpec& stage, bool waits_for_right) {
  if (waits_for_right)
    return at_stage(job, stage,
                    make_error(ErrorId::kNeedsRetractions, "this kind of join needs a second input that ends",
                               {{"next", "write the job in SQL, whose EXISTS and LEFT JOIN also take live input"}}));
  return at_stage(job, stage,
                  make_error(ErrorId::kNeedsRetractions,
                             "a left join would have to retract a row without a match when its match comes later",
                             {{"next", "add `within DURATION of TIME`, put a window before it, or omit `left`"}}));
}

Status cannot_rescale(const JobSpec& job, const StageSpec& stage) {
  return at_stage(job, stage,
                  make_error(ErrorId::kBadParallel, "a stage on the way to a window or a join has no tasks of its own",
                             {{"next", "give the range of tasks to the aggregate or the join instead"}}));
}

std::string meant_instead(const std::vector<std::string>& argv, bool follows_stdin) {
  const VerbDescriptor* second = argv.size() > 1 ? find_verb(argv[1]) : nullptr;
  if (join_type_of(argv[0]) && second != nullptr && second->type == VerbType::kJoin)
    return "write join " + argv[0] + ", in this order";
  if (const VerbDescriptor* verb = find_verb(argv[0]); verb != nullptr && verb->type == VerbType::kUnion)
    return "for the verb, begin with a source, as in union csv:FILE or union file:FILE";
  if (const std::string verb = near_verb(argv[0]); !verb.empty()) return "did you mean the verb " + verb + "?";
  const bool reads_stdin = follows_stdin && argv.size() == 1;
  return reads_stdin ? "if it is a file to read, use file:" + argv[0] + " as the source" : "";
}
}  // namespace rs
