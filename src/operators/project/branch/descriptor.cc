// The verbs `tee`, `union` and `also`. They have no operators: the planner connects the stages around them.

#include "operators/descriptor.h"
#include "operators/parse_words.h"

namespace rs {
namespace {
// The planner handles these stages itself, once the parser has found their pipelines.
StatusOr<PlannedVerb> refuse_without_pipeline(const VerbCall& call, RowBuilder*) {
  return wrong_use(call.argv[0], "expected a pipeline", "tee (STAGE | ... > SINK), or union SOURCE");
}

// With any other arguments, the name still runs the program that earlier releases ran.
bool begins_second_input(std::string_view arguments) {
  const std::string_view word = arguments.substr(0, arguments.find_first_of(" \t\n"));
  return word.starts_with('(') || word == "-" || word.find(':') != word.npos;
}
bool begins_pipeline(std::string_view arguments) { return arguments.starts_with('('); }
}  // namespace

OperatorDescriptor describe_branch() {
  return {.verbs = {{.name = "union",
                     .type = VerbType::kUnion,
                     .example = {"union", "json:old.jsonl"},
                     .columns = ColumnRule::kNames,
                     .plan_rows = refuse_without_pipeline,
                     .reads_text = true,
                     .claims = begins_second_input},
                    {.name = "tee",
                     .type = VerbType::kTee,
                     .example = {"tee", "(grep ERROR > file:errors.log)"},
                     .traits = {.keeps_lines = true},
                     .columns = ColumnRule::kKeeps,
                     .plan_rows = refuse_without_pipeline,
                     .reads_text = true},
                    {.name = "also",
                     .type = VerbType::kAlso,
                     .example = {"also", "(file:b.log | count > file:b.txt)"},
                     .traits = {.keeps_lines = true},
                     .columns = ColumnRule::kKeeps,
                     .plan_rows = refuse_without_pipeline,
                     .reads_text = true,
                     .claims = begins_pipeline}},
          .help = {{"union SOURCE",
                    "adds the rows of a second input, by column name; it also\ntakes (SOURCE | STAGE | ...)"},
                   {"tee (... > SINK)",
                    "also sends the rows through these stages to another sink;\n"
                    "> result:NAME names them for a later join or union"},
                   {"also (... > SINK)", "runs a further pipeline, from a source of its own, in the\nsame job"}}};
}
}  // namespace rs
