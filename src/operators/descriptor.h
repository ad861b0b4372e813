// All that the rest of RainStorm knows of a folder of operators/. Folder NAME defines `OperatorDescriptor
// describe_NAME()` and has a line in registry.def; CONTRIBUTING.md walks through an example.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/released/revision.h"
#include "operators/operands.h"
#include "operators/verb.h"
#include "operators/verb_type.h"

namespace rs {
namespace io {
class Directory;
}
class RowBuilder;
class RowScope;
struct LookupTable;
struct TableColumns;

// Where the second input stands in the arguments of a join stage. The parentheses around a pipeline belong to it.
struct SecondInputSpan {
  size_t begin = 0, end = 0;
};

// What the planner tells a verb on rows.
struct StageContext {
  std::string_view text = {};         // VerbCall::arguments, for messages and for the names of computed columns.
  bool lacks_end = false;             // The stage never learns of the end of its input.
  bool emits_changes = false;         // The verb emits after each epoch, and not only when its input has ended.
  bool needs_weights = false;         // If its results change, it must delete the earlier ones.
  bool marks_empty_groups = false;    // A group that vanishes also gives the result of no rows, with the weight 0.
  RowBuilder* second_rows = nullptr;  // The second input of a join.
  bool second_emits_changes = false;
};

// What a verb on rows tells the planner.
struct PlannedVerb {
  VerbPtr verb = {};                          // Null if the stage only adds steps to the program.
  std::optional<TimeUse> time = {};           // Set if the verb follows time.
  VerbPtr converter = {};                     // See LogicalNode.
  bool has_deletions = false;                 // One of its rows can vanish without a replacement.
  std::optional<TimeUse> second_time = {};    // Of the second input of a join.
  std::vector<std::string> second_keys = {};  // The names of that input's keys.
};

struct VerbCall {
  VerbWords argv;
  std::string_view text = {};  // The stage as it was written; set only for parse_columns and plan_rows.
  // What follows the verb as it was typed, if the verb has `reads_text` and the words are not just those of a release.
  std::string_view arguments = {};
  bool as_typed = false;                  // No release accepts this spelling, and `argv` is the verb and `arguments`.
  const Rules* rules = &current_rules();  // Those of the job; set only for parse and parse_columns.
  const LookupTable* table = nullptr;     // See StageSpec::table.
  const Operands* operands = nullptr;     // Those of a stage that was compiled from SQL, whose words are only printed.
  SecondInputSpan second = {};
  StageContext context = {};  // Set only for plan_rows.
};

// These return the operands of the call if it has any, and otherwise parse its arguments. See rows::parse_list() for
// `end`.
StatusOr<std::vector<rows::ListItem>> items_of(const VerbCall& call, size_t* end = nullptr);
StatusOr<rows::Syntax> condition_of(const VerbCall& call);

// Makes a VerbDescriptor::plan_rows of a parser, which turns words into a struct, and a planner, which sees only that:
//   StatusOr<Arguments> parse(const VerbCall& call, const RowScope& rows);
//   StatusOr<PlannedVerb> plan(Arguments arguments, const StageContext& stage, RowBuilder* rows);
// A compiled stage brings its struct and skips the parser. The planner of a stateless verb may return a Status.
template <auto kParse, auto kPlan, class Builder = RowBuilder>
StatusOr<PlannedVerb> parse_then_plan(const VerbCall& call, Builder* rows) {
  using Arguments = typename decltype(kParse(call, *rows))::value_type;
  const Arguments* compiled = nullptr;
  if constexpr (std::is_constructible_v<Operands, Arguments>) compiled = std::get_if<Arguments>(call.operands);
  RS_ASSIGN_OR_RETURN(arguments, compiled != nullptr ? *compiled : kParse(call, *rows));
  StageContext stage = call.context;
  stage.text = call.arguments;
  auto planned = kPlan(std::move(arguments), stage, rows);
  if constexpr (std::is_same_v<decltype(planned), Status>)
    return planned.ok() ? StatusOr<PlannedVerb>(PlannedVerb()) : planned;
  else
    return planned;
}
// The parser of a verb whose arguments are one list. Without arguments, the list is empty.
StatusOr<ListArguments> parse_list_arguments(const VerbCall& call, const RowScope& rows);

// When a stage is planned by VerbDescriptor::plan_rows.
enum class RowUse {
  kNever,     // It works on lines, even after a table; its ColumnRule says what becomes of the columns.
  kOnTables,  // A released spelling: on plain lines it is planned by parse().
  kAlways,    // A spelling that no release has.
};

// What a verb does to the columns of a table.
enum class ColumnRule {
  kLoses,     // Its output is plain lines.
  kKeeps,     // Columns stay where they are.
  kEdits,     // It edits rows as text, so their width is checked again after it.
  kNames,     // Its words name columns.
  kComputes,  // Its words name columns, and later stages name the columns of its result.
};

struct VerbDescriptor {
  std::string_view name;
  VerbType type = VerbType::kEdit;
  std::vector<std::string> example;  // The words of a valid stage, for the contract tests.
  OperatorTraits traits;             // Those that hold whatever its options are.
  // Parses a stage that gets plain lines. Wrong use is reported with wrong_use().
  StatusOr<ParsedVerb> (*parse)(const VerbCall& call) = nullptr;

  ColumnRule columns = ColumnRule::kLoses;
  // Replaces parse() after a table in a job without Rules::binds_rows, and updates *table to describe the output.
  StatusOr<VerbPtr> (*parse_columns)(const VerbCall& call, TableColumns* table) = nullptr;
  // Checks the words before the table is known, and returns the columns that they name. Null: they are lists of names.
  StatusOr<std::vector<std::string>> (*column_names)(VerbWords argv) = nullptr;

  bool compares = false;  // < and ~ need no quotes in its words.
  // If its words name files: sets *reads to a hash of their content, for the identity of a state. Returns true if it
  // has also written equivalent words without files to *to.
  StatusOr<bool> (*inline_files)(VerbWords argv, io::Directory* files, std::vector<std::string>* to,
                                 std::string* reads) = nullptr;

  // Plans a stage on rows (operators/planning/row_builder.h), usually through parse_then_plan(). A stateless stage
  // only adds its steps to *rows. A stateful one returns its verb, whose combiner runs RowBuilder::take_program().
  // An error with an offset (rows/expr/caret.h) gets a caret at that byte of call.arguments, and any other error gets
  // one at the verb. A verb that has only this hook needs no parse().
  StatusOr<PlannedVerb> (*plan_rows)(const VerbCall& call, RowBuilder* rows) = nullptr;
  // Decides by the words alone. If it is null, a verb with plan_rows has kOnTables if it has parse(), else kAlways.
  RowUse (*row_use)(VerbWords argv) = nullptr;
  // The stage is read as typed, up to a `|` outside quotes and parentheses or a `>` before a sink. If its words are a
  // released spelling according to row_use(), it gets them in argv. Otherwise argv is the verb and call.arguments.
  bool reads_text = false;
  // Replaces row_use() in that decision if it depends on the quotes in `text`, from which the words were split.
  bool (*is_new_spelling)(VerbWords argv, std::string_view text) = nullptr;
  // Earlier releases did not reserve its name, so a program of that name in PATH takes precedence.
  bool yields_to_program = false;
  bool arguments_are_key = false;  // It groups by its arguments if it has any, and otherwise by the key or the line.
  // If it is set, the stage is this verb only if it returns true for the text after the name, and otherwise a program.
  bool (*claims)(std::string_view arguments) = nullptr;
  // For an update of a stateful verb whose arguments change. It returns the names of the results that are new, and
  // which start empty, or an error that says why the state cannot be kept. If it is null, no change keeps the state.
  StatusOr<std::vector<std::string>> (*added_results)(std::string_view before, std::string_view after) = nullptr;
  // If it returns true for the text after the name, the stage is this verb even if it yields to a program otherwise.
  bool (*is_unambiguous)(std::string_view arguments) = nullptr;
  bool Rules::*rule = nullptr;  // Jobs without this rule lack the verb, because their nodes may.

  bool names_key(VerbWords argv) const { return arguments_are_key && argv.size() > 1; }
  bool takes_columns() const { return columns >= ColumnRule::kNames || parse == nullptr; }
  RowUse use_of_rows(VerbWords argv) const {
    if (row_use != nullptr) return row_use(argv);
    return plan_rows == nullptr ? RowUse::kNever : parse == nullptr ? RowUse::kAlways : RowUse::kOnTables;
  }
};

// A row of `rainstorm help verbs`. The usage has at most 19 characters, and each line of the text at most 57.
struct VerbHelp {
  std::string_view usage, text;
};

struct VerbDecoder {
  StoredForm form;
  VerbPtr (*read)(StructReader& in) = nullptr;  // The caller discards the result if `in` has failed.
};

template <class Kind>
VerbDecoder decoder_of() {
  return {Kind::Stored::kForm, [](StructReader& in) {
            typename Kind::Stored options;
            in(options);
            return make_verb<Kind>(std::move(options));
          }};
}

struct OperatorDescriptor {
  std::vector<VerbDescriptor> verbs = {};  // What users can type.
  std::vector<VerbHelp> help = {};
  std::vector<VerbDecoder> decoders = {};  // One for each form that its verbs store, or have stored in a release.
};
}  // namespace rs
