#include <string>
#include <utility>
#include <vector>

#include "format/data_type.h"
#include "operators/descriptor.h"
#include "operators/ends/rows/check_final_types.h"
#include "operators/ends/rows/rows.h"
#include "operators/ends/rows/strict_table.h"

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

template <class Form>
class ReadTableVerb final : public VerbOf<Form> {
 public:
  using VerbOf<Form>::VerbOf;
  using VerbOf<Form>::options;
  std::unique_ptr<Operator> make() const override { return make_read_table(options()); }
  RowInput row_input() const override { return {.reads_table = true, .directories = options().syntax.directories}; }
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

class WriteTableVerb final : public VerbOf<WriteTable> {
 public:
  using VerbOf::VerbOf;
  OperatorTraits traits() const override { return options().keeps_lines ? WriteTable::kTraits : WriteRows::kTraits; }
  std::unique_ptr<Operator> make() const override { return make_write_table(options()); }
};

class CheckParquetTypesVerb final : public VerbOf<CheckParquetTypes> {
 public:
  using VerbOf::VerbOf;
  Status check() const override { return parse_schema(options().types).status(); }
  std::unique_ptr<Operator> make() const override { return make_check_parquet_types(options()); }
};

class CheckFinalTypesVerb final : public VerbOf<CheckFinalTypes> {
 public:
  using VerbOf::VerbOf;
  Status check() const override {
    RS_RETURN_IF_ERROR(parse_schema(options().casts.types).status());
    return parse_schema(options().planned).status();
  }
  std::unique_ptr<Operator> make() const override { return make_check_final_types(options()); }
};
}  // namespace

const ReadTable* read_table_of(const OperatorSpec& spec) {
  if (const ReadTable* strict = options_of<ReadStrictTable>(spec)) return strict;
  if (const ReadTable* united = options_of<ReadUnitedTable>(spec)) return united;
  if (const ReadTable* log = options_of<ReadLogTable>(spec)) return log;
  const ReadTable* const marked = options_of<ReadMarkedTable>(spec);
  return marked != nullptr ? marked : options_of<ReadTable>(spec);
}

std::string reading_form(const OperatorSpec& spec) {
  ReadTable form;
  if (const ReadTable* table = read_table_of(spec)) {
    form = *table;
  } else if (const ReadRows* rows = options_of<ReadRows>(spec)) {
    form.rows = *rows;
  } else {
    return "";
  }
  form.rows.offsets.clear();
  form.syntax.orders.clear();
  form.parsed_next = false;
  const ReadStrictTable* const strict = options_of<ReadStrictTable>(spec);
  return write_fields(form) + (form.rows.names.empty() ? "" : form.syntax.directories) +
         (strict != nullptr && strict->refuses_long_rows ? " ragged=short" : "");
}

OperatorSpecPtr with_files_of(const OperatorSpecPtr& reader, const OperatorSpecPtr& old) {
  const ReadTable* const next = read_table_of(*reader);
  const ReadTable* const before = read_table_of(*old);
  if (next == nullptr || before == nullptr) return old;
  ReadTable table = *before;
  table.parsed_next = next->parsed_next;
  const ReadStrictTable* const strict = options_of<ReadStrictTable>(*old);
  return strict != nullptr ? read_strict_table_verb(std::move(table), strict->refuses_long_rows)
                           : read_table_verb(std::move(table));
}

VerbPtr read_strict_table_verb(ReadTable table, bool refuses_long_rows) {
  if (!refuses_long_rows && !(table.rows.has_header && (table.live || table.rows.names.size() == 2)))
    return read_table_verb(std::move(table));
  table.parsed_next &= !refuses_long_rows;  // The next operator takes rows of any width.
  return make_verb<ReadTableVerb<ReadStrictTable>>({{{{std::move(table)}}}, refuses_long_rows});
}

VerbPtr read_table_verb(ReadTable table) {
  if (!table.syntax.directories.empty() || table.syntax.lacks_columns())
    return make_verb<ReadTableVerb<ReadUnitedTable>>({{{std::move(table)}}});
  if (table.syntax.is_log()) return make_verb<ReadTableVerb<ReadLogTable>>({{std::move(table)}});
  if (table.knows_marks) return make_verb<ReadTableVerb<ReadMarkedTable>>({std::move(table)});
  return make_verb<ReadTableVerb<ReadTable>>(std::move(table));
}
VerbPtr write_table_verb(WriteTable table) { return make_verb<WriteTableVerb>(std::move(table)); }
VerbPtr check_parquet_types_verb(CheckParquetTypes check) { return make_verb<CheckParquetTypesVerb>(std::move(check)); }
VerbPtr check_final_types_verb(CheckFinalTypes check) { return make_verb<CheckFinalTypesVerb>(std::move(check)); }
VerbPtr write_stream_rows_verb(WriteStreamRows stream) { return make_verb<WriteStreamRowsVerb>(stream); }
VerbPtr read_rows_verb(ReadRows rows) { return make_verb<ReadRowsVerb>(std::move(rows)); }
VerbPtr write_rows_verb(WriteRows rows) { return make_verb<WriteRowsVerb>(rows); }

OperatorDescriptor describe_rows() {
  return {.decoders = {decoder_of<ReadRowsVerb>(), decoder_of<WriteRowsVerb>(), decoder_of<ReadTableVerb<ReadTable>>(),
                       decoder_of<ReadTableVerb<ReadMarkedTable>>(), decoder_of<ReadTableVerb<ReadLogTable>>(),
                       decoder_of<ReadTableVerb<ReadUnitedTable>>(), decoder_of<ReadTableVerb<ReadStrictTable>>(),
                       decoder_of<WriteTableVerb>(), decoder_of<CheckParquetTypesVerb>(),
                       decoder_of<CheckFinalTypesVerb>(), decoder_of<WriteStreamRowsVerb>()}};
}
}  // namespace rs
