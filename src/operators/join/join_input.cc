// Turns the rows of one input of a join into entries (docs/internals/formats/payload.md).
#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "base/error.h"
#include "engine/key_filter.h"
#include "operators/join/row_sender.h"
#include "operators/join/specs.h"
#include "operators/table/event_time.h"
#include "rows/program/lookup_table.h"
#include "rows/value/times.h"
#include "rows/value/typed.h"

namespace rs {
namespace joins {
namespace {
class JoinSender final : public RowSender {
 public:
  explicit JoinSender(const JoinInputSpec& spec) : RowSender(spec.program), spec_(spec) {
    if (spec.passes_null_times) pass_null_times();
  }
  void use_filter(const KeyFilter* filter) override { filter_ = filter; }

 private:
  // All rows are written before the first is sent, because reading bytes right after writing them in small parts would
  // stall the processor.
  [[gnu::flatten]] void encode(const rows::RowBatch& batch, std::string_view) override {
    keys_.clear();
    bodies_.clear();
    ends_.clear();
    key_vectors_.clear();
    for (const rows::Slot slot : spec_.keys) key_vectors_.push_back(batch.slots.vector(slot));
    std::span<const rows::Column> columns;
    if (filter_ == nullptr) columns = batch.slots.values_of(spec_.carried, batch.rows);
    for (const uint32_t row : batch.rows) {
      if (filter_ != nullptr && !passes_filter(batch, row)) continue;
      const std::optional<int64_t> known_time = time_of(batch, row);
      if (!(known_time && put_key(batch, row)) && !spec_.keeps_null_keys) continue;
      const int64_t time = known_time.value_or(0);
      // A key filter drops most rows, whose values then need not be made.
      if (filter_ != nullptr) columns = batch.slots.values_of(spec_.carried, {&row, 1});
      char* const body = bodies_.room(sizeof time + rows::most_typed_bytes(columns, spec_.carried, row));
      std::memcpy(body, &time, sizeof time);
      const char* const end = rows::put_typed(columns, spec_.carried, row, spec_.is_timed ? body + sizeof time : body);
      bodies_.added(static_cast<size_t>(end - body));
      ends_.emplace_back(keys_.size(), bodies_.size());
    }
    size_t key = 0, body = 0;
    for (const auto& [key_end, body_end] : ends_) {
      send({keys_.data() + key, key_end - key}, {bodies_.view().data() + body, body_end - body});
      key = key_end;
      body = body_end;
    }
    RS_CHECK(key == keys_.size() && body == bodies_.size(), "a dropped row leaves no bytes");
  }

  // A time that the shift moves out of the calendar counts as null.
  std::optional<int64_t> time_of(const rows::RowBatch& batch, uint32_t row) const {
    if (!spec_.time) return 0;
    const rows::Value& time = batch.slots[*spec_.time][row];
    if (time.is_null() || !rows::is_valid_time(time.integer + spec_.shift_micros)) return std::nullopt;
    return time.integer + spec_.shift_micros;
  }

  // Returns the value of that column of the key if it is an integer. A word needs no Value, and so no spelling.
  std::optional<int64_t> integer_at(const rows::RowBatch& batch, size_t index, uint32_t row) const {
    const rows::Vector& vector = key_vectors_[index];
    if (vector.form.type == rows::WordType::kExact && vector.form.scale == 0)
      return vector.has_null_word(row) ? std::nullopt : std::optional(vector.words[row]);
    const rows::Value& value = batch.slots[spec_.keys[index]][row];
    return value.type == rows::Type::kInteger ? std::optional(value.integer) : std::nullopt;
  }

  // The usual key is one integer, which is hashed without being written anywhere.
  bool passes_filter(const rows::RowBatch& batch, uint32_t row) {
    if (const std::optional<int64_t> number = spec_.keys.size() == 1 ? integer_at(batch, 0, row) : std::nullopt) {
      const auto key = rows::integer_key(*number);
      return filter_->passes(hash64({key.data(), key.size()}));
    }
    const size_t begin = keys_.size();
    put_key(batch, row);
    const uint64_t hash = hash64(std::string_view(keys_).substr(begin));
    keys_.resize(begin);
    return filter_->passes(hash);
  }

  // Returns false, and appends nothing, if one of the values is null.
  bool put_key(const rows::RowBatch& batch, uint32_t row) {
    const size_t begin = keys_.size();
    for (size_t i = 0; i < spec_.keys.size(); ++i) {
      if (const std::optional<int64_t> number = integer_at(batch, i, row)) {
        const auto key = rows::integer_key(*number);
        keys_.append(key.data(), key.size());
      } else if (!rows::put_lookup_key(batch.slots.at(spec_.keys[i], row), &keys_)) {
        keys_.resize(begin);
        return false;
      }
    }
    return true;
  }

  const JoinInputSpec& spec_;
  const KeyFilter* filter_ = nullptr;
  std::vector<rows::Vector> key_vectors_;  // Of the batch at hand.
  std::string keys_;
  TextBuffer bodies_;
  std::vector<std::pair<size_t, size_t>> ends_;  // Of each row, in those two.
};

class JoinInputVerb final : public VerbOf<JoinInputSpec> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override {
    if (options().needs_third_version()) return {JoinInputSpec::kForm.name, 3};
    const auto has_offset = [](const rows::Step& step) {
      const auto* time = std::get_if<rows::EventTime>(&step);
      return time != nullptr && time->windows && time->windows->has_offset();
    };
    return form_in_version(JoinInputSpec::kForm, std::ranges::any_of(options().program.steps, has_offset));
  }
  Status check() const override {
    const JoinInputSpec& spec = options();
    if (spec.keys.empty()) return make_error(ErrorId::kStateDamaged, "a join of the stored plan has no key");
    if (spec.shift_micros < -kMaxSpanMicros || spec.shift_micros > kMaxSpanMicros)
      return make_error(ErrorId::kStateDamaged, "a join of the stored plan is malformed");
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
