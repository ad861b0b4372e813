// Reads all inputs of a job with joins or unions as one Source. The high bits of Split::file name the input, and the
// position holds those of all inputs. Each connector sees a graph in which its input is the only one.
#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "engine/source/source.h"

namespace rs {
// Returns the part of a recorded position for the input that has this slot in `graph`. It is empty if the job did not
// have that input yet.
std::string position_of_input(const std::string& position, const Graph& graph, size_t slot);

class JoinedSource final : public Source, SeparateInputs {
 public:
  using Open = std::function<std::unique_ptr<Source>(const SourceContext&)>;
  JoinedSource(const SourceContext& context, Open open);

  SourceTraits traits() const override { return traits_; }
  SeparateInputs* separate_inputs() override { return context_.graph.isolates_failures ? this : nullptr; }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<int64_t> discover() override;
  StatusOr<Offer> poll(const Demand& demand) override;
  bool is_caught_up() const override;
  bool is_filled() override;
  bool is_current(size_t input) override;
  bool has_moved() const override;
  bool is_within_batch() const override;
  bool is_acknowledging() const override;
  size_t splits_left(size_t most) const override;
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  bool is_input_done(size_t input) const override;
  std::string position() override;
  bool is_complete(std::string_view position) const override;
  void acknowledge(const Split& split) override;
  StatusOr<Offer::Kind> skip_recorded() override;

  bool fetch(const Split& split) override { return source_of(split.file).fetch(within_input(split)); }
  void prefetch(const Split& split) override { source_of(split.file).prefetch(within_input(split)); }
  void release(const Split& split) override { source_of(split.file).release(within_input(split)); }
  Status read(const Split& split, Purpose purpose, const Lines& lines) override;
  Status refusal(const Split& split) override { return source_of(split.file).refusal(within_input(split)); }
  bool offers_text(const Split& split) override { return source_of(split.file).offers_text(within_input(split)); }
  const TypedRows* typed_rows(const Split& split) override {
    return source_of(split.file).typed_rows(within_input(split));
  }
  Status verify(std::span<const Split> splits) override;
  uint64_t partition_of(const Split& split) override;
  std::string_view partition_name(const Split& split) override {
    return source_of(split.file).partition_name(within_input(split));
  }
  const std::string& name(uint32_t file) override { return source_of(file).name(file_in_input(file)); }
  const std::string& name_of(const Split& split) override { return source_of(split.file).name_of(within_input(split)); }
  std::string place(const Split& split, const Fault& fault) override;
  bool names_lines(const Split& split) override { return source_of(split.file).names_lines(within_input(split)); }
  uint32_t backfill_of(const Split& split) override { return source_of(split.file).backfill_of(within_input(split)); }

 private:
  struct Input {
    Graph graph;
    TaskCounters counters;
    std::unique_ptr<Source> source;
    bool has_clocks = false;
    uint64_t size = UINT64_MAX;  // Orders the finite inputs of known size without clocks, which are read first.
    State state;
    bool ended = false;
    bool was_current = false;
    // It has failed while a backfill was mixed with its live rows. It then goes on at once, with the history first,
    // because a bad live line must not keep the new views from their rows.
    bool reads_history_first = false, resumes = false;
    std::vector<size_t> tables;  // The inputs that must have been current once before this one is read.
    uint64_t offered_bytes = 0;
    std::vector<int64_t> levels;  // For each reader: the watermark of the last partition that it was offered.
  };
  State& state_of(size_t input) override { return inputs_[input]->state; }
  uint64_t companions_of(size_t input) const override;
  Status reopen(uint64_t inputs, std::span<const LoggedSource> records) override;

  void open_input(size_t number);
  void note_outage(size_t input, const std::string& cause);
  StatusOr<std::vector<std::vector<LoggedSource>>> divide(std::span<const LoggedSource> records) const;
  bool is_paused(size_t input) const { return inputs_[input]->state.lines_left == 0; }
  bool is_unavailable(size_t input) const { return is_paused(input) || !inputs_[input]->state.outage.empty(); }
  bool has_paused_input() const;
  static Split within_input(Split split);
  Source& source_of(uint32_t file) const;
  std::vector<size_t> reading_order(size_t reader);
  bool awaits_tables(size_t input) const;
  StatusOr<Offer> poll_input(size_t input, const Demand& demand);
  void add_up_counters();

  const SourceContext context_;
  const Open open_;
  std::map<std::string, std::shared_ptr<void>> shared_;
  std::vector<std::unique_ptr<Input>> inputs_;  // Their sources refer to their other members.
  SourceTraits traits_;
  std::deque<Split> unacknowledged_;  // By number.
  uint64_t next_number_ = 0;          // The one that the pacer gives to the next split.
  uint64_t recorded_below_ = 0;       // The splits with lower numbers were offered before the last position.
  size_t bytes_until_complete_ = 0;   // So many bytes of positions may follow the last complete one.
  bool clocks_first_ = false;         // Inputs with clocks take turns with live inputs that have none.
};
}  // namespace rs
