// The part of a source task that stops one input while the others go on (I3), and tells the views and gates which
// inputs they lack (I4). Only the single source task of a job that isolates failures can stop one.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "engine/errors/place.h"
#include "engine/log/log_progress.h"
#include "engine/source/source_task.h"
#include "format/text/scan.h"

namespace rs {
// A failed input goes back to the last record. Its connector then rests, so no receiver may still need its splits.
bool SourceTask::is_ready_to_stop_input() const {
  return !recording_ && ended_.next() == pacer_->open() && outbox_.acknowledged() >= ended_;
}

Status SourceTask::take_input(io::Wake* wake) {
  if (!failures_.empty() && !is_ready_to_stop_input()) return Ok();
  for (const InputHealth::Failure& failure : std::exchange(failures_, {})) RS_RETURN_IF_ERROR(stop_input(failure));
  if (health_) wake_by(wake, health_->retry(world_.clock->now_ns()));
  Status taken = traits_.partitioned ? read_partitions(wake) : pacer_ ? pace(wake) : Ok();
  if (taken.ok() && traits_.partitioned && pacer_) pace_partitions(wake);
  if (taken.ok() || !health_) return taken;
  if (std::optional<InputHealth::Failure> failure = health_->failure_of_connector(taken)) {
    failure->good_lines = drafts_[pacer_->open()].input_tuples[failure->input];
    if (failures_.empty() || failures_[0].input != failure->input) failures_.push_back(*std::move(failure));
  }
  return health_->can_stop(failures_) ? Ok() : taken;
}

Status SourceTask::bad_split(const Dealt& dealt, std::string_view text, const Fault& fault, const Status& why) {
  Status error = placed(why, source_->place(dealt.split, fault));
  const size_t input = time_.input_of(dealt.split);
  if (!health_ || dealt.epoch <= ended_ || (!failures_.empty() && failures_[0].input == input)) return error;
  const uint64_t good_bytes = fault.offset.value_or(dealt.split.begin) - dealt.split.begin;
  const uint64_t good_lines = drafts_[dealt.epoch].input_tuples[input] + count_newlines(text.substr(0, good_bytes));
  failures_.push_back({input, error, good_lines, fault.offset.has_value()});
  return error;
}

// A connector can only go back to a recorded position, so the open epoch loses all lines of the failed input.
Status SourceTask::stop_input(const InputHealth::Failure& failure) {
  SeparateInputs& separate = *source_->separate_inputs();
  const uint64_t inputs = separate.companions_of(failure.input);
  RS_RETURN_IF_ERROR(discard_open_splits(inputs));
  std::vector<LoggedSource> records;
  for (const auto& [epoch, logged] : recorded_)
    if (!records.empty() || logged.record.position != kForgottenPosition) records.push_back(logged);
  if (!broken(Variant::kStoppedInputNotReopened)) RS_RETURN_IF_ERROR(separate.reopen(inputs, records));
  pacer_->set_within_batch(source_->is_within_batch());
  health_->stop(failure, world_.clock->now_ns());
  observe_inputs(pacer_->open());
  failpoint("source.input-stopped");
  return Ok();
}

// Each input has its own operators and outputs, so what the other inputs have made of the epoch stays as it is.
Status SourceTask::discard_open_splits(uint64_t inputs) {
  RS_CHECK(!closing_ && queue_.empty() && ended_ == last_recorded_, "the pacer reads in order, and one epoch is open");
  const Epoch open = pacer_->open();
  const Pacer::Plan* const plan = pacer_->plan(open);
  std::set<uint64_t> numbers;
  for (const Split& split : plan != nullptr ? plan->shares[0].splits : std::vector<Split>()) {
    if ((inputs >> time_.input_of(split) & 1) == 0) continue;
    numbers.insert(split.number);
    lanes_.reset(time_.input_of(split));
  }
  if (numbers.empty()) return Ok();
  pacer_->discard_splits(numbers);
  if (ends_for_good_) pacer_->end_input();
  if (!broken(Variant::kStoppedEpochKept)) outbox_.discard_splits(open, numbers);
  if (current_inputs_.contains(open)) current_inputs_[open] &= ~inputs;
  partitions_ended_ = false;
  Draft& draft = drafts_[open];
  std::erase_if(draft.done, [&numbers](const Split& split) { return numbers.contains(split.number); });
  for (auto* const counts : {&draft.input_tuples, &draft.new_tuples})
    std::erase_if(*counts, [inputs](const auto& each) { return (inputs >> each.first & 1) != 0; });
  draft.tuples = draft.bytes = 0;
  for (const auto& [input, tuples] : draft.input_tuples) draft.tuples += tuples;
  for (const Split& split : draft.done) draft.bytes += split.end - split.begin;
  counters_.tuples_in.set(tuples_ended_ + draft.tuples);
  counters_.bytes_in.set(bytes_ended_ + draft.bytes);
  for (size_t input = 0; input < graph_.inputs(); ++input)
    if ((inputs >> input & 1) != 0)
      counters_.outputs.at(spec().outputs.size() + input).tuples.set(input_tuples_ended_[input]);
  counters_.discards.add(1);
  return time_.rewind(recorded_, inputs);
}

void SourceTask::observe_inputs(Epoch open) {
  const uint64_t lacking = health_->lacking_inputs();
  health_->observe(world_.clock->now_ns(), &counters_);
  if (filled_in_ && health_->lacking_inputs() != lacking) input_filled_in_ = open;
}

// A job that does not isolate failures knows only that some server is away, so all its inputs count as lacking.
void SourceTask::observe_outage(Epoch open) {
  if (!is_interrupted_ && !has_outage_) return;
  bool is_current = !has_outage_;
  for (size_t input = 0; input < graph_.inputs(); ++input) is_current &= source_->is_current(input);
  is_interrupted_ = !is_current;
  if (is_current) resumed_in_ = input_filled_in_ = open;
}

// Nothing is known about the epochs of an earlier incarnation.
void SourceTask::report_lack(Epoch epoch) {
  const auto noted = lacking_inputs_.extract(epoch);
  const bool lacks_all = health_ || is_interrupted_ || epoch < resumed_in_;
  const uint64_t lacking = noted ? noted.mapped() : lacks_all ? UINT64_MAX : 0;
  if (lacking == 0) return;
  std::vector<bool> outputs;
  for (const OutputSpec& output : spec().outputs) outputs.push_back((lacking >> output.input & 1) != 0);
  outbox_.note_lack(epoch, std::move(outputs));
}
}  // namespace rs
