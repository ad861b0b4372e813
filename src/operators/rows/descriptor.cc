#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "format/text/python_text.h"
#include "operators/descriptor.h"
#include "operators/rows/rows.h"
#include "operators/spark_writer.h"

namespace rs {
namespace {
class ReadRowsVerb final : public VerbOf<ReadRows> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_read_rows(options()); }
  uint64_t preamble_bytes(uint32_t file) const override {
    return file < options().offsets.size() ? options().offsets[file] : 0;
  }

  void to_spark(SparkWriter& spark) const override {
    const ReadRows& rows = options();
    const char* const ragged = rows.ragged ? ", ragged=True" : "";
    if (rows.only_checks)
      return spark.filter(
          absl::Substitute("check_row(line, $0, $1$2)", spark.dialect(rows.dialect), rows.names.size(), ragged), true);
    spark.change(absl::Substitute(rows.encoding == Encoding::kUtf8   ? "$0"
                                  : rows.encoding == Encoding::kAuto ? "to_utf8($0)"
                                                                     : "from_windows_1252($0)",
                                  "line.rstrip(b\"\\r\")"));
    if (rows.names.empty()) return spark.filter("is_json_record(line)", true);
    std::vector<std::string> names;
    for (const std::string& name : rows.names) names.push_back(python_bytes(name));
    spark.put(absl::Substitute("columns = [$0]", absl::StrJoin(names, ", ")));
    spark.filter(absl::Substitute("is_data_row(line, $0, columns$1$2)", spark.dialect(rows.dialect),
                                  rows.has_header ? "" : ", has_header=False", ragged),
                 true);
  }
};

class WriteRowsVerb final : public VerbOf<WriteRows> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_write_rows(options()); }

  void to_spark(SparkWriter& spark) const override {
    const WriteRows& rows = options();
    spark.begin("write CSV");
    spark.change(absl::Substitute("csv_row($0.split(line), $1$2)", spark.dialect(rows.dialect),
                                  python_bytes(rows.separator), rows.guards_formulas ? "" : ", escape_formulas=False"),
                 true);
  }
};
}  // namespace

VerbPtr read_rows_verb(ReadRows rows) { return make_verb<ReadRowsVerb>(std::move(rows)); }
VerbPtr write_rows_verb(WriteRows rows) { return make_verb<WriteRowsVerb>(rows); }

OperatorDescriptor describe_rows() { return {.decoders = {decoder_of<ReadRowsVerb>(), decoder_of<WriteRowsVerb>()}}; }
}  // namespace rs
