#include "operators/verb.h"

#include "base/check.h"
#include "operators/spark_writer.h"
#include "rows/program/program.h"

namespace rs {
RowInput SlotList::row_input() const {
  RowInput input{program_};
  for (const rows::Slot* slot : slots_) input.results.push_back(*slot);
  return input;
}

void SlotList::clear_members() const {
  if (program_ != nullptr) *const_cast<rows::Program*>(program_) = {};
  for (const rows::Slot* slot : slots_) *const_cast<rows::Slot*>(slot) = 0;
}

VerbFacts facts_of(const OperatorSpecPtr& spec) {
  const auto* const verb = dynamic_cast<const Verb*>(spec.get());
  return verb != nullptr ? verb->facts() : VerbFacts();
}

Status Verb::check() const {
  const RowInput input = row_input();
  return input.program != nullptr ? rows::check_program(*input.program, input.results) : Ok();
}

VerbPtr Verb::with_key(const FieldSpec&) const { RS_CHECK(false, "a stateful verb that has a key takes another one"); }

void Verb::to_spark(SparkWriter& spark) const {
  RS_CHECK(!spark.stage.argv.empty(), "the verbs that the planner adds have a translation");
  spark.refuse("the verb " + spark.stage.argv[0] + " has no translation", "run the job without Spark");
}
}  // namespace rs
