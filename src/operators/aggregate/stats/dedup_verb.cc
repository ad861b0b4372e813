#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/aggregate/stats/specs.h"

namespace rs {
namespace stats {
namespace {
struct PlacedLine {
  Position position;
  std::string_view line;
};

PlacedLine read_placed_line(ByteReader& in) {
  return {{in.varint(), in.varint(), in.varint(), in.varint(), in.varint()}, in.string()};
}

// Adds a value to a sorter that orders by position. Each number is written as its length and its big-endian bytes.
void sort_by_position(const Position& at, std::string_view value, spill::Sorter& sorter) {
  char key[4 * (1 + sizeof(uint64_t))];
  char* to = key;
  for (const uint64_t number : {at.split, at.task, at.piece, at.row}) {
    const int bytes = (static_cast<int>(std::bit_width(number)) + 7) / 8;
    *to++ = static_cast<char>(bytes);
    for (int i = bytes - 1; i >= 0; --i) *to++ = static_cast<char>(number >> (8 * i));
  }
  sorter.add(at.epoch, {key, to}, value);
}

struct Chosen {
  std::optional<Position> position;
  std::string line;
};

// The first or last row of each group.
class ChosenRows final : public PerGroup<Chosen, Accumulator> {
 public:
  explicit ChosenRows(const DedupSpec& spec) : slot_(spec.row), keep_last_(spec.keep_last) {}

  void add(const GroupedRows& in) override {
    Position position = in.first;
    for_each_value(in, slot_, [&](Chosen& chosen, const rows::Value& line) {
      offer(chosen, {position, line.text()});
      ++position.row;
    });
  }
  void write(GroupId group, PartWriter& out) const override {
    const auto& [at, line] = states_[group];
    if (!at) return;
    std::string* const part = out.part();
    for (const uint64_t number : {at->epoch, at->split, at->task, at->piece, at->row}) put_varint(part, number);
    put_string(part, line);
  }
  bool merge(GroupId group, ByteReader& in) override {
    const PlacedLine row = read_placed_line(in);
    if (in.ok()) offer(states_[group], row);
    return in.ok();
  }
  PlacedLine row(GroupId group) const { return {states_[group].position.value_or(Position()), states_[group].line}; }

 private:
  void offer(Chosen& chosen, const PlacedLine& row) {
    if (chosen.position && (keep_last_ ? row.position <= *chosen.position : row.position >= *chosen.position)) return;
    count_text(chosen.line.size(), row.line.size());
    chosen.position = row.position;
    chosen.line = row.line;
  }

  const rows::Slot slot_;
  const bool keep_last_;
};

class LastRows final : public GroupState {
 public:
  explicit LastRows(const DedupSpec& spec) : rows_(accumulators_.append(std::make_unique<ChosenRows>(spec))) {}

 private:
  void print(std::string_view, GroupId group, aggregate::LineWriter&) override { due_.push_back(rows_->row(group)); }
  void after_printing(aggregate::LineWriter& out) override {
    std::ranges::stable_sort(due_, {}, &PlacedLine::position);
    for (const PlacedLine& row : std::exchange(due_, {})) out.add(row.line);
  }
  void sort_printed(spill::Sorter& sorter) override {
    std::string line;
    for (const PlacedLine& row : due_) sort_by_position(row.position, line.assign(row.line).append("\n"), sorter);
    due_.clear();
  }

  const ChosenRows* const rows_;
  std::vector<PlacedLine> due_;
};

class SeenKeys final : public GroupState {
 public:
  void track_changes(bool) override {}  // The operator emits rows, and never asks for changed keys.
  void snapshot(const std::function<void(KeyGroup, std::string_view payload)>& sink) const override {
    if (!broken(Variant::kDedupForgetsKeys)) GroupState::snapshot(sink);
  }
};

// No later epoch has an earlier row, so the first row of a new key is emitted with its epoch. Only keys are kept, and
// the state change of an epoch is its new keys. The rows of an epoch that arrives in parts are first sorted on disk.
// It is not yet known which of their keys are new, so each part logs all of them.
class FirstRowsOperator final : public EpochOperator {
 public:
  explicit FirstRowsOperator(const StatefulContext& context)
      : FirstRowsOperator(context, std::make_unique<SeenKeys>()) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    epoch_ = closed.epoch;
    if (!is_emitting_) RS_RETURN_IF_ERROR(take_chunks(closed.partial));
    if (!sorter_ || closed.partial) return true;
    Status status;
    RS_ASSIGN_OR_RETURN(done, sorter_->emit_step(kSortedStepBytes, [&](std::string_view payload) {
      std::vector<Candidate> candidates;
      status.Update(read_candidates(payload, &candidates));
      if (status.ok()) status = emit_new(candidates);
    }));
    RS_RETURN_IF_ERROR(status);
    is_emitting_ = !done;
    if (done) sorter_.reset();
    if (!done) wake->kind = io::Wake::Kind::kAgain;
    return done;
  }

  const std::vector<Chunk>& changes() const override { return changes_; }
  AggregateState* state() override { return &state_; }
  bool finals_follow_from_state() const override { return false; }

 private:
  static constexpr size_t kSortedStepBytes = size_t{2} << 20;
  static constexpr size_t kSliceRows = 8192;  // The keys may spill after so many rows.
  struct Candidate {
    Position position;
    std::string_view key, line, entry;
  };

  FirstRowsOperator(const StatefulContext& context, std::unique_ptr<SeenKeys> seen)
      : EpochOperator(context.chain),
        scratch_(context.scratch),
        seen_(seen.get()),
        state_(std::move(seen), context.scratch, spill::RunSet::Use::kLookups) {}

  // The candidates refer to the payload.
  static Status read_candidates(std::string_view payload, std::vector<Candidate>* candidates) {
    while (!payload.empty()) {
      const char* const begin = payload.data();
      const std::optional<GroupEntry> entry = take_entry(&payload);
      if (!entry) return aggregate::malformed_payload();
      ByteReader in(entry->body);
      const uint64_t accumulator = in.varint();
      const PlacedLine row = read_placed_line(in);
      if (accumulator != 0 || !in.ok() || !in.done()) return aggregate::malformed_payload();
      candidates->push_back({row.position, entry->key, row.line, {begin, payload.data()}});
    }
    return Ok();
  }

  Status take_chunks(bool is_partial) {
    changes_.clear();
    if (is_partial && !sorter_) {
      RS_CHECK(scratch_ != nullptr, "only a task with a budget divides an epoch");
      sorter_.emplace(scratch_, scratch_->buffer_bytes());
    }
    std::vector<Candidate> candidates;
    for (const Chunk& chunk : closing_) {
      RS_RETURN_IF_ERROR(read_candidates(*chunk.payload, &candidates));
      if (!sorter_) continue;
      for (const Candidate& candidate : candidates) {
        sort_by_position(candidate.position, candidate.entry, *sorter_);
        log_key(candidate.key);
      }
      candidates.clear();
    }
    if (!broken(Variant::kDedupByArrival)) std::ranges::sort(candidates, {}, &Candidate::position);
    RS_RETURN_IF_ERROR(emit_new(candidates));
    end_change();
    closing_.clear();
    return Ok();
  }

  Status emit_new(std::span<const Candidate> candidates) {
    Status emitted;
    const AggregateState::Lines sink = emitter(&emitted);
    aggregate::LineWriter writer(sink);
    std::vector<GroupEntry> entries;
    std::string keys;
    for (size_t begin = 0; begin < candidates.size(); begin += kSliceRows) {
      const auto slice = candidates.subspan(begin, std::min(kSliceRows, candidates.size() - begin));
      entries.clear();
      keys.clear();
      for (const Candidate& candidate : slice) {
        entries.push_back({candidate.key, candidate.line});
        if (state_.has_spilled()) put_key(candidate.key, &keys);
      }
      RS_RETURN_IF_ERROR(state_.load_keys(keys));
      const std::vector<bool> is_new = seen_->insert(entries);
      for (size_t i = 0; i < slice.size(); ++i) {
        if (!is_new[i]) continue;
        writer.add(slice[i].line);
        if (!sorter_) log_key(slice[i].key);
      }
      RS_RETURN_IF_ERROR(state_.make_room());
    }
    writer.flush();
    return emitted;
  }

  static void put_key(std::string_view key, std::string* payload) {
    put_string(payload, key);
    put_string(payload, "");
  }
  void log_key(std::string_view key) {
    put_key(key, &change_);
    if (change_.size() >= kChunkBytes) end_change();
  }
  void end_change() {
    if (!change_.empty())
      changes_.push_back(make_chunk(epoch_, Origin(), PayloadKind::kEntries, std::exchange(change_, {}), 0));
  }

  Scratch* const scratch_;
  SeenKeys* const seen_;  // It belongs to state_.
  SpillingState state_;
  Epoch epoch_;
  std::string change_;
  std::vector<Chunk> changes_;
  std::optional<spill::Sorter> sorter_;
  bool is_emitting_ = false;  // Some of the sorter's rows are out.
};

class DedupVerb final : public VerbOf<DedupSpec> {
 public:
  using VerbOf::VerbOf;
  OperatorTraits traits() const override {
    OperatorTraits traits = DedupSpec::kTraits;
    traits.one_task_by_default = true;
    traits.passes_rows = !options().keep_last;
    return traits;
  }

  std::unique_ptr<Combiner> make_combiner() const override {
    Accumulators accumulators;
    accumulators.append(std::make_unique<ChosenRows>(options()));
    return make_group_combiner({.program = options().program, .keys = options().keys}, std::move(accumulators));
  }
  std::unique_ptr<AggregateState> make_state() const override {
    if (options().keep_last) return std::make_unique<LastRows>(options());
    return std::make_unique<SeenKeys>();
  }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    if (options().keep_last) return make_group_operator(std::make_unique<LastRows>(options()), context);
    return std::make_unique<FirstRowsOperator>(context);
  }
};
}  // namespace
}  // namespace stats

VerbPtr dedup_verb(DedupSpec spec) { return make_verb<stats::DedupVerb>(std::move(spec)); }
VerbDecoder dedup_decoder() { return decoder_of<stats::DedupVerb>(); }
}  // namespace rs
