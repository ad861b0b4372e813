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

class ReadTableVerb final : public VerbOf<ReadTable> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_read_table(options()); }
  uint64_t preamble_bytes(uint32_t file) const override {
    const std::vector<uint64_t>& offsets = options().rows.offsets;
    return !options().live && file < offsets.size() ? offsets[file] : 0;
  }
};

class WriteStreamRowsVerb final : public VerbOf<WriteStreamRows> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_write_rows(options().rows); }
};
}  // namespace

std::string reading_form(const OperatorSpec& spec) {
  ReadTable form;
  if (const ReadTable* table = options_of<ReadTable>(spec)) {
    form = *table;
  } else if (const ReadRows* rows = options_of<ReadRows>(spec)) {
    form.rows = *rows;
  } else {
    return "";
  }
  form.rows.offsets.clear();
  form.syntax.orders.clear();
  form.parsed_next = false;
  return write_fields(std::move(form));
}

OperatorSpecPtr with_files_of(const OperatorSpecPtr& reader, const OperatorSpecPtr& old) {
  const ReadTable* const next = options_of<ReadTable>(*reader);
  const ReadTable* const before = options_of<ReadTable>(*old);
  if (next == nullptr || before == nullptr) return old;
  ReadTable table = *before;
  table.parsed_next = next->parsed_next;
  return read_table_verb(std::move(table));
}

VerbPtr read_table_verb(ReadTable table) { return make_verb<ReadTableVerb>(std::move(table)); }
VerbPtr write_stream_rows_verb(WriteStreamRows stream) { return make_verb<WriteStreamRowsVerb>(stream); }
VerbPtr read_rows_verb(ReadRows rows) { return make_verb<ReadRowsVerb>(std::move(rows)); }
VerbPtr write_rows_verb(WriteRows rows) { return make_verb<WriteRowsVerb>(rows); }

OperatorDescriptor describe_rows() {
  return {.decoders = {decoder_of<ReadRowsVerb>(), decoder_of<WriteRowsVerb>(), decoder_of<ReadTableVerb>(),
                       decoder_of<WriteStreamRowsVerb>()}};
}
}  // namespace rs
