#include "base/check.h"
#include "base/hash.h"
#include "format/table/cell_number.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "operators/aggregate/by_key.h"
#include "operators/aggregate/folds.h"
#include "operators/aggregate/upserter.h"

namespace rs::aggregate {
namespace {
template <class Fold>
class KeyCombiner final : public Combiner {
 public:
  explicit KeyCombiner(const AggregateSpec& spec)
      : words_(spec.key.kind == FieldSpec::Kind::kWords),
        of_table_(spec.field.kind == FieldSpec::Kind::kCell),
        former_values_(spec.former_values),
        key_(spec.key, !spec.former_values),
        number_(spec.field, !spec.former_values) {
    RS_CHECK(spec.field.kind != FieldSpec::Kind::kWords, "a number is one field");
  }

  Status add(const Batch& in, Emitter& to) override {
    to_ = &to;
    if (in.keyed) {
      add_keyed(in);
    } else if (words_) {
      add_words(in);
    } else {
      add_lines(in);
    }
    upserter_.drain();
    const Status overflow = upserter_.take_status();
    return status_.ok() ? overflow : std::exchange(status_, Ok());
  }

  void flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) override {
    RS_CHECK(owner.size() == kKeyGroups, "each key group has an owner");
    std::vector<EntryWriter> writers(payloads->size());
    for (size_t i = 0; i < writers.size(); ++i) writers[i].set_out(&(*payloads)[i]);
    table_.for_each_sorted([&](const auto& slot) {
      const uint32_t to = owner[key_group(slot.key.hash()).value];
      RS_CHECK(to < writers.size(), "an owner is a receiver");
      writers[to].add(slot.key, [&](char* at) { return Fold::put(slot.value, at); });
    });
    table_.clear();
    if (missing_ == 0) return;
    writers[owner[key_group(hash64(kMissingKey)).value]].add(kMissingKey,
                                                             [&](char* at) { return CountFold::put(missing_, at); });
    missing_ = 0;
  }

  size_t bytes() const override { return table_.bytes(); }

 private:
  using Value = typename Fold::Value;
  static constexpr bool kReadsNumbers = !requires { Fold::kOne; };

  void add_keyed(const Batch& in) {
    const std::string_view* key = in.keys.data();
    const std::string_view* last = key + in.keys.size();
    for (const Run& run : in.runs) {
      for_each_line(in.text.substr(run.begin, run.end - run.begin), [&](std::string_view line) {
        RS_CHECK(key != last, "a keyed batch has a key for each line");
        add_tuple(*key++, line, in.text);
      });
    }
    RS_CHECK(key == last, "a keyed batch has no more keys than lines");
  }

  // A word is key and line at once.
  void add_words(const Batch& in) {
    const char* end = in.text.data() + in.text.size();
    std::string_view words[kUpsertBatch];
    size_t count = 0;
    for (const Run& run : in.runs) {
      for_each_word(in.text.substr(run.begin, run.end - run.begin), [&](std::string_view word) {
        if constexpr (!kReadsNumbers) {
          words[count++] = word;
          if (count == kUpsertBatch) upserter_.add({words, std::exchange(count, 0)}, end, Fold::kOne);
        } else {
          Value value;
          if (number(word, &value)) upserter_.stage(stage_key(word, end), value);
        }
      });
    }
    if constexpr (!kReadsNumbers) upserter_.add({words, count}, end, Fold::kOne);
  }

  void add_lines(const Batch& in) {
    for (const Run& run : in.runs) {
      for_each_line(in.text.substr(run.begin, run.end - run.begin), [&](std::string_view line) {
        std::string_view key;
        if (key_.skips(line)) return;
        if (!key_.read(line, &key)) return refuse(line, key_.broken(line));
        add_tuple(key, line, in.text);
      });
    }
  }

  void add_tuple(std::string_view key, std::string_view line, std::string_view text) {
    Value value;
    if (!number(line, &value)) return;
    const bool in_text = lies_in(key, text);
    const char* end = in_text ? text.data() + text.size() : key.data() + key.size();
    upserter_.stage(stage_key(key, end), value);
    if (!in_text && key.size() > kInlineKeyBytes) upserter_.drain();  // its bytes may be gone at the next line
  }

  bool number(std::string_view line, Value* value) {
    if constexpr (!kReadsNumbers) {
      *value = Fold::kOne;
      return true;
    } else {
      std::string_view text;
      if (!number_.read(line, &text)) return refuse(line, number_.broken(line)), false;
      Decimal decimal;
      const NumberFault fault = number_.number(text, &decimal);
      *value = Fold::of(decimal);
      if (fault == NumberFault::kNone) return true;
      if (fault == NumberFault::kMissing || (!former_values_ && spells_missing_number(text)))
        missing_ += !number_.skips(line);
      else
        refuse(line, not_a_number(text, fault, line, of_table_));
      return false;
    }
  }

  void refuse(std::string_view line, const Status& why) {
    if (status_.ok()) status_ = to_->refuse(line, why);
  }

  const bool words_;  // each word is a key; else key_ finds it
  const bool of_table_, former_values_;
  FieldReader key_, number_;
  uint64_t missing_ = 0;  // Lines without a number since the last flush.
  Table<Value> table_;
  Upserter<Fold> upserter_{&table_};
  Emitter* to_ = nullptr;  // during a batch
  Status status_;          // the first error in this batch
};
}  // namespace

std::unique_ptr<Combiner> make_key_combiner(const AggregateSpec& spec) {
  return make_for_fold<Combiner, KeyCombiner>(spec);
}
}  // namespace rs::aggregate
