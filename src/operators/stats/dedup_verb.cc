#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "operators/aggregate/faults.h"
#include "operators/stats/groups.h"
#include "operators/stats/specs.h"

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
// the state change of an epoch is its new keys.
class FirstRowsOperator final : public EpochOperator {
 public:
  using EpochOperator::EpochOperator;

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake*) override {
    RS_ASSIGN_OR_RETURN(candidates, read_candidates());
    if (!broken(Variant::kDedupByArrival))
      std::ranges::sort(candidates, {}, [](const Candidate& candidate) { return candidate.row.position; });
    std::vector<GroupEntry> entries;
    entries.reserve(candidates.size());
    for (const Candidate& candidate : candidates) entries.push_back(candidate.entry);
    const std::vector<bool> is_new = seen_.insert(entries);

    changes_.clear();
    std::string keys;
    const auto log_keys = [&] {
      if (!keys.empty())
        changes_.push_back(make_chunk(closed.epoch, Origin(), PayloadKind::kEntries, std::exchange(keys, {}), 0));
    };
    Status emitted;
    const AggregateState::Lines sink = emitter(&emitted);
    aggregate::LineWriter writer(sink);
    for (size_t i = 0; i < candidates.size(); ++i) {
      if (!is_new[i]) continue;
      writer.add(candidates[i].row.line);
      put_string(&keys, entries[i].key);
      put_string(&keys, "");
      if (keys.size() >= kChunkBytes) log_keys();
    }
    writer.flush();
    log_keys();
    closing_.clear();
    RS_RETURN_IF_ERROR(emitted);
    return true;
  }

  const std::vector<Chunk>& changes() const override { return changes_; }
  AggregateState* state() override { return &seen_; }
  bool finals_follow_from_state() const override { return false; }

 private:
  struct Candidate {
    GroupEntry entry;
    PlacedLine row;
  };

  // The result refers to the chunks of the closing epoch.
  StatusOr<std::vector<Candidate>> read_candidates() const {
    std::vector<Candidate> candidates;
    for (const Chunk& chunk : closing_) {
      for (std::string_view rest = *chunk.payload; !rest.empty();) {
        const std::optional<GroupEntry> entry = take_entry(&rest);
        if (!entry) return aggregate::malformed_payload();
        ByteReader in(entry->body);
        const uint64_t accumulator = in.varint();
        candidates.push_back({*entry, read_placed_line(in)});
        if (accumulator != 0 || !in.ok() || !in.done()) return aggregate::malformed_payload();
      }
    }
    return candidates;
  }

  SeenKeys seen_;
  std::vector<Chunk> changes_;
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
  Status check() const override { return rows::check_program(options().program, used_slots(options())); }

  std::unique_ptr<Combiner> make_combiner() const override {
    Accumulators accumulators;
    accumulators.append(std::make_unique<ChosenRows>(options()));
    return make_group_combiner({.program = options().program, .keys = options().keys}, std::move(accumulators));
  }
  std::unique_ptr<AggregateState> make_state() const override {
    if (options().keep_last) return std::make_unique<LastRows>(options());
    return std::make_unique<SeenKeys>();
  }
  std::unique_ptr<StatefulOperator> make_stateful(bool emit_changes, Chain* chain) const override {
    if (options().keep_last) return make_group_operator(std::make_unique<LastRows>(options()), emit_changes, chain);
    return std::make_unique<FirstRowsOperator>(chain);
  }
};
}  // namespace
}  // namespace stats

std::vector<rows::Slot> used_slots(const DedupSpec& spec) {
  std::vector<rows::Slot> slots = spec.keys;
  slots.push_back(spec.row);
  return slots;
}

VerbPtr dedup_verb(DedupSpec spec) { return make_verb<stats::DedupVerb>(std::move(spec)); }
VerbDecoder dedup_decoder() { return decoder_of<stats::DedupVerb>(); }
}  // namespace rs
