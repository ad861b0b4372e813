#include "engine/source/source_task.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "engine/log/log_progress.h"
#include "engine/source/input_slots.h"
#include "engine/source/joined_position.h"
#include "engine/spill/scratch.h"
#include "format/binary_input.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr int64_t kCountDelayNs = kSecond;  // On a cluster each record costs a replicated append.

SourcePolicy pacing_of(const Graph& graph, const TaskWorld& world) {
  SourcePolicy policy = graph.policy;
  if (world.autoscales) policy.epoch_ns = std::min(policy.epoch_ns, SourcePolicy().epoch_ns);
  return policy;
}
}  // namespace

SourceTask::SourceTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                       std::function<void()> woken)
    : Task(graph, id, self, world, std::move(woken)),
      source_(world.connectors->open_source({
          .graph = graph,
          .task = id,
          .incarnation = self,
          .clock = world.clock,
          .directory = world.directory,
          .stream = world.stream_in,
          .counters = &counters_,
          .woken = woken_,
          .note = [this](const std::string& text) { world_.events->task_noted(id_, text); },
          .resent = [this](std::string_view lines) { count_resent(lines); },
          .waits =
              [this](const std::string& cause) {
                if (health_) health_->note_outage(cause);
                // The nodes of an earlier release could not read the END that reports it.
                has_outage_ = !cause.empty() && awaits_input(graph_) && graph_.rules().isolates_failures;
                world_.events->task_waits_for_server(id_, cause);
              },
          .schedule = world.rests ? &schedule_ : nullptr,
      })),
      traits_(source_->traits()),
      lanes_(graph, spec(), this,
             graph.rules().has_source_lanes && has_endless_input(graph) && !traits_.partitioned &&
                 graph.sources.size() == 1 && !world.on_cluster),
      time_(graph, id, source_.get(), world.clock),
      skew_(graph.sources.size()),
      reports_(graph.sources.size(), graph.inputs(), clock_sets_of(spec()).size()) {
  RS_CHECK(traits_.sequential || !traits_.partitioned, "partitions are read in order");
  if (graph.isolates_failures)
    health_.emplace(graph, source_.get(), world.clock->now_ns(),
                    [this](const std::string& text) { world_.events->task_noted(id_, text); });
  if (!awaits_input(graph) || (!is_pacer() && !traits_.partitioned)) outbox_.note_filled(filled_in_.emplace());
}

// A rate makes many short splits. Over a network, adjacent ones are fetched together.
std::vector<Split> SourceTask::fetched_runs(const std::vector<Split>& splits) const {
  std::vector<Split> runs;
  for (const Split& split : splits) {
    if (traits_.remote && !runs.empty() && runs.back().file == split.file && runs.back().end == split.begin)
      runs.back().end = split.end;
    else
      runs.push_back(split);
  }
  return runs;
}

Status SourceTask::recover(LogContents&& contents) {
  StatusOr<TaskHistory> history = read_history(std::move(contents));
  if (!history.ok()) return history.status();
  RS_RETURN_IF_ERROR(forget_former_inputs(graph_, history->sources));
  if (is_pacer()) {
    pacer_.emplace(graph_.sources.size(), pacing_of(graph_, world_), world_.autoscales ? 0 : epochs_ahead(graph_, id_));
    for (TaskId source : graph_.sources) peers_.push_back({.task = source});
  }
  if (pacer_ || traits_.partitioned) {
    const size_t readers = traits_.partitioned ? graph_.sources.size() : 1;
    if (traits_.sequential) live_.emplace(source_.get(), graph_.policy.rate / static_cast<double>(readers));
    const auto is_forgotten = [](const LoggedSource& logged) { return logged.record.position == kForgottenPosition; };
    RS_RETURN_IF_ERROR(
        source_->restore({std::ranges::find_if_not(history->sources, is_forgotten), history->sources.end()}));
  }
  Epoch base;
  // A source that a rescale has added begins where the other tasks of its layout do (L6).
  if (history->sources.empty() && !pacer_) base = last_recorded_ = world_.former.last;
  for (LoggedSource& logged : history->sources) {
    Epoch epoch = logged.record.epoch;
    if (recorded_.empty()) base = Epoch(epoch.value - 1);
    if (!recorded_.empty() && epoch != last_recorded_.next()) {
      return make_error(ErrorId::kStateDamaged, "an epoch is missing from the log of source " + spec().name);
    }
    if (pacer_) pacer_->restore(logged.record);
    for (const Split& split : logged.record.shares[0].splits) next_split_ = split.number + 1;
    last_recorded_ = epoch;
    recorded_.emplace(epoch, std::move(logged));
  }
  ended_ = last_recorded_;
  RS_RETURN_IF_ERROR(time_.restore(recorded_, last_recorded_));
  report_time();
  restore_counts(*history);
  outbox_.start(base, last_recorded_);
  return Ok();
}

// The count of an epoch is written after its END, so a crash may lose it. Resent input is counted as it arrives.
void SourceTask::restore_counts(const TaskHistory& history) {
  const CountedRecord counted = history.counted.value_or(CountedRecord{});
  count_earlier(counted.tuples, counted.bytes);
  for (size_t slot = 0; slot < std::min<size_t>(counted.inputs.size(), graph_.inputs()); ++slot)
    if (counted.inputs[slot].generation == generation_of_slot(graph_, slot))
      count_earlier_of_input(slot, counted.inputs[slot].tuples);
  for (const auto& [epoch, logged] : recorded_) {
    if (traits_.resends || epoch <= counted.epoch || broken(Variant::kLostCountsStayLost)) continue;
    std::ranges::copy(fetched_runs(logged.record.shares[0].splits), std::back_inserter(uncounted_));
  }
  count_again();
}

// Returns false while some of the input that lost its count is still being fetched.
bool SourceTask::count_again() {
  for (; !uncounted_.empty(); uncounted_.pop_front()) {
    const Split& split = uncounted_.front();
    if (!source_->fetch(split)) return false;
    uint64_t tuples = 0;
    const auto count = [&tuples](uint64_t, std::string_view text) {
      tuples += count_newlines(text);
      return Ok();
    };
    // Only people want the number: a file that is gone stops the job where its lines are needed, not here.
    source_->read(split, Source::Purpose::kCount, count).IgnoreError();
    count_earlier(tuples, split.end - split.begin);
    if (source_->backfill_of(split) == 0) count_earlier_of_input(time_.input_of(split), tuples);
    source_->release(split);
  }
  return true;
}

// Adds input that an earlier incarnation of this task has taken in.
void SourceTask::count_earlier(uint64_t tuples, uint64_t bytes) {
  for (Counter* counter : {&counters_.tuples_in, &counters_.tuples_before}) counter->add(tuples);
  for (Counter* counter : {&counters_.bytes_in, &counters_.bytes_before}) counter->add(bytes);
  tuples_ended_ += tuples;
  bytes_ended_ += bytes;
}

void SourceTask::count_earlier_of_input(size_t input, uint64_t tuples) {
  if (!health_) return;
  counters_.outputs.at(spec().outputs.size() + input).tuples.add(tuples);
  input_tuples_ended_[input] += tuples;
}

// All receivers said what they have: what they lack of the recorded epochs is made again when they ask.
void SourceTask::outbox_base(Epoch base) {
  for (const auto& [epoch, logged] : recorded_)
    if (epoch > base) close_outbox(logged.record);
  bool all_known = !recorded_.empty() && last_recorded_ <= base;
  if (all_known && recorded_.at(last_recorded_).record.shares[0].final) outbox_.ended(last_recorded_);
  if (!is_pacer()) dial_pacer();
  acknowledge_source(base);
}

void SourceTask::close_outbox(const SourceRecord& record) {
  report_caught_up(record);
  report_lack(record.epoch);
  outbox_.close(record.epoch, record.shares[0].final, record.time_ns, time_.output_watermarks(record),
                SourceTime::output_statuses(record));
  outbox_.release(record.epoch);
}

void SourceTask::made(size_t out, Chunk chunk) {
  count_out(out, chunk);
  if (pacer_ && chunk.epoch == pacer_->open()) pacer_->made(chunk.bytes());
  if (traits_.partitioned && chunk.epoch == reading_epoch()) drafts_[chunk.epoch].made_bytes += chunk.bytes();
  outbox_.put(out, std::move(chunk));
}

void SourceTask::control(const Message& message) {
  if (const auto* drain = std::get_if<Drain>(&message.body)) {
    RS_CHECK(pacer_, "only the pacer takes in");
    if (drain->for_good) pacer_->end_input();
    ends_for_good_ |= drain->for_good;
    drain_ |= !drain->for_good;
  } else if (pacer_) {
    pacer_message(message);
  } else {
    source_message(message);
  }
}

void SourceTask::report_drained() {
  if (!drained_) world_.events->task_drained(id_);
  drained_ = true;
}

StatusOr<io::Wake> SourceTask::work() {
  io::Wake wake;
  if (!count_again() || !outbox_.ready()) return wake;
  StatusOr<bool> taken = take_resent(&wake);
  if (!taken.ok()) return taken.status();
  if (!*taken) {
    if (drain_) report_drained();  // nothing of this life is open
    return wake;
  }
  settle();
  if (Epoch again = outbox_.wanted_again(); again.value != 0 && recorded_at_hand(again)) {
    RS_RETURN_IF_ERROR(make_again(again));
    outbox_.pump();
    wake.kind = io::Wake::Kind::kAgain;
  }
  RS_RETURN_IF_ERROR(take_input(&wake));
  if (!queue_.empty() && !outbox_.congested() && outbox_.may_open(queue_.front().epoch) && dealt_at_hand() &&
      !awaits_filter(queue_.front())) {
    RS_RETURN_IF_ERROR(work_split());
    wake.kind = io::Wake::Kind::kAgain;
  }
  if (record_closed_epoch()) wake.kind = io::Wake::Kind::kAgain;
  const Epoch reading = reading_epoch();
  RS_RETURN_IF_ERROR(finish_epochs());
  if (!pacer_ && traits_.partitioned) {
    report_intake();
    if (reading_epoch() != reading) wake.kind = io::Wake::Kind::kAgain;
  }
  if (count_due_ns_ && (drain_ || world_.clock->now_ns() >= *count_due_ns_)) log_count();
  wake_by(&wake, count_due_ns_.value_or(kNever));
  if (!failures_.empty() && is_ready_to_stop_input()) wake.kind = io::Wake::Kind::kAgain;
  if (drain_ && pacer_ && failures_.empty() && nothing_open()) report_drained();
  return wake;
}

// All that was dealt is asked for, so the next split comes while this one is worked on.
bool SourceTask::dealt_at_hand() {
  const bool ready = source_->fetch(queue_.front().split);  // asked for before the others
  for (size_t i = 1; i < queue_.size(); ++i) source_->prefetch(queue_[i].split);
  return ready;
}

bool SourceTask::recorded_at_hand(Epoch epoch) {
  bool all = true;
  for (const Split& run : fetched_runs(recorded_.at(epoch).record.shares[0].splits)) all &= source_->fetch(run);
  return all;
}

Epoch SourceTask::reported_epoch() const {
  const Epoch acknowledged = outbox_.acknowledged();
  if (pacer_ || traits_.partitioned || acknowledged.value == 0) return acknowledged;
  const auto has_input = [](const auto& draft) { return !draft.second.done.empty(); };
  const bool is_exact = uncounted_.empty() && std::none_of(drafts_.upper_bound(ended_), drafts_.end(), has_input);
  return is_exact ? acknowledged : Epoch(acknowledged.value - 1);
}

bool SourceTask::nothing_open() const {
  if (broken(Variant::kDrainLeavesOpen)) return true;
  return !recording_ && !pacer_->plan(pacer_->open()) && ended_.next() == pacer_->open() &&
         outbox_.acknowledged() >= ended_;
}

// The record of an epoch has become durable: the others may be told of it, or the pacer that it is held here too.
void SourceTask::settle() {
  if (!recording_ || log_->durable_end() < recording_->second) return;
  failpoint("source.record-durable");
  last_recorded_ = recording_->first;
  commit_timer_.end(last_recorded_);
  recording_.reset();
  if (pacer_) {
    pacer_->durable(last_recorded_);
    tell_peers();
  } else {
    send(graph_.sources[0], pacer_incarnation_, kPacerLink, pacer_connection_, PacerRecorded{recorded_for_pacer()});
  }
}

void SourceTask::enter(Epoch epoch) {
  if (working_ == epoch) return;
  if (working_.value != 0) lanes_.end_epoch();
  if (lanes_.held_bytes() > combiner_budget() / 2) lanes_.discard();  // Empty combiners keep their tables.
  working_ = epoch;
}

// The combiners of all sources get a sixteenth of the memory limit, and may reach twice that before their epoch ends.
uint64_t SourceTask::combiner_budget() const {
  constexpr uint64_t kShares = 16;
  if (world_.scratch == nullptr || world_.scratch->process_bytes() == 0) return UINT64_MAX;
  return world_.scratch->process_bytes() / kShares / (world_.on_cluster ? 1 : graph_.sources.size());
}

// A combiner is flushed only at fixed positions (E3), so memory is freed by ending the epoch, which is recorded. The
// pacer takes its own share of the epoch as typical.
bool SourceTask::exceeds_memory(uint64_t made_bytes) const {
  const uint64_t budget = combiner_budget();
  return budget != UINT64_MAX && (lanes_.held_bytes() > budget || made_bytes > world_.scratch->buffer_bytes() / 2);
}

Status SourceTask::work_split() {
  Dealt dealt = queue_.front();
  queue_.pop_front();
  RS_RETURN_IF_ERROR(process(dealt.epoch, dealt.split));
  source_->release(dealt.split);
  const PacerDone done{dealt.split.number, time_.end_split(dealt.split)};
  if (pacer_) {
    --peers_[0].outstanding;
    if (done.progress) skew_.report(0, *done.progress);
  } else {
    send(graph_.sources[0], pacer_incarnation_, kPacerLink, pacer_connection_, done);
  }
  return Ok();
}

Status SourceTask::process(Epoch epoch, const Split& split, const Offer& offer) {
  RS_CHECK(epoch > ended_, "what has ended does not grow (E1)");
  enter(epoch);
  const uint64_t before = counters_.tuples_in.get();
  const SetClocks clocks = time_.begin_split(epoch, split, offer.appended_ns);
  RS_RETURN_IF_ERROR(make(&lanes_.pipeline(lanes_.lane_of(split)), {epoch, split}, clocks, choose_filters(epoch, split),
                          offer.lines, &counters_.tuples_in));
  count_processed({epoch, split}, counters_.tuples_in.get() - before);
  return Ok();
}

void SourceTask::count_processed(const Dealt& dealt, uint64_t tuples) {
  const auto& [epoch, split] = dealt;
  counters_.bytes_in.add(split.end - split.begin);
  counters_.state_bytes.set(lanes_.held_bytes());
  if (pacer_ && epoch == pacer_->open() && exceeds_memory(pacer_->made_bytes())) pacer_->close_soon();
  Draft& draft = drafts_[epoch];
  draft.tuples += tuples;
  draft.bytes += split.end - split.begin;
  draft.done.push_back(split);
  if (health_) {
    draft.input_tuples[time_.input_of(split)] += tuples;
    const uint64_t new_tuples = source_->backfill_of(split) == 0 ? tuples : 0;
    draft.new_tuples[time_.input_of(split)] += new_tuples;
    counters_.outputs.at(spec().outputs.size() + time_.input_of(split)).tuples.add(new_tuples);
    health_->note_rows(time_.input_of(split), world_.clock->now_ns());
  }
  if (!pacer_ || epoch != pacer_->open() || !lanes_.pipeline(lanes_.lane_of(split)).carries_partitions()) return;
  // A stream stores the name of the partition for each run of an epoch, and has limited room for them.
  constexpr uint64_t kEpochNameBytes = 128u << 10, kBytesBesideName = 24;
  draft.name_bytes += source_->partition_name(split).size() + kBytesBesideName;
  if (draft.name_bytes >= kEpochNameBytes) pacer_->close_soon();
}

void SourceTask::begin_split(SourcePipeline* pipeline, const Dealt& dealt, const SetClocks& clocks,
                             std::span<const OutputFilter> filters) {
  const Split& split = dealt.split;
  // Tasks that read their own partitions number their splits separately, but origins must order all of them.
  const auto reader = static_cast<uint64_t>(std::ranges::find(graph_.sources, id_) - graph_.sources.begin());
  const Origin origin{id_, traits_.partitioned ? split.number * graph_.sources.size() + reader : split.number};
  pipeline->begin(dealt.epoch, origin, source_->name_of(split), time_.input_of(split), clocks,
                  source_->backfill_of(split));
  pipeline->use_filters(filters);
  if (pipeline->carries_partitions())
    pipeline->set_partition(
        {source_->partition_of(split), carried_name(time_.input_of(split), source_->partition_name(split))});
  if (source_->names_lines(split))
    pipeline->name_lines([this, split](uint64_t at) { return source_->place(split, {at}); });
}

Status SourceTask::make(SourcePipeline* pipeline, const Dealt& dealt, const SetClocks& clocks,
                        std::span<const OutputFilter> filters, std::string_view text, Counter* tuples) {
  const Split& split = dealt.split;
  begin_split(pipeline, dealt, clocks, filters);
  const Status refusal = source_->refusal(split);
  Fault fault;
  const auto process_block = [&](uint64_t offset, std::string_view block) {
    if (offset == 0) warn_if_binary(split, block);
    tuples->add(count_newlines(block));
    Status status = refusal.ok() ? pipeline->lines(split.file, offset, block, source_->typed_rows(split))
                                 : pipeline->refuse_record(offset, block, refusal);
    fault.offset = pipeline->fault();
    if (fault.offset) fault.line = tuples->get() - count_newlines(block.substr(*fault.offset - offset)) + 1;
    return status;
  };
  const bool has_text = !text.empty() && source_->offers_text(split);
  const Status read =
      !has_text ? source_->read(split, Source::Purpose::kProcess, process_block) : process_block(split.begin, text);
  if (!read.ok()) return bad_split(dealt, has_text ? text : std::string_view(), fault, read);
  pipeline->end_split();
  return Ok();
}

// The output of a program may be anything, and a source that names its lines knows their format itself.
void SourceTask::warn_if_binary(const Split& split, std::string_view beginning) {
  if (has_warned_of_binary_ || graph_.stages_before > 0 || source_->names_lines(split)) return;
  const std::string warning = binary_warning(beginning, source_->name_of(split));
  has_warned_of_binary_ = !warning.empty();
  if (has_warned_of_binary_) world_.events->task_noted(id_, warning);
}

void SourceTask::report_time() {
  if (!time_.has_clocks()) return;
  TimeReport report = time_.report();
  counters_.symptoms.set_watermarks(report.watermark, time_.highest_watermark(), world_.clock->now_ns());
  counters_.time.set(std::move(report));
}

void SourceTask::write_record(SourceRecord record, uint64_t done_inputs) {
  RS_CHECK(!recording_, "one record at a time");
  time_.complete(&record, done_inputs);
  if (logs_filters()) record.filters = filters_to_record(record.epoch);
  report_time();
  if (const int64_t pause_ns = pacer_ ? pause_after(record) : 0; pause_ns > 0) {
    pacer_->pause(pause_ns, world_.clock->now_ns());
    schedule_.next_epoch_ns = pacer_->paused_until_ns();
  }
  SectionWriter writer(log_.get());
  writer.source(record);
  const Epoch epoch = record.epoch;
  commit_timer_.begin(epoch, record.time_ns);
  recording_ = {epoch, writer.end()};
  recorded_[epoch] = {std::move(record), writer.first_position()};  // A trim must keep all parts of a long one.
}

// E1: END(e) leaves when this task has worked off its splits of e and the record of them is durable.
Status SourceTask::finish_epochs() {
  while (true) {
    Epoch epoch = ended_.next();
    bool recorded = epoch <= last_recorded_;
    auto draft = drafts_.find(epoch);
    const std::vector<Split> none;
    const std::vector<Split>& done = draft == drafts_.end() ? none : draft->second.done;
    if (pacer_) {
      if (!recorded || done.size() < recorded_.at(epoch).record.shares[0].splits.size()) return Ok();
    } else if (!recorded) {
      if (draft == drafts_.end() || !draft->second.close || recording_ || has_ended()) return Ok();
      const PacerClose& close = *draft->second.close;
      if (done.size() < close.splits) return Ok();
      RS_RETURN_IF_ERROR(source_->verify(done));
      SourceRecord own{.epoch = epoch, .time_ns = close.time_ns, .shares = {{done, close.final}}};
      if (traits_.partitioned) own.position = source_->position();
      write_record(std::move(own), traits_.partitioned ? time_.done_inputs() : close.done_inputs);
      settle();
      continue;
    }
    if (!outbox_.may_open(epoch)) return Ok();  // E7: an empty epoch, too, stays within the window
    RS_RETURN_IF_ERROR(pacer_ ? source_->verify(done) : Ok());
    if (working_ <= epoch) {  // else the combiner holds a later epoch, and gave this one away
      enter(epoch);
      lanes_.end_epoch();
    }
    const SourceRecord& record = recorded_.at(epoch).record;
    RS_CHECK(done.size() == record.shares[0].splits.size(), "END speaks of the recorded splits, all worked off (E1)");
    close_outbox(record);
    tuples_ended_ += drafts_[epoch].tuples;
    bytes_ended_ += drafts_[epoch].bytes;
    for (const auto& [input, tuples] : drafts_[epoch].new_tuples) input_tuples_ended_[input] += tuples;
    drafts_.erase(epoch);
    ended_ = epoch;
    if (!count_due_ns_) count_due_ns_ = world_.clock->now_ns() + kCountDelayNs;
    if (!world_.on_cluster || !has_endless_input(graph_) || record.shares[0].final) log_count();
    outbox_.pump();
  }
}

// Nobody waits for this record. A restart reads the epochs after it again, only to count their lines.
void SourceTask::log_count() {
  RS_CHECK(count_due_ns_.has_value(), "an epoch has ended since the last count");
  count_due_ns_.reset();
  SectionWriter counted(log_.get());
  CountedRecord record{ended_, tuples_ended_, bytes_ended_};
  for (size_t slot = 0; health_ && slot < graph_.inputs(); ++slot)
    record.inputs.push_back({generation_of_slot(graph_, slot), input_tuples_ended_[slot]});
  counted.counted(record);
  const uint64_t position = counted.end();
  const auto next = recorded_.find(ended_.next());
  counted_.push_back({position, next == recorded_.end() ? position : next->second.position});
}

// A replay has its own pipeline and clocks, because those of the task are in the middle of a later epoch.
Status SourceTask::make_again(Epoch epoch) {
  auto logged = recorded_.find(epoch);
  RS_CHECK(logged != recorded_.end(), "what is not acknowledged by all is still recorded");
  SourceLanes again(graph_, spec(), this, lanes_.has_second_lane() && !broken(Variant::kReplayInOneLane));
  Counter tuples;
  const std::vector<Split>& splits = logged->second.record.shares[0].splits;
  SourceTime time(graph_, id_, source_.get(), world_.clock);
  RS_RETURN_IF_ERROR(time.restore(recorded_, Epoch(epoch.value - 1)));
  RS_ASSIGN_OR_RETURN(times, decode_source_clocks(logged->second.record.clocks));
  std::span<const OutputFilter> filters = logged->second.record.filters;
  if (broken(Variant::kReplayWithoutKeyFilter)) filters = {};
  if (std::ranges::count(filters, nullptr, &OutputFilter::keys) > 0)
    return make_error(ErrorId::kDataLoss, "a key filter is missing from the log of source " + spec().name);
  for (size_t i = 0; i < splits.size(); ++i)
    RS_RETURN_IF_ERROR(make(&again.pipeline(again.lane_of(splits[i])), {epoch, splits[i]},
                            time.replay_split(times, i, splits[i]), filters, {}, &tuples));
  for (const Split& run : fetched_runs(splits)) source_->release(run);
  for (const Split& split : splits) source_->release(split);  // Reading one may have fetched more.
  again.end_epoch();
  RS_RETURN_IF_ERROR(source_->verify(splits));
  outbox_.restored(epoch);
  return Ok();
}

void SourceTask::outbox_acknowledged(Epoch epoch) {
  if (pacer_) pacer_->acknowledged(epoch);
  trim();
}

void SourceTask::acknowledge_source(Epoch epoch) {
  if (!pacer_ && !traits_.partitioned) return;
  for (auto logged = recorded_.upper_bound(told_source_); logged != recorded_.end() && logged->first <= epoch;
       ++logged) {
    for (const SourceShare& share : logged->second.record.shares)
      for (const Split& split : share.splits) source_->acknowledge(split);
    told_source_ = logged->first;
  }
}

// A restart needs the last durable record with a complete position, and all records after it.
Epoch SourceTask::oldest_needed() const {
  for (auto logged = recorded_.rbegin(); logged != recorded_.rend(); ++logged)
    if (logged->first <= last_recorded_ && source_->is_complete(logged->second.record.position)) return logged->first;
  return last_recorded_;
}

// E9. The last durable record stays: it says where the input goes on, and one that is on its way may be lost though the
// trim is not. Also kept are the last durable count and the records of the epochs that it does not cover. A replay
// starts from the clocks of the epoch before it, so the records that hold those stay too (T6).
void SourceTask::trim() {
  Epoch gone = outbox_.acknowledged();
  for (size_t s = 1; s < peers_.size(); ++s) gone = std::min(gone, peers_[s].recorded);
  acknowledge_source(gone);
  const Epoch needed = std::min(
      {oldest_needed(), time_.oldest_needed(recorded_, std::min(gone, last_recorded_)), oldest_with_needed_keys(gone)});
  while (!recorded_.empty() && recorded_.begin()->first <= gone && recorded_.begin()->first < needed) {
    // Its input may have been fetched for a replay that nobody needed in the end.
    for (const Split& run : fetched_runs(recorded_.begin()->second.record.shares[0].splits)) source_->release(run);
    recorded_.erase(recorded_.begin());
  }
  if (pacer_ && gone.value > 0) pacer_->forget(std::min(gone, Epoch(last_recorded_.value - 1)));
  while (counted_.size() > 1 && counted_[1].position <= log_->durable_end()) counted_.pop_front();
  if (!recorded_.empty()) log_->trim(std::min(recorded_.begin()->second.position, counted_.front().needs_from));
}
}  // namespace rs
