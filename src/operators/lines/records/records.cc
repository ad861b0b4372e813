#include "operators/lines/records/records.h"

#include "operators/descriptor.h"
#include "operators/lines/records/table_place.h"

namespace rs {
namespace {
// The trait does the work: ChunkRouter restores the line feeds once no chunk can end within a record.
struct WriteRecords {
  static constexpr StoredForm kForm = {.name = "write-records"};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kDrops, .writes_rows = true};
};
template <class Fields>
void fields_of(WriteRecords&, Fields&) {}

class WriteRecordsOperator final : public Operator {
  Status process(const Batch& in, Emitter& out) override { return out.emit({in.text, in.runs}); }
};

class WriteRecordsVerb final : public VerbOf<WriteRecords> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<WriteRecordsOperator>(); }
};
}  // namespace

VerbPtr write_records_verb() { return make_verb<WriteRecordsVerb>({}); }

OperatorDescriptor describe_records() {
  OperatorDescriptor records{.decoders = table_place_decoders()};
  records.decoders.push_back(decoder_of<WriteRecordsVerb>());
  return records;
}
}  // namespace rs
