// Turns the rows of one input of a join into entries (docs/formats/payload.md).
#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "base/error.h"
#include "operators/join/row_sender.h"
#include "operators/join/specs.h"
#include "rows/program/lookup_table.h"
#include "rows/value/typed.h"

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
      const int64_t time = spec_.time ? batch.slots[*spec_.time][row].integer : 0;
      char* const body = body_.room(sizeof time + rows::most_typed_bytes(batch.slots, spec_.carried, row));
      std::memcpy(body, &time, sizeof time);
      const char* const end = rows::put_typed(batch.slots, spec_.carried, row, body + sizeof time);
      send(key_, std::string_view(spec_.is_timed ? body : body + sizeof time, end));
    }
  }

  const JoinInputSpec& spec_;
  std::string key_;
  TextBuffer body_;
};

class JoinInputVerb final : public VerbOf<JoinInputSpec> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override {
    const auto has_offset = [](const rows::Step& step) {
      const auto* time = std::get_if<rows::EventTime>(&step);
      return time != nullptr && time->windows && time->windows->has_offset();
    };
    return form_in_version(JoinInputSpec::kForm, std::ranges::any_of(options().program.steps, has_offset));
  }
  Status check() const override {
    const JoinInputSpec& spec = options();
    if (spec.keys.empty()) return make_error(ErrorId::kStateDamaged, "a join of the stored plan has no key");
    return rows::check_program(spec.program, row_input().results);
  }
  RowInput row_input() const override {
    const auto& spec = options();
    std::vector<rows::Slot> slots = spec.keys;
    slots.insert(slots.end(), spec.carried.begin(), spec.carried.end());
    if (spec.time) slots.push_back(*spec.time);
    return {&spec.program, std::move(slots)};
  }
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<JoinSender>(options()); }
};
}  // namespace
}  // namespace joins

VerbPtr make_join_input_verb(JoinInputSpec spec) { return make_verb<joins::JoinInputVerb>(std::move(spec)); }
VerbDecoder join_input_decoder() { return decoder_of<joins::JoinInputVerb>(); }
}  // namespace rs
