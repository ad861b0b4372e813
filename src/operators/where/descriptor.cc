// where: keeps the lines or rows whose field passes one comparison.
#include <string>
#include <vector>

#include "absl/strings/substitute.h"
#include "base/check.h"
#include "format/decimal.h"
#include "format/text/python_text.h"
#include "operators/descriptor.h"
#include "operators/parse_words.h"
#include "operators/spark_writer.h"
#include "operators/table_columns.h"
#include "operators/where/where.h"

namespace rs {
namespace {
std::string spark_condition(const Where& where, SparkWriter& spark) {
  using enum Where::Comparison;
  const std::string cell = spark.field(where.field);
  if (where.comparison == kMatches) return spark.search(where.value, absl::Substitute("as_text($0)", cell));
  constexpr const char* kOperators[] = {"eq", "ne", "lt", "le", "gt", "ge"};
  RS_CHECK(static_cast<size_t>(where.comparison) < std::size(kOperators), "each comparison has an operator");
  const char* const holds = kOperators[static_cast<size_t>(where.comparison)];
  if (where.numeric) {
    aggregate::Decimal number;
    const aggregate::NumberFault fault = aggregate::parse_decimal(where.value, &number);
    RS_CHECK(fault == aggregate::NumberFault::kNone, "the number was checked with the job");
    return absl::Substitute("compare_number($0, $1, operator.$2, Decimal(\"$3\"))", cell, number_parser(where.field),
                            holds, aggregate::to_text(number));
  }
  if (where.comparison == kEqual || where.comparison == kUnequal)
    return absl::Substitute("$0 $1 $2", cell, where.comparison == kEqual ? "==" : "!=", python_bytes(where.value));
  return absl::Substitute("compare_text($0, operator.$1, $2)", cell, holds, python_bytes(where.value));
}

class WhereVerb final : public VerbOf<Where> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_where(options()); }

  void to_spark(SparkWriter& spark) const override {
    const Where& where = options();
    spark.skip_blank_json(where.field);
    spark.filter(spark_condition(where, spark), true);
  }
};

StatusOr<ParsedVerb> parse_where(const VerbCall& call) {
  RS_ASSIGN_OR_RETURN(where,
                      parse_condition(call.argv, [](std::string_view name) { return parse_field("where", name); }));
  return make_verb<WhereVerb>(std::move(where));
}

StatusOr<VerbPtr> parse_where_columns(const VerbCall& call, TableColumns* table) {
  const auto find = [table](std::string_view name) -> StatusOr<FieldSpec> {
    RS_ASSIGN_OR_RETURN(column, table->find(std::string(name)));
    return table->field_of(column);
  };
  RS_ASSIGN_OR_RETURN(where, parse_condition(call.argv, find));
  return make_verb<WhereVerb>(std::move(where));
}

StatusOr<std::vector<std::string>> compared_column(VerbWords argv) {
  std::vector<std::string> names;
  const auto note = [&](std::string_view name) {
    names.emplace_back(name);
    return FieldSpec();
  };
  RS_RETURN_IF_ERROR(parse_condition(argv, note).status());
  return names;
}
}  // namespace

OperatorDescriptor describe_where() {
  return {.verbs = {{.name = "where",
                     .example = {"where", "1!=a"},
                     .traits = Where::kTraits,
                     .parse = parse_where,
                     .columns = ColumnRule::kNames,
                     .parse_columns = parse_where_columns,
                     .column_names = compared_column,
                     .compares = true}},
          .help = {{"where F=VALUE", "keeps lines whose field F matches: = != < <= > >= ~"}},
          .decoders = {decoder_of<WhereVerb>()}};
}
}  // namespace rs
