#include "operators/verb.h"

#include "base/check.h"
#include "operators/spark_writer.h"

namespace rs {
VerbPtr Verb::with_key(const FieldSpec&) const { RS_CHECK(false, "a stateful verb that has a key takes another one"); }

void Verb::to_spark(SparkWriter& spark) const {
  RS_CHECK(!spark.stage.argv.empty(), "the verbs that the planner adds have a translation");
  spark.refuse("the verb " + spark.stage.argv[0] + " has no translation", "run the job without Spark");
}
}  // namespace rs
