#include <string>
#include <utility>
#include <vector>

#include "operators/descriptor.h"
#include "operators/rows/rows.h"

namespace rs {
namespace {
class ReadRowsVerb final : public VerbOf<ReadRows> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_read_rows(options()); }
  uint64_t preamble_bytes(uint32_t file) const override {
    return file < options().offsets.size() ? options().offsets[file] : 0;
  }
};

class WriteRowsVerb final : public VerbOf<WriteRows> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return make_write_rows(options()); }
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
