#include "operators/aggregate/spark.h"

#include <string>
#include <utility>

#include "absl/strings/substitute.h"
#include "base/check.h"
#include "operators/spark_writer.h"

namespace rs {
namespace {
using Fold = AggregateSpec::Fold;

// Leaves `pairs` of each key and the value that is merged.
void put_values(const AggregateSpec& spec, SparkWriter& spark) {
  if (spec.fold == Fold::kCount || spec.fold == Fold::kDistinct)
    return spark.put(spark.keyed ? "pairs = pairs.mapValues(lambda line: 1)"
                                 : "pairs = lines.map(lambda line: (line, 1))");
  if (!spark.keyed) spark.key_by({});
  spark.skip_blank_json(spec.field);
  spark.out.setup.insert("missing = run.missing");
  const std::string numbers =
      absl::Substitute("numbers_in($0, $1, missing)", spark.field(spec.field), number_parser(spec.field));
  spark.put(absl::Substitute("pairs = pairs.flatMapValues($0)", spark.function(numbers, true)));
  if (spec.fold == Fold::kAverage) spark.put("pairs = pairs.mapValues(lambda number: (number, 1))");
}

// Returns the function that merges two values, and the expression that prints a `total`.
std::pair<std::string, std::string> merge_and_text(Fold fold, const SparkWriter& spark) {
  if (fold == Fold::kSum) return {"EXACT.add", absl::Substitute("number_text(check_sum(total, $0))", spark.name())};
  if (fold == Fold::kAverage)
    return {"lambda a, b: (EXACT.add(a[0], b[0]), a[1] + b[1])",
            absl::Substitute("number_text(average(check_sum(total[0], $0), total[1]))", spark.name())};
  if (fold == Fold::kMin || fold == Fold::kMax)
    return {fold == Fold::kMin ? "least" : "greatest", "number_text(total)"};
  RS_CHECK(fold == Fold::kCount || fold == Fold::kDistinct, "top merges nothing");
  return {"operator.add", "b\"%d\" % total"};
}
}  // namespace

void aggregate_to_spark(const AggregateSpec& spec, SparkWriter& spark) {
  if (spec.fold == Fold::kTop) {
    RS_CHECK(!spark.stage.live, "the planner refuses top behind tail:");
    spark.drop_keys();
    return spark.put(absl::Substitute("lines = run.context.parallelize(lines.takeOrdered($0, stage($1, rank)), 1)",
                                      spec.limit, spark.name()));
  }
  const bool names_key = spec.key.kind != FieldSpec::Kind::kLine;
  if (names_key && spark.stage.follows_key)
    return spark.refuse("both it and the previous stage set a key",
                        "set the last key in its own stage: by FIELD | count");
  if (names_key) spark.key_by(spec.key);
  put_values(spec, spark);
  const auto [merge, text] = merge_and_text(spec.fold, spark);
  spark.put(absl::Substitute("totals = pairs.reduceByKey($0)", merge));
  if (spark.stage.live)
    spark.put(absl::Substitute("totals = store.update($0, totals, $1)", spark.stage.index,
                               spec.fold == Fold::kDistinct ? "None" : merge));
  if (spec.fold == Fold::kDistinct)
    spark.put("lines = totals.keys()");
  else if (spec.fold == Fold::kCount && spec.is_total())
    spark.put("lines = run.context.parallelize([b\"%d\" % sum(totals.values().collect())], 1)");
  else
    spark.put(absl::Substitute("lines = totals.mapValues(lambda total: $0).$1", text,
                               spec.is_total() ? "values()" : "map(b\"\\t\".join)"));
  spark.keyed = false;
}
}  // namespace rs
