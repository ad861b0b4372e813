// Turns the rows of one input of a join into entries (docs/formats/payload.md).
#include <algorithm>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "operators/join/row_sender.h"
#include "operators/join/specs.h"
#include "rows/program/lookup_table.h"
#include "rows/value/convert.h"

namespace rs {
namespace joins {
namespace {
class JoinSender final : public RowSender {
 public:
  explicit JoinSender(const JoinInputSpec& spec) : RowSender(spec.program), spec_(spec) {}

 private:
  void encode(const rows::RowBatch& batch, std::string_view) override {
    for (const uint32_t row : batch.rows) {
      key_.clear();
      const auto put_key = [&](rows::Slot slot) { return rows::put_lookup_key(batch.slots[slot][row], &key_); };
      if (!std::ranges::all_of(spec_.keys, put_key)) {
        if (!spec_.keeps_null_keys) continue;
        key_.clear();
      }
      body_.clear();
      if (spec_.is_timed) put_fixed<int64_t>(&body_, spec_.time ? batch.slots[*spec_.time][row].integer : 0);
      for (size_t i = 0; i < spec_.carried.size(); ++i) {
        if (i > 0) body_ += '\t';
        rows::put_typed(batch.slots[spec_.carried[i]][row], &body_);
      }
      send(key_, body_);
    }
  }

  const JoinInputSpec& spec_;
  std::string key_, body_;
};

class JoinInputVerb final : public VerbOf<JoinInputSpec> {
 public:
  using VerbOf::VerbOf;
  Status check() const override {
    const JoinInputSpec& spec = options();
    if (spec.keys.empty()) return make_error(ErrorId::kStateDamaged, "a join of the stored plan has no key");
    std::vector<rows::Slot> slots = spec.keys;
    slots.insert(slots.end(), spec.carried.begin(), spec.carried.end());
    if (spec.time) slots.push_back(*spec.time);
    return rows::check_program(spec.program, slots);
  }
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<JoinSender>(options()); }
};
}  // namespace
}  // namespace joins

VerbPtr make_join_input_verb(JoinInputSpec spec) { return make_verb<joins::JoinInputVerb>(std::move(spec)); }
VerbDecoder join_input_decoder() { return decoder_of<joins::JoinInputVerb>(); }
}  // namespace rs
