// For the tests of the engine, which knows no verbs: a minimal stateful operator that counts lines.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/hash.h"
#include "engine/operator_spec.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"

namespace rs {
// An entry is a line and its count.
class TestCounts final : public Combiner, public AggregateState {
 public:
  Status add(const Batch& in, Emitter&) override {
    for (const Run& run : in.runs)
      for_each_line(text_of(in, run), [&](std::string_view line) { ++counts_[std::string(line)]; });
    return Ok();
  }
  void flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) override {
    snapshot([&](KeyGroup group, std::string_view entries) { (*payloads)[owner[group.value]] += entries; });
    counts_.clear();
  }

  Status fold(std::string_view payload) override {
    ByteReader in(payload);
    while (in.ok() && !in.done()) {
      const std::string key(in.string());
      counts_[key] += in.varint();
      if (tracks_) changed_[key] = counts_[key];
    }
    return in.ok() ? Ok() : absl::DataLossError("malformed entries");
  }
  void finals(const Lines& sink) override { print(counts_, sink); }
  void track_changes(bool on) override { tracks_ = on; }
  void take_changed(const Lines& sink) override { print(std::exchange(changed_, {}), sink); }
  void snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const override {
    std::map<uint16_t, std::string> groups;
    for (const auto& [key, count] : counts_) {
      std::string* const entries = &groups[key_group(hash64(key)).value];
      put_string(entries, key);
      put_varint(entries, count);
    }
    for (const auto& [group, entries] : groups) sink(KeyGroup(group), entries);
  }
  size_t keys() const override { return counts_.size(); }
  size_t bytes() const override { return counts_.size() * sizeof(Counts::value_type); }

 private:
  using Counts = std::map<std::string, uint64_t>;
  static void print(const Counts& counts, const Lines& sink) {
    for (const auto& [key, count] : counts) sink(key + "\t" + std::to_string(count) + "\n");
  }
  Counts counts_, changed_;
  bool tracks_ = false;
};

class TestCountOperator final : public StatefulOperator {
 public:
  TestCountOperator(bool emit_changes, Chain* chain) : emit_changes_(emit_changes), chain_(chain) {}
  void chunk(size_t, Chunk chunk) override { open_.push_back(std::move(chunk)); }
  void discard() override { open_.clear(); }
  void seal() override { closing_ = std::exchange(open_, {}); }
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake*) override {
    for (const Chunk& chunk : closing_) RS_RETURN_IF_ERROR(counts_.fold(*chunk.payload));
    std::string text;
    const auto collect = [&](std::string_view lines) { text += lines; };
    if (emit_changes_) counts_.take_changed(collect);
    if (!emit_changes_ && closed.final) counts_.finals(collect);
    const Run all{0, static_cast<uint32_t>(text.size())};
    if (!text.empty()) RS_RETURN_IF_ERROR(chain_->process({text, {&all, 1}}));
    return true;
  }
  const std::vector<Chunk>& changes() const override { return closing_; }
  AggregateState* state() override { return &counts_; }

 private:
  const bool emit_changes_;
  Chain* const chain_;
  TestCounts counts_;
  std::vector<Chunk> open_, closing_;
};

inline OperatorSpecPtr test_count() {
  struct Spec final : OperatorSpec {
    OperatorTraits traits() const override { return {.stateful = true, .keys = KeyEffect::kDrops}; }
    std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<TestCounts>(); }
    std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<TestCounts>(); }
    std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
      return std::make_unique<TestCountOperator>(context.emit_changes, context.chain);
    }
  };
  return std::make_shared<Spec>();
}
}  // namespace rs
