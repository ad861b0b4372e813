// transform csv:...: columns of CSV lines, as CSV. A '\r' at a line's end stays there, behind the last column.
#include <algorithm>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "format/text/field.h"
#include "format/text/python_text.h"
#include "operators/descriptor.h"
#include "operators/line_output.h"
#include "operators/parse_words.h"
#include "operators/spark_writer.h"

namespace rs {
namespace {
constexpr uint32_t kMaxColumn = 10'000;  // Far above any table, and a bound for the buffers.

struct Transform {
  static constexpr StoredForm kForm = {.name = "transform", .tag = 7};
  static constexpr OperatorTraits kTraits = {};
  std::vector<uint32_t> columns;  // From 1, in the order of the output.
};
template <class Fields>
void fields_of(Transform& transform, Fields& f) {
  f(transform.columns);
}

class TransformOperator final : public Operator {
 public:
  explicit TransformOperator(const Transform& transform)
      : columns_(transform.columns), width_(*std::max_element(columns_.begin(), columns_.end())) {
    RS_CHECK(*std::min_element(columns_.begin(), columns_.end()) > 0, "columns count from 1");
    values_.resize(width_);
    scratch_.resize(width_);
  }

  Status process(const Batch& in, Emitter& out) override {
    output_.begin();
    RS_RETURN_IF_ERROR(for_each_piece(in, [&](std::string_view piece) {
      Status status;
      for_each_line(piece, [&](std::string_view line) {
        if (!status.ok() || add(line)) return;
        status = output_.emit(in, out);
        output_.skip();
        if (status.ok()) status = out.refuse(line, broken_csv(line));
      });
      if (status.ok() && output_.full()) status = output_.emit(in, out);
      return status;
    }));
    return output_.emit(in, out);
  }

 private:
  bool add(std::string_view line) {
    CsvReader reader(line);
    size_t found = 0;
    while (found < width_ && reader.next(&scratch_[found], &values_[found])) ++found;
    if (!reader.rest_is_sound()) return false;
    std::fill(values_.begin() + found, values_.end(), std::string_view());
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (i > 0) output_.text.push_back(',');
      put_csv(values_[columns_[i] - 1], &output_.text);
    }
    if (line.ends_with('\r')) output_.text.push_back('\r');
    output_.text.push_back('\n');
    return true;
  }

  const std::vector<uint32_t> columns_;
  const size_t width_;  // columns that are read
  std::vector<std::string_view> values_;
  std::vector<std::string> scratch_;  // one for each column: all are in use at once
  LineOutput output_;
};

class TransformVerb final : public VerbOf<Transform> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override {
    RS_CHECK(!options().columns.empty(), "at least one column");
    return std::make_unique<TransformOperator>(options());
  }

  void to_spark(SparkWriter& spark) const override {
    spark.filter(absl::Substitute("is_closed_csv($0, $1)", kSparkLine, python_str(spark.stage.text)));
    spark.change(absl::Substitute("csv_columns($0, [$1])", kSparkLine, absl::StrJoin(options().columns, ", ")));
  }
};

StatusOr<ParsedVerb> parse_transform(const VerbCall& call) {
  const VerbWords argv = call.argv;
  constexpr std::string_view kForm = "transform csv:1,2,3";
  if (argv.size() != 2 || !argv[1].starts_with("csv:"))
    return wrong_use(argv[0], "expected a list of CSV columns", kForm);
  Transform transform;
  for (std::string_view rest = std::string_view(argv[1]).substr(4); !rest.empty() || transform.columns.empty();) {
    const size_t comma = std::min(rest.find(','), rest.size());
    uint32_t column = 0;
    if (!parse_column(rest.substr(0, comma), &column) || column > kMaxColumn || comma + 1 == rest.size())
      return wrong_use(argv[0], "`" + argv[1] + "` is not a list of columns from 1 to " + std::to_string(kMaxColumn),
                       kForm);
    transform.columns.push_back(column);
    rest.remove_prefix(std::min(comma + 1, rest.size()));
  }
  return make_verb<TransformVerb>(std::move(transform));
}
}  // namespace

OperatorDescriptor describe_transform() {
  return {.verbs = {{.name = "transform",
                     .type = VerbType::kEdit,
                     .example = {"transform", "csv:2,1"},
                     .traits = Transform::kTraits,
                     .parse = parse_transform}},
          .help = {{"transform csv:1,3", "keeps these CSV columns, quoted where needed; a missing\ncolumn is empty"}},
          .decoders = {decoder_of<TransformVerb>()}};
}
}  // namespace rs
