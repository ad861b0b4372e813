#include "plan/syntax/spelling.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/over/over.h"
#include "operators/planning/row_builder.h"
#include "operators/registry.h"
#include "plan/query.h"
#include "plan/sample/ends.h"
#include "plan/syntax/typed_stage.h"
#include "plan/syntax/words.h"
#include "rows/expr/caret.h"
#include "rows/expr/short_form.h"

namespace rs {
namespace {
bool is_one_quoted_text(std::string_view text) {
  return (text.starts_with('"') || text.starts_with('\'')) && text.size() > 1 &&
         closing_quote(text, 0) == text.size() - 1;
}

// In a '!=' 2 the quotes only kept the sign from being shell syntax, so it is no expression.
bool has_bare_sign(std::string_view text) {
  for (size_t at = 0; at < text.size(); ++at) {
    if (std::string_view("=<>~").find(text[at]) != std::string_view::npos) return true;
    if (text[at] == '\\') {
      ++at;
    } else if (text[at] == '"' || text[at] == '\'') {
      at = closing_quote(text, at);
    }
  }
  return false;
}

// A condition such as a = b + 1 is an expression if the table has these columns.
bool is_expression_on_table(const StageSpec& stage, const SourceTable& table) {
  if (stage.arguments.empty() || stage.operands) return false;
  RowBuilder rows;
  std::vector<RowColumn> columns;
  if (table.format == TableFormat::kCsv) {
    for (const std::string& name : table.names) columns.push_back({.name = name});
    rows.read_source({.kind = rows::InputFormat::Kind::kCsv}, std::move(columns), {});
  } else {
    rows.read_source({}, {}, {.names = table.names});
  }
  return rows::condition_form(stage.arguments, [&](std::string_view name) { return rows.has_column(name); })
      .is_expression;
}

const VerbDescriptor* named_verb(const StageSpec& stage) {
  const VerbDescriptor* const over = stage.operands ? over_verb_of(*stage.operands) : over_verb_of(stage.argv);
  return over != nullptr ? over : find_verb(stage.argv[0]);
}

bool may_be_program(const StageSpec& stage) {
  return stage.kind == StageSpec::Kind::kVerb && !stage.builtin && !stage.program_argv.empty();
}

// The text says `exec`, because a stored plan keeps it and an update reads it again.
void make_program(StageSpec* stage) {
  RS_CHECK(may_be_program(*stage), "a release would have run a program");
  const size_t name = stage->text.find(stage->argv[0]);
  if (name != std::string::npos) stage->text.insert(name, "exec ");
  stage->kind = StageSpec::Kind::kProgram;
  stage->argv = std::exchange(stage->program_argv, {});
  stage->arguments.clear();
  stage->as_typed = false;
}

std::string detail_of(const ErrorReport& report, std::string_view name) {
  const auto found = std::ranges::find(report.details, name, &ErrorDetails::value_type::first);
  return found == report.details.end() ? "" : found->second;
}
}  // namespace

void read_arguments(const VerbDescriptor& verb, std::string_view text, bool has_words, StageSpec* stage) {
  RS_CHECK(verb.reads_text && !stage->argv.empty(), "the stage is this verb's");
  const std::vector<std::string> words = stage->argv;
  if (has_words && verb.yields_to_program) stage->program_argv = words;
  stage->as_typed = !has_words || (verb.is_new_spelling != nullptr ? verb.is_new_spelling(words, text)
                                                                   : verb.use_of_rows(words) == RowUse::kAlways);
  if (verb.compares && has_words) {
    // Releases asked for quotes around a whole condition, so they are not part of it.
    if (words.size() == 2 && is_one_quoted_text(text)) text = words[1];
    const std::string joined = absl::StrJoin(words.begin() + 1, words.end(), " ");
    if (has_bare_sign(text) && (rows::may_be_expression(text) || rows::may_be_expression(joined)))
      stage->arguments = text;
  }
  if (!stage->as_typed) return;
  stage->arguments = text;
  stage->argv.resize(1);
  if (!text.empty()) stage->argv.emplace_back(text);
}

StageSpec json_parsing_stage() {
  return {.kind = StageSpec::Kind::kVerb,
          .argv = {"parse", "json"},
          .text = "builtin parse json",
          .arguments = "json",
          .as_typed = true,
          .builtin = true};
}

std::optional<VerbType> StageSpec::type() const {
  const VerbDescriptor* verb = kind == Kind::kVerb ? named_verb(*this) : nullptr;
  return verb != nullptr ? std::optional(verb->type) : std::nullopt;
}

bool counts_lines(const StageSpec& stage) {
  return stage.type() == VerbType::kAggregate && find_verb(stage.argv[0])->arguments_are_key && stage.argv.size() == 1;
}

const VerbDescriptor* verb_of_stage(const StageSpec& stage) {
  return stage.kind == StageSpec::Kind::kVerb && !stage.stands_in ? named_verb(stage) : nullptr;
}

VerbCall call_of(const StageSpec& stage) {
  return {.argv = stage.argv,
          .text = stage.text,
          .arguments = stage.arguments,
          .as_typed = stage.as_typed,
          .table = stage.table.get(),
          .operands = stage.operands.get(),
          .second = stage.second};
}

bool is_new_stage(const StageSpec& stage) {
  const VerbDescriptor* verb = verb_of_stage(stage);
  return stage.rows || stage.as_typed || !stage.time.column.empty() || (verb != nullptr && verb->parse == nullptr);
}

bool is_new_on_lines(const StageSpec& stage) {
  const VerbDescriptor* verb = verb_of_stage(stage);
  return is_new_stage(stage) || (verb != nullptr && verb->plan_rows != nullptr && !parse_verb(stage.argv).ok());
}

bool needs_rows(const JobSpec& job) {
  if (!new_feature_of_ends(job).empty() || job.source.settings.contains("multiline")) return true;
  if (job.has_tee_or_union()) return true;
  if (job.source.format == TableFormat::kNone) return std::ranges::any_of(job.stages, is_new_on_lines);
  return std::ranges::any_of(job.stages, [&](const StageSpec& stage) {
    return is_new_stage(stage) || (job.source.table && is_expression_on_table(stage, *job.source.table));
  });
}

void prefer_programs(JobSpec* job, const std::function<bool(const std::string& name)>& in_path) {
  for (StageSpec& stage : job->stages) {
    if (!may_be_program(stage) || !in_path(stage.argv[0])) continue;
    const std::string name = stage.argv[0];
    const VerbDescriptor& verb = *find_verb(name);
    if (verb.is_unambiguous != nullptr && verb.is_unambiguous(stage.arguments)) continue;
    job->notes.push_back(absl::StrCat("`", name, "` runs the program of that name in PATH; write `builtin ", name,
                                      "` for the verb, or `exec ", name, "` for the program"));
    make_program(&stage);
  }
}

void keep_programs(JobSpec* job, const std::function<bool(size_t index)>& was_program) {
  for (size_t index = 0; index < job->stages.size(); ++index)
    if (may_be_program(job->stages[index]) && was_program(index)) make_program(&job->stages[index]);
}

bool is_revised_verb(const StageSpec& stage) {
  const VerbDescriptor* verb = verb_of_stage(stage);
  return verb != nullptr && verb->rule != nullptr;
}

// A node that lacks a verb refuses `builtin VERB`, whereas it would take the name alone for a program.
std::string stage_line(const StageSpec& stage) {
  std::string line = stage.builtin || is_revised_verb(stage) ? "builtin " : stage.rows ? "--rows " : "";
  for (const std::string& word : stage.time.words()) absl::StrAppend(&line, quote_word(word), " ");
  if (!stage.arguments.empty()) return absl::StrCat(line, stage.argv[0], " ", stage.arguments);
  for (const std::string& word : stage.argv)
    absl::StrAppend(&line, &word == stage.argv.data() ? "" : " ", quote_word(word));
  return line;
}

std::vector<std::string> stage_words(const StageSpec& stage) {
  std::vector<std::string> words = stage.arguments.empty() ? stage.argv : std::vector{stage.argv[0], stage.arguments};
  if (stage.builtin) words.insert(words.begin(), "builtin");
  return words;
}

std::string text_without_pipeline(const StageSpec& stage) {
  return stage.link == StageSpec::Link::kNone || stage.origin ? stage.text : absl::StrJoin(stage.argv, " ");
}

Status at_stage(const JobSpec& job, const StageSpec& stage, const Status& error) {
  RS_CHECK(!error.ok(), "only an error has a place");
  ErrorReport report = report_of(error);
  if (!detail_of(report, "where").empty()) return error;
  if (stage.origin) {
    std::erase_if(report.details, [](const auto& detail) { return detail.first == kColumnDetail; });
    return stage.origin->script->error_at(stage.origin->offset,
                                          make_error(report.row->id, report.message, report.details));
  }
  // A job file, or quotes around a condition, may spell the arguments in another way.
  const bool is_verbatim =
      (stage.place.empty() || stage.arguments.empty()) && stage.text.find(stage.arguments) != std::string::npos;
  const std::string text = is_verbatim ? stage.text : stage.argv[0] + " " + stage.arguments;
  size_t at = std::min(text.find(stage.argv[0]), text.size());
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  const std::string column = detail_of(report, kColumnDetail);
  if (placed && !stage.arguments.empty()) {
    at = text.rfind(stage.arguments) + std::min(placed->offset, stage.arguments.size());
  } else if (const size_t name = text.find(column, at + stage.argv[0].size()); !column.empty() && name != text.npos) {
    at = name;
  }
  const bool in_job =
      stage.offset <= job.text.size() && std::string_view(job.text).substr(stage.offset).starts_with(text);
  const Status pictured = error_at(report.row->id, in_job ? job.text : text, (in_job ? stage.offset : 0) + at, "", "");
  std::erase_if(report.details,
                [](const auto& detail) { return detail.first == "offset" || detail.first == kColumnDetail; });
  report.details.emplace(report.details.begin(), "where", detail_of(report_of(pictured), "where"));
  return make_error(report.row->id, stage.place + report.message, report.details);
}
}  // namespace rs
