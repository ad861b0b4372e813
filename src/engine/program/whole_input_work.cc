#include "engine/program/whole_input_work.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/program/batch_process.h"
#include "engine/program/program_error.h"
#include "format/text/scan.h"

namespace rs {
namespace {
class CollectedLines final : public AggregateState {
 public:
  Status fold(std::string_view payload) override {
    if (payload.empty()) return Ok();
    if (!payload.ends_with('\n')) return absl::DataLossError("the collected lines are malformed");
    if (pieces_.empty() || pieces_.back().size() + payload.size() > kChunkBytes) pieces_.emplace_back();
    pieces_.back().append(payload);
    bytes_ += payload.size();
    return Ok();
  }
  void finals(const Lines& sink) override {
    for (const std::string& piece : pieces_) sink(piece);
  }
  void track_changes(bool on) override { RS_CHECK(!on, "a program that needs all lines emits no changes"); }
  void take_changed(const Lines&) override {}
  // Sections are folded in the order in which they were written, so one group keeps the order of the lines.
  void snapshot(const std::function<void(KeyGroup, std::string_view)>& sink) const override {
    for (const std::string& piece : pieces_) sink(KeyGroup(0), piece);
  }
  size_t keys() const override { return 0; }
  size_t bytes() const override { return bytes_; }
  size_t entry_bytes(std::string_view payload) const override { return payload.find('\n') + 1; }

  std::vector<std::string_view> pieces() const { return {pieces_.begin(), pieces_.end()}; }

 private:
  std::vector<std::string> pieces_;
  size_t bytes_ = 0;
};

class WholeInputWork final : public StatefulOperator {
 public:
  WholeInputWork(const ProgramSpec& program, Chain* chain, const TaskWorld& world, const ProgramLimits& limits)
      : program_(program),
        chain_(*chain),
        children_(world.children),
        clock_(world.clock),
        on_cluster_(world.on_cluster),
        limits_(program.spills ? ProgramLimits() : limits) {}

  void chunk(size_t, Chunk chunk) override { open_.push_back(without_keys(std::move(chunk))); }
  void discard() override { open_.clear(); }
  void seal() override {
    RS_CHECK(!process_, "no epoch follows the final one");
    closing_ = std::exchange(open_, {});
    sort_by_split(&closing_);
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (!process_) {
      RS_RETURN_IF_ERROR(collect(closed));
      if (!closed.final) return true;
      RS_RETURN_IF_ERROR(start());
    }
    RS_ASSIGN_OR_RETURN(exited, process_->pump(clock_->now_ns(), buffer_, &output_, wake));
    if (const std::string failure = exited ? process_->failure(program_) : ""; !failure.empty())
      return program_failed(program_, failure, last_words_of(process_->child()), "the end of the input", on_cluster_);
    RS_RETURN_IF_ERROR(emit_lines());
    return exited;
  }

  const std::vector<Chunk>& changes() const override { return closing_; }
  AggregateState* state() override { return &lines_; }

 private:
  // The final commit holds the output, so nobody needs the input of that epoch again.
  Status collect(const ClosedEpoch& closed) {
    for (const Chunk& chunk : closing_) {
      RS_CHECK(chunk.kind == PayloadKind::kLines && chunk.epoch == closed.epoch, "the closing epoch has plain lines");
      RS_RETURN_IF_ERROR(lines_.fold(*chunk.payload));
    }
    if (closed.final || broken(Variant::kSortInputNotLogged)) closing_.clear();
    if (!on_cluster_ || lines_.bytes() <= kClusterWholeInputBytes) return Ok();
    return make_error(
        ErrorId::kMemory,
        absl::StrCat("`", program_.stage, "` got more than ", kClusterWholeInputBytes >> 20,
                     " MiB, which is its limit on a cluster"),
        {{"next", "filter or aggregate first, use top, or sort the output: rainstorm submit '...' | sort"}});
  }

  Status start() {
    RS_CHECK(children_ != nullptr, "the task can start programs");
    StatusOr<std::unique_ptr<io::Child>> child = children_->start(batch_command(program_, limits_));
    if (!child.ok()) return program_not_started(program_, child.status());
    const uint64_t of_machine = on_cluster_ ? kClusterWholeInputBytes : UINT64_MAX;
    const uint64_t output_bytes = limits_.memory_bytes > 0 ? limits_.memory_bytes : of_machine;
    process_.emplace(*std::move(child), lines_.pieces(), BatchBounds{limits_.timeout_ms, output_bytes});
    buffer_.resize(kChunkBytes);
    return Ok();
  }

  // The task commits none of this before the program has ended well.
  Status emit_lines() {
    const size_t whole = line_begin(output_, output_.size());
    if (whole == 0) return Ok();
    const Run all{0, static_cast<uint32_t>(whole)};
    RS_RETURN_IF_ERROR(chain_.process(Batch{std::string_view(output_).substr(0, whole), {&all, 1}}));
    output_.erase(0, whole);
    return Ok();
  }

  const ProgramSpec& program_;
  Chain& chain_;
  io::Children* const children_;
  io::Clock* const clock_;
  const bool on_cluster_;
  const ProgramLimits limits_;  // Those for the user's programs do not apply to sort.
  CollectedLines lines_;
  std::vector<Chunk> open_, closing_;
  std::optional<BatchProcess> process_;
  std::string output_;  // The program's unfinished last line.
  std::vector<char> buffer_;
};
}  // namespace

std::unique_ptr<AggregateState> make_collected_lines() { return std::make_unique<CollectedLines>(); }

std::unique_ptr<StatefulOperator> make_whole_input_work(const TaskSpec& spec, Chain* chain, const TaskWorld& world,
                                                        const ProgramLimits& limits) {
  RS_CHECK(spec.program && spec.program->whole_input && !spec.emit_changes, "the program runs at the end of the input");
  return std::make_unique<WholeInputWork>(*spec.program, chain, world, limits);
}
}  // namespace rs
