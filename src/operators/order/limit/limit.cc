#include "operators/order/limit/limit.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "operators/aggregate/combiners.h"
#include "operators/aggregate/faults.h"

namespace rs {
namespace limiting {
namespace {
// An entry is never cut, so it must fit into a frame between tasks.
constexpr size_t kLongestRowBytes = kLongestMadeLineBytes - kKeyRoom;

// Writes one entry for each row. Only the first `end` rows of a split can be among the first `end` of all splits, so
// the others are not sent. The program still runs on them, because its refusals must not depend on batches (E3).
class LimitSender final : public aggregate::OneTaskSender<aggregate::ProgramCombiner> {
 public:
  explicit LimitSender(const LimitSpec& spec) : OneTaskSender(spec.program), spec_(spec) {}

  void begin(Epoch, const Origin&) override { sent_ = 0; }

 private:
  Status take(const rows::RowBatch& batch) override {
    for (size_t i = 0; i < batch.rows.size() && sent_ < spec_.end; ++i, ++sent_) {
      const std::string_view line = batch.slots[spec_.row][batch.rows[i]].text();
      if (line.size() > kLongestRowBytes)
        return make_error(ErrorId::kLineTooLong, absl::StrCat("a row has more than ", kLongestRowBytes, " bytes"),
                          {{"next", "shorten it first, as in: set text = left(text, 1000)"}});
      put_string(&entries_, line);
      put_varint(&entries_, 1);
    }
    return Ok();
  }

  const LimitSpec& spec_;
  uint64_t sent_ = 0;
};

std::string count_entry(uint64_t count) {
  std::string entry;
  put_string(&entry, "");
  put_varint(&entry, count);
  return entry;
}

// The number of rows that have been skipped or emitted.
class RowCounter final : public AggregateState {
 public:
  Status fold(std::string_view payload) override {
    for (ByteReader in(payload); !in.done();) {
      in.string();
      const bool overflows = __builtin_add_overflow(count, in.varint(), &count);
      if (!in.ok() || overflows) return aggregate::malformed_payload();
    }
    return Ok();
  }
  void snapshot(const Groups& sink) const override {
    if (count > 0) sink(key_group(hash64("")), count_entry(count));
  }
  void finals(const Lines&) override {}
  void track_changes(bool) override {}
  void take_changed(const Lines&) override {}
  size_t keys() const override { return count > 0 ? 1 : 0; }
  size_t bytes() const override { return sizeof count; }

  uint64_t count = 0;
};

// No later epoch, and no later part of an epoch, has an earlier row. Each row is therefore decided when it arrives.
class LimitOperator final : public StatefulOperator {
 public:
  LimitOperator(const LimitSpec& spec, Chain* chain) : spec_(spec), chain_(*chain) {}

  void chunk(size_t in, Chunk chunk) override {
    RS_CHECK(chunk.kind == PayloadKind::kEntries, "a combiner has made the chunk");
    open_.emplace_back(in, std::move(chunk));
  }
  void discard() override { open_.clear(); }
  void seal() override {
    closing_ = std::exchange(open_, {});
    // One channel carries the pieces of a split in order.
    std::ranges::stable_sort(closing_, {}, [](const auto& entry) {
      return std::tuple(entry.second.origin.split, entry.second.origin.task, entry.first);
    });
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake*) override {
    const uint64_t before = counter_.count;
    for (const auto& [in, chunk] : std::exchange(closing_, {})) RS_RETURN_IF_ERROR(pass(*chunk.payload));
    changes_.clear();
    if (const uint64_t added = counter_.count - before; added > 0)
      changes_.push_back(make_chunk(closed.epoch, Origin(), PayloadKind::kEntries, count_entry(added), 0));
    return true;
  }
  const std::vector<Chunk>& changes() const override { return changes_; }
  AggregateState* state() override { return &counter_; }
  bool finals_follow_from_state() const override { return false; }
  bool is_complete() const override { return counter_.count >= spec_.end; }

 private:
  Status pass(std::string_view payload) {
    lines_.clear();
    for (ByteReader in(payload); !in.done() && counter_.count < spec_.end; ++counter_.count) {
      const std::string_view line = in.string();
      if (in.varint() != 1 || !in.ok()) return aggregate::malformed_payload();
      if (counter_.count >= spec_.begin) lines_.append(line).push_back('\n');
    }
    const Run all{0, static_cast<uint32_t>(lines_.size())};
    return lines_.empty() ? Ok() : chain_.process(Batch{lines_, {&all, 1}});
  }

  const LimitSpec& spec_;
  Chain& chain_;
  RowCounter counter_;
  std::vector<std::pair<size_t, Chunk>> open_, closing_;  // Each chunk with the index of its channel.
  std::vector<Chunk> changes_;
  std::string lines_;
};

class LimitVerb final : public VerbOf<LimitSpec> {
 public:
  using VerbOf::VerbOf;
  RowInput row_input() const override { return {&options().program, {options().row}}; }
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<LimitSender>(options()); }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<RowCounter>(); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return std::make_unique<LimitOperator>(options(), context.chain);
  }
};
}  // namespace
}  // namespace limiting

VerbPtr limit_verb(LimitSpec spec) { return make_verb<limiting::LimitVerb>(std::move(spec)); }
VerbDecoder limit_decoder() { return decoder_of<limiting::LimitVerb>(); }
}  // namespace rs
