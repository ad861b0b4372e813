// Turns the rows of one input of a join into entries (docs/internals/formats/payload.md).
#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/hash.h"
#include "engine/task/key_set.h"
#include "format/text/short_copy.h"
#include "operators/join/row_sender.h"
#include "operators/join/specs.h"
#include "operators/planning/event_time.h"
#include "rows/expr/evaluator.h"
#include "rows/program/lookup_table.h"
#include "rows/value/times.h"
#include "rows/vector/packed.h"

namespace rs {
namespace joins {
namespace {
bool has_integer_words(const rows::Vector& vector) {
  return vector.form.type == rows::WordType::kExact && vector.form.scale == 0;
}

// Each step runs over the whole batch, because reading bytes right after writing them in small parts would stall the
// processor.
class JoinSender final : public RowSender {
 public:
  explicit JoinSender(const JoinInputSpec& spec)
      : RowSender(spec.program),
        spec_(spec),
        missed_(rows::missed_windows_slot(spec.program)),
        encoder_(spec.packs_words) {
    if (spec.passes_null_times) pass_null_times();
    if (spec.later_condition) later_condition_.emplace(*spec.later_condition);
  }
  void use_filter(const KeySet* keys) override { filter_ = keys; }

 private:
  [[gnu::flatten]] void encode(const rows::RowBatch& batch, std::string_view) override {
    key_vectors_.clear();
    for (const rows::Slot slot : spec_.keys) key_vectors_.push_back(batch.slots.vector(slot));
    rows::Selected passed = later_condition_ ? rows_that_may_pass(batch) : batch.rows;
    for (size_t i = 0; i < key_vectors_.size() && filter_ != nullptr; ++i)
      if (has_integer_words(key_vectors_[i]) && filter_->bitmap(i) != nullptr) passed = rows_in_bitmap(i, passed);
    write_keys(batch, passed);
    hashes_.resize(rows_.size());
    for (size_t i = 0; i < rows_.size(); ++i) hashes_[i] = hash64(keys_[i]);
    if (filter_ != nullptr && (filter_->has_hashes() || !has_integer_words(key_vectors_[0]))) drop_absent_keys();
    if (rows_.empty()) return;
    encoder_.begin_batch(batch.slots, spec_.carried, rows_);
    for (size_t i = 0; i < rows_.size(); ++i) {
      const int64_t time = time_of(batch, rows_[i]).value_or(0);
      char* const body = begin_entry(keys_[i], sizeof time + encoder_.most_bytes(rows_[i]) + (missed_ ? 1 : 0));
      std::memcpy(body, &time, sizeof time);
      char* end = encoder_.put(rows_[i], spec_.is_timed ? body + sizeof time : body);
      if (missed_) *end++ = static_cast<char>(batch.slots[*missed_][rows_[i]].integer);
      end_entry(body, end, hashes_[i]);
    }
  }

  // A row on which the condition fails is sent, because that is an error only if the row has a match.
  [[gnu::noinline]] rows::Selected rows_that_may_pass(const rows::RowBatch& batch) {
    rows::Refusals refusals;
    wanted_.assign(batch.rows.begin(), batch.rows.end());
    later_condition_.value().filter({&batch.slots, batch.arena, &refusals}, &wanted_);
    if (refusals.empty()) return wanted_;
    for (const rows::Refusal& refusal : refusals) wanted_.push_back(refusal.row);
    std::ranges::sort(wanted_);
    wanted_.erase(std::ranges::unique(wanted_).begin(), wanted_.end());
    return wanted_;
  }

  // The rows may be the result of an earlier call.
  rows::Selected rows_in_bitmap(size_t column, rows::Selected rows) {
    const int64_t* const words = key_vectors_[column].words;
    const KeySet::Bitmap& bitmap = *filter_->bitmap(column);
    uint32_t* const kept = rows::room_in(&passed_, rows.size());
    size_t count = 0;
    for (const uint32_t row : rows) {
      kept[count] = row;
      count += bitmap.has(words[row]) ? 1 : 0;
    }
    return {kept, count};
  }

  // Sets rows_ and keys_. The key of a row is empty if it matches nothing.
  void write_keys(const rows::RowBatch& batch, rows::Selected rows) {
    rows_.clear();
    keys_.clear();
    key_text_.clear();
    key_ends_.clear();
    for (size_t i = 0; i < key_vectors_.size() && !rows.empty(); ++i)
      if (!has_integer_words(key_vectors_[i])) values_ = batch.slots.values_of({&spec_.keys[i], 1}, rows);
    for (const uint32_t row : rows) {
      if (!(time_of(batch, row) && put_key(row)) && !spec_.keeps_null_keys) continue;
      rows_.push_back(row);
      key_ends_.push_back(key_text_.size());
    }
    size_t begin = 0;
    for (const size_t end : key_ends_) {
      keys_.emplace_back(key_text_.view().data() + begin, end - begin);
      begin = end;
    }
  }

  // Returns false, and appends nothing, if one of the values is null.
  bool put_key(uint32_t row) {
    const size_t begin = key_text_.size();
    for (size_t i = 0; i < key_vectors_.size(); ++i) {
      const rows::Vector& vector = key_vectors_[i];
      if (has_integer_words(vector) ? put_word_key(vector, row) : put_value_key(values_[spec_.keys[i]][row])) continue;
      key_text_.cut(begin);
      return false;
    }
    return true;
  }

  bool put_word_key(const rows::Vector& vector, uint32_t row) {
    rows::put_integer_key(vector.words[row], key_text_.room(rows::kIntegerKeyBytes));
    key_text_.added(rows::kIntegerKeyBytes);
    return !vector.has_null_word(row);
  }

  bool put_value_key(const rows::Value& value) {
    value_key_.clear();
    if (!rows::put_lookup_key(value, &value_key_)) return false;
    copy_short(value_key_, key_text_.room(value_key_.size()));
    key_text_.added(value_key_.size());
    return true;
  }

  // It drops all that rows_in_bitmap() would, so that the chunks do not depend on the forms of the vectors.
  bool is_in_bitmaps(std::string_view key) const {
    for (size_t column = 0; column < spec_.keys.size(); ++column) {
      const std::optional<int64_t> number = rows::integer_of_key(key.substr(0, rows::kIntegerKeyBytes));
      if (const KeySet::Bitmap* const bitmap = filter_->bitmap(column); bitmap && !(number && bitmap->has(*number)))
        return false;
      key.remove_prefix(number ? rows::kIntegerKeyBytes : key.size());
    }
    return true;
  }

  void drop_absent_keys() {
    size_t count = 0;
    for (size_t i = 0; i < rows_.size(); ++i) {
      const bool passes = (!filter_->has_hashes() || filter_->may_have_hash(hashes_[i])) && is_in_bitmaps(keys_[i]);
      rows_[count] = rows_[i];
      keys_[count] = keys_[i];
      hashes_[count] = hashes_[i];
      count += passes ? 1 : 0;
    }
    rows_.resize(count);
  }

  // A time that the shift moves out of the calendar counts as null.
  std::optional<int64_t> time_of(const rows::RowBatch& batch, uint32_t row) const {
    if (!spec_.time) return 0;
    const rows::Value& time = batch.slots[*spec_.time][row];
    if (time.is_null() || !rows::is_valid_time(time.integer + spec_.shift_micros)) return std::nullopt;
    return time.integer + spec_.shift_micros;
  }

  const JoinInputSpec& spec_;
  const std::optional<rows::Slot> missed_;  // A joined row has so few windows that one byte counts them.
  const KeySet* filter_ = nullptr;
  rows::RowEncoder encoder_;
  std::optional<rows::Evaluator> later_condition_;

  // These belong to the batch at hand.
  std::vector<rows::Vector> key_vectors_;
  std::span<const rows::Column> values_;
  std::vector<uint32_t> wanted_, passed_;
  std::vector<uint32_t> rows_;  // Those that are sent. The next two have an element for each.
  std::vector<std::string_view> keys_;
  std::vector<uint64_t> hashes_;
  std::vector<size_t> key_ends_;
  TextBuffer key_text_;
  std::string value_key_;
};

class JoinInputVerb final : public VerbOf<JoinInputSpec> {
 public:
  using VerbOf::VerbOf;
  StoredForm form() const override {
    if (options().version() > 1) return {JoinInputSpec::kForm.name, options().version()};
    const auto needs_second = [](const rows::Step& step) {
      const auto* time = std::get_if<rows::EventTime>(&step);
      return time != nullptr && time->windows && time->windows->needs_second_version();
    };
    return form_in_version(JoinInputSpec::kForm, std::ranges::any_of(options().program.steps, needs_second));
  }
  Status check() const override {
    const JoinInputSpec& spec = options();
    if (spec.keys.empty()) return make_error(ErrorId::kStateDamaged, "a join of the stored plan has no key");
    if (spec.shift_micros < -kMaxSpanMicros || spec.shift_micros > kMaxSpanMicros)
      return make_error(ErrorId::kStateDamaged, "a join of the stored plan is malformed");
    return rows::check_program(spec.program, row_input().results);
  }
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<JoinSender>(options()); }
};
}  // namespace
}  // namespace joins

VerbPtr make_join_input_verb(JoinInputSpec spec) { return make_verb<joins::JoinInputVerb>(std::move(spec)); }
VerbDecoder join_input_decoder() { return decoder_of<joins::JoinInputVerb>(); }
}  // namespace rs
