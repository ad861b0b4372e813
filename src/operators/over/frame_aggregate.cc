// Extremes, and the removal of repeated values.
#include "operators/over/frame_aggregate.h"

#include <unordered_map>
#include <utility>

#include "base/check.h"
#include "operators/over/fifo.h"
#include "rows/value/convert.h"

namespace rs::over {
namespace {
// Keeps the rows that no later row beats, so the first of them is the best. As in `stats`, the least value wins a tie.
class FrameExtreme final : public FrameAggregate {
 public:
  explicit FrameExtreme(const WindowCall& call)
      : call_(call), is_greatest_(call.aggregate()->kind == Aggregation::Kind::kMax) {}

  void add(const FrameRow& row) override {
    Candidate next{.index = row.index};
    rows::put_order_key(call_.rank ? row.rank : row.value, is_greatest_, &next.text);
    if (call_.rank) rows::put_order_key(row.value, false, &next.text);
    next.value_at = next.text.size();
    rows::put_typed(row.value, &next.text);
    for (; !candidates_.empty() && candidates_.back().text >= next.text; candidates_.pop_back())
      text_bytes_ -= candidates_.back().text.size();
    if (call_.start.is_bounded() || candidates_.empty()) keep(std::move(next));
  }
  void remove(const FrameRow& row) override {
    RS_CHECK(!candidates_.empty(), "the newest row is always a candidate");
    if (candidates_.front().index != row.index) return;
    text_bytes_ -= candidates_.front().text.size();
    candidates_.pop_front();
  }
  std::optional<rows::Value> result(rows::Arena* arena) override {
    if (candidates_.empty()) return rows::Value();
    const Candidate& best = candidates_.front();
    return rows::read_typed(std::string_view(best.text).substr(best.value_at), arena).value_or(rows::Value());
  }
  size_t bytes() const override { return sizeof *this + candidates_.bytes() + text_bytes_; }

  void write(std::string* out) const override {
    put_string(out, candidates_.empty() ? "" : candidates_.front().text);
    put_varint(out, candidates_.empty() ? 0 : candidates_.front().value_at);
  }
  bool read(ByteReader& in) override {
    Candidate best{.text = std::string(in.string()), .value_at = in.varint()};
    if (best.value_at > best.text.size()) return false;
    if (!best.text.empty()) keep(std::move(best));
    return in.ok();
  }

 private:
  struct Candidate {
    uint64_t index = 0;
    std::string text = {};  // Order keys, and then the typed value.
    size_t value_at = 0;
  };
  void keep(Candidate candidate) {
    text_bytes_ += candidate.text.size();
    candidates_.push_back(std::move(candidate));
  }

  const WindowCall& call_;
  const bool is_greatest_;
  Fifo<Candidate> candidates_;
  size_t text_bytes_ = 0;
};

// Shows each value to another aggregate only once. A count compares values as text, as in `stats`. The others take
// numbers and compare them by value, so of 1.5 and 1.50 the one that came first stands for both.
class DistinctValues final : public FrameAggregate {
 public:
  DistinctValues(const WindowCall& call, std::unique_ptr<FrameAggregate> inner)
      : counts_(call.aggregate()->kind == Aggregation::Kind::kCountRows), inner_(std::move(inner)) {}

  void add(const FrameRow& row) override {
    Seen& seen = find_or_add(identity(row));
    if (++seen.rows > 1) return;
    if (!counts_) seen.typed = typed_text(row.value);
    inner_->add(row);
  }
  void remove(const FrameRow& row) override {
    const auto found = seen_.find(identity(row));
    RS_CHECK(found != seen_.end(), "the row has been added");
    if (--found->second.rows > 0) return;
    inner_->remove({.value = rows::read_typed(found->second.typed, row.arena).value_or(rows::Value())});
    bytes_ -= kEntryBytes + found->first.size();
    seen_.erase(found);
  }
  std::optional<rows::Value> result(rows::Arena* arena) override { return inner_->result(arena); }
  size_t bytes() const override { return sizeof *this + bytes_ + inner_->bytes(); }

  void write(std::string* out) const override {
    put_varint(out, seen_.size());
    for (const auto& entry : seen_) put_string(out, entry.first);
    inner_->write(out);
  }
  bool read(ByteReader& in) override {
    for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) find_or_add(std::string(in.string())).rows = 1;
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
  Seen& find_or_add(std::string key) {
    const auto [entry, is_new] = seen_.try_emplace(std::move(key));
    if (is_new) bytes_ += kEntryBytes + entry->first.size();
    return entry->second;
  }

  const bool counts_;
  const std::unique_ptr<FrameAggregate> inner_;
  std::unordered_map<std::string, Seen> seen_;
  size_t bytes_ = 0;
};
}  // namespace

std::unique_ptr<FrameAggregate> make_frame_extreme(const WindowCall& call) {
  return std::make_unique<FrameExtreme>(call);
}

std::unique_ptr<FrameAggregate> make_frame_aggregate(const WindowCall& call) {
  RS_CHECK(call.has_aggregate(), "a ranking function has no frame");
  std::unique_ptr<FrameAggregate> aggregate = call.aggregate()->method.for_frames(call);
  if (call.is_distinct) return std::make_unique<DistinctValues>(call, std::move(aggregate));
  return aggregate;
}

std::string typed_text(const rows::Value& value) {
  std::string text;
  rows::put_typed(value, &text);
  return text;
}
}  // namespace rs::over
