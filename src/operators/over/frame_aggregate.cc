// Extremes, and the removal of repeated values.
#include "operators/over/frame_aggregate.h"

#include <unordered_map>
#include <utility>

#include "base/check.h"
#include "operators/over/row_buffer.h"
#include "operators/over/spilled_rows.h"
#include "rows/value/convert.h"

namespace rs::over {
namespace {
// Keeps the rows that no later row beats, so the first of them is the best. As in `stats`, the least value wins a tie.
class FrameExtreme final : public FrameAggregate {
 public:
  FrameExtreme(const WindowCall& call, Scratch* scratch)
      : call_(call), is_greatest_(call.aggregate()->kind == Aggregation::Kind::kMax), candidates_(scratch, 2) {}

  void add(const FrameRow& row) override {
    text_.clear();
    rows::put_order_key(call_.rank ? row.rank : row.value, is_greatest_, &text_);
    if (call_.rank) rows::put_order_key(row.value, false, &text_);
    const size_t value_at = text_.size();
    rows::put_typed(row.value, &text_);
    while (candidates_.size() > 0 && candidate(candidates_.end() - 1).text >= text_) candidates_.pop_back();
    if (call_.start.is_bounded() || candidates_.size() == 0) keep_text(row.index, value_at);
  }
  void remove(const FrameRow& row) override {
    RS_CHECK(candidates_.size() > 0 || !status().ok(), "the newest row is always a candidate");
    if (candidates_.size() > 0 && best().index == row.index) candidates_.drop_before(candidates_.first() + 1);
  }
  std::optional<rows::Value> result(rows::Arena* arena) override {
    if (candidates_.size() == 0) return rows::Value();
    const Candidate first = best();
    return rows::read_typed(first.text.substr(first.value_at), arena).value_or(rows::Value());
  }
  size_t bytes() const override { return sizeof *this + candidates_.bytes() + text_.capacity(); }
  void spill() override { candidates_.spill(); }
  uint64_t disk_bytes() const override { return candidates_.disk_bytes(); }
  Status status() override { return candidates_.status(); }

  bool can_write_moving_frame() const override { return true; }
  void write(PieceWriter* out) override {
    if (call_.start.is_bounded()) return candidates_.write(out);
    const Candidate first = candidates_.size() > 0 ? best() : Candidate();
    put_string(out->next(), first.text);
    put_varint(out->next(), first.value_at);
  }
  bool read(PieceReader& in) override {
    if (call_.start.is_bounded()) return candidates_.read(in);
    text_ = in.string();
    const uint64_t value_at = in.next().varint();
    if (value_at > text_.size()) return false;
    if (!text_.empty()) keep_text(0, value_at);
    return in.ok();
  }

 private:
  // It is stored as its text, followed by the two numbers.
  struct Candidate {
    std::string_view text = {};  // Order keys, and then the typed value.
    uint64_t index = 0;
    uint32_t value_at = 0;
  };
  void keep_text(uint64_t index, size_t value_at) {
    put_fixed(&text_, index);
    put_fixed(&text_, static_cast<uint32_t>(value_at));
    candidates_.push(text_);
  }
  Candidate candidate(uint64_t place) {
    ByteReader in(candidates_.at(place));
    return {in.raw(in.remaining() - sizeof(uint64_t) - sizeof(uint32_t)), in.fixed<uint64_t>(), in.fixed<uint32_t>()};
  }
  Candidate best() { return candidate(candidates_.first()); }

  const WindowCall& call_;
  const bool is_greatest_;
  RowBuffer candidates_;
  std::string text_;
};

// Shows each value to another aggregate only once. A count compares values as text, as in `stats`. The others take
// numbers and compare them by value, so of 1.5 and 1.50 the one that came first stands for both.
class DistinctValues final : public FrameAggregate {
 public:
  DistinctValues(const WindowCall& call, std::unique_ptr<FrameAggregate> inner, Scratch* scratch)
      : counts_(call.aggregate()->kind == Aggregation::Kind::kCountRows),
        moves_(call.start.is_bounded()),
        inner_(std::move(inner)),
        scratch_(scratch) {}

  void add(const FrameRow& row) override {
    if (insert(identity(row), counts_ ? nullptr : &row.value)) inner_->add(row);
  }
  void remove(const FrameRow& row) override {
    const std::optional<std::string> typed = erase(identity(row));
    if (typed) inner_->remove({.value = rows::read_typed(*typed, row.arena).value_or(rows::Value())});
  }
  std::optional<rows::Value> result(rows::Arena* arena) override { return inner_->result(arena); }
  size_t bytes() const override { return sizeof *this + bytes_ + inner_->bytes(); }
  bool follows_from_rows() const override { return !has_two_spellings_; }

  void spill() override {
    inner_->spill();
    if (spilled_ || scratch_ == nullptr) return;
    spilled_ = std::make_unique<SpilledRows>(scratch_);
    for (const auto& [key, seen] : std::exchange(seen_, {}))
      spilled_->add(prefix_of(key) + seen.typed, static_cast<int64_t>(seen.rows));
    bytes_ = 0;
  }
  uint64_t disk_bytes() const override { return inner_->disk_bytes() + (spilled_ ? spilled_->row_bytes() : 0); }
  Status status() override { return spilled_ && !spilled_->status().ok() ? spilled_->status() : inner_->status(); }

  void write(PieceWriter* out) override {
    put_varint(out->next(), spilled_ ? spilled_->size() : seen_.size());
    for (const auto& entry : seen_) put_string(out->next(), entry.first);
    if (spilled_)
      spilled_->for_each([out](std::string_view row, int64_t) { put_string(out->next(), ByteReader(row).string()); });
    inner_->write(out);
  }
  bool read(PieceReader& in) override {
    for (uint64_t left = in.next().varint(); left > 0 && in.ok(); --left) insert(std::string(in.string()), nullptr);
    return inner_->read(in);
  }

 private:
  static constexpr size_t kEntryBytes = 112;
  struct Seen {
    uint64_t rows = 0;
    std::string typed;  // What the other aggregate has got, unless that is a count.
  };

  std::string identity(const FrameRow& row) const {
    if (counts_) return std::string(rows::to_text(row.value, row.arena));
    std::string key;
    rows::put_order_key(row.value, false, &key);
    return key;
  }

  // A spilled row is this prefix, followed by Seen::typed.
  static std::string prefix_of(std::string_view key) {
    std::string prefix;
    put_string(&prefix, key);
    return prefix;
  }

  // Returns true if the key is new.
  bool insert(std::string key, const rows::Value* value) {
    if (SpilledRows::is_due(scratch_, bytes_)) spill();
    std::string typed;
    if (value != nullptr) rows::put_typed(*value, &typed);
    if (spilled_) {
      const std::string prefix = prefix_of(key);
      const std::string_view found = spilled_->seek(prefix).row();
      const std::string row = found.starts_with(prefix) ? std::string(found) : prefix + typed;
      has_two_spellings_ |= moves_ && std::string_view(row).substr(prefix.size()) != typed;
      return spilled_->add(row, 1) == 1;
    }
    const auto [entry, is_new] = seen_.try_emplace(std::move(key), Seen{.typed = typed});
    ++entry->second.rows;
    if (is_new) bytes_ += kEntryBytes + entry->first.size();
    has_two_spellings_ |= moves_ && entry->second.typed != typed;
    return is_new;
  }

  // Returns Seen::typed if that was the last row with this key.
  std::optional<std::string> erase(const std::string& key) {
    if (spilled_) {
      const std::string prefix = prefix_of(key), row(spilled_->seek(prefix).row());
      if (!spilled_->status().ok()) return std::nullopt;
      RS_CHECK(row.starts_with(prefix), "the row has been added");
      return spilled_->add(row, -1) == 0 ? std::optional(row.substr(prefix.size())) : std::nullopt;
    }
    const auto found = seen_.find(key);
    RS_CHECK(found != seen_.end(), "the row has been added");
    if (--found->second.rows > 0) return std::nullopt;
    bytes_ -= kEntryBytes + key.size();
    return std::move(seen_.extract(found).mapped().typed);
  }

  const bool counts_, moves_;
  bool has_two_spellings_ = false;  // One value of a moving frame has stood for another one.
  const std::unique_ptr<FrameAggregate> inner_;
  Scratch* const scratch_;
  std::unordered_map<std::string, Seen> seen_;
  size_t bytes_ = 0;
  std::unique_ptr<SpilledRows> spilled_;  // It replaces seen_.
};
}  // namespace

std::unique_ptr<FrameAggregate> make_frame_extreme(const WindowCall& call, Scratch* scratch) {
  return std::make_unique<FrameExtreme>(call, scratch);
}

std::unique_ptr<FrameAggregate> make_frame_aggregate(const WindowCall& call, Scratch* scratch) {
  RS_CHECK(call.has_aggregate(), "a ranking function has no frame");
  std::unique_ptr<FrameAggregate> aggregate = call.aggregate()->method.for_frames(call, scratch);
  if (call.is_distinct) return std::make_unique<DistinctValues>(call, std::move(aggregate), scratch);
  return aggregate;
}
}  // namespace rs::over
