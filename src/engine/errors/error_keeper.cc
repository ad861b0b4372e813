#include "engine/errors/error_keeper.h"

#include <utility>

#include "base/fields.h"
#include "base/variants.h"
#include "engine/task/chunk_router.h"

namespace rs {
namespace {

class ErrorKeeper final : public StatefulOperator {
 public:
  ErrorKeeper(std::unique_ptr<StatefulOperator> inner, const TaskSpec& task, const StatefulContext& context)
      : inner_(std::move(inner)),
        result_ids_(inner_->result_ids()),
        state_(inner_->state(), result_ids_),
        chain_(*context.chain),
        keeps_counts_(task.error_handling == ErrorHandling::kByTask),
        stops_alone_(context.stops_alone) {}

  void chunk(size_t in, Chunk chunk) override {
    if (chunk.kind == PayloadKind::kFailedLines || (chunk.kind == PayloadKind::kErrors && keeps_counts_))
      open_.push_back(std::move(chunk));
    else if (!has_stopped_)
      inner_->chunk(in, std::move(chunk));
  }
  void discard() override {
    open_.clear();
    if (!has_stopped_) inner_->discard();
  }
  void seal() override {
    closing_ = std::exchange(open_, {});
    entries_.clear();
    changes_.clear();
    if (!has_stopped_) inner_->seal();
  }

  // An update may have added results after this task, so each incarnation sends all errors again. No deletion takes
  // them back, so their counts need not be exact.
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (!std::exchange(has_run_, true)) chain_.pass_errors(state_.errors());
    for (const Chunk& chunk : std::exchange(closing_, {})) RS_RETURN_IF_ERROR(take(chunk));
    has_stopped_ = state_.errors().has_stop();
    StatusOr<bool> is_done = has_stopped_ ? true : inner_->run(closed, wake);
    if (!is_done.ok() && stops_alone_ && is_caused_by_rows(is_done.status())) {
      RowErrors stop;
      stop.add_stop(is_done.status());
      RS_RETURN_IF_ERROR(add(stop));
      is_done = has_stopped_ = true;
    }
    if (entries_.empty() || !is_done.value_or(false)) return is_done;
    if (!has_stopped_) changes_ = inner_->changes();
    for (std::string_view rest = entries_; !rest.empty() && !broken(Variant::kKeptErrorsNotLogged);) {
      const std::string_view piece = rest.substr(0, state_.first_entries(rest, kChunkBytes));
      changes_.push_back({.kind = PayloadKind::kEntries, .payload = std::make_shared<const std::string>(piece)});
      rest.remove_prefix(piece.size());
    }
    return true;
  }

  const std::vector<Chunk>& changes() const override {
    return has_stopped_ || !entries_.empty() ? changes_ : inner_->changes();
  }
  AggregateState* state() override { return &state_; }
  bool wants_another_part() const override { return !has_stopped_ && inner_->wants_another_part(); }
  Status between_epochs(io::Wake* wake) override { return has_stopped_ ? Ok() : inner_->between_epochs(wake); }
  Status note_durable() override { return has_stopped_ ? Ok() : inner_->note_durable(); }
  bool finals_follow_from_state() const override { return !has_stopped_ && inner_->finals_follow_from_state(); }
  int64_t oldest_open_time() const override { return has_stopped_ ? kEndOfTime : inner_->oldest_open_time(); }
  bool is_complete() const override { return inner_->is_complete(); }
  Deadline deadline(const TimeProgress& progress) override {
    return has_stopped_ ? Deadline() : inner_->deadline(progress);
  }
  std::string row_error() const override { return inner_->row_error(); }
  std::vector<ResultSymptoms> results() const override { return inner_->results(); }

  StatefulOperator* inner() override { return inner_.get(); }
  std::unique_ptr<AggregateState> copy_state() override {
    std::unique_ptr<AggregateState> copy = inner_->copy_state();
    return copy != nullptr ? state_.copy_with(std::move(copy)) : nullptr;
  }
  void record_results(std::string* to) override { inner_->record_results(to); }
  bool suspend() override { return !state_.errors().has_stop() && inner_->suspend(); }
  void take_over(StatefulOperator* former) override {
    inner_->take_over(former->inner());
    state_.take_over(&dynamic_cast<ErrorKeeper&>(*former).state_, inner_->state());
  }

 private:
  Status take(const Chunk& chunk) {
    if (chunk.kind == PayloadKind::kErrors) {
      RS_ASSIGN_OR_RETURN(errors, RowErrors::decode(*chunk.payload));
      return add(errors);
    }
    std::vector<FailedLine> lines;
    if (!read_fields(*chunk.payload, &lines)) return absl::DataLossError("a payload of failed lines is malformed");
    for (FailedLine& line : lines) {
      line.result = result_ids_.at(line.result);
      if (state_.lines_of(line.result).is_complete) RS_RETURN_IF_ERROR(apply(KeptErrors::line_entry(line)));
    }
    return Ok();
  }

  Status add(const RowErrors& errors) {
    chain_.pass_errors(errors);
    return apply(KeptErrors::errors_entry(errors));
  }

  Status apply(const std::string& entry) {
    entries_ += entry;
    return state_.fold(entry);
  }

  const std::unique_ptr<StatefulOperator> inner_;
  const std::vector<uint64_t> result_ids_;
  KeptErrors state_;
  const Chain& chain_;
  const bool keeps_counts_, stops_alone_;
  std::vector<Chunk> open_, closing_, changes_;
  std::string entries_;  // Its own changes in this part of the epoch.
  bool has_run_ = false, has_stopped_ = false;
};

}  // namespace

std::unique_ptr<StatefulOperator> with_kept_errors(std::unique_ptr<StatefulOperator> inner, const TaskSpec& task,
                                                   const StatefulContext& context) {
  return std::make_unique<ErrorKeeper>(std::move(inner), task, context);
}

}  // namespace rs
