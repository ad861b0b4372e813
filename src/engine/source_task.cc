#include "engine/source_task.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "engine/place.h"
#include "format/text/scan.h"

namespace rs {
namespace {
// Where a rate makes many short splits that follow each other, their bytes are asked for together.
std::vector<Split> joined(const std::vector<Split>& splits) {
  std::vector<Split> runs;
  for (const Split& split : splits) {
    const bool follows = !runs.empty() && runs.back().file == split.file && runs.back().end == split.begin;
    if (follows)
      runs.back().end = split.end;
    else
      runs.push_back(split);
  }
  return runs;
}
}  // namespace

SourceTask::SourceTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                       std::function<void()> woken)
    : Task(graph, id, self, world, std::move(woken)),
      pipeline_(graph, spec(), this),
      reader_(&graph.files, world.directory, reader_kind(graph.policy.input), graph.read_line_bytes) {}

Status SourceTask::recover(LogContents&& contents) {
  StatusOr<TaskHistory> history = read_history(std::move(contents));
  if (!history.ok()) return history.status();
  bool live = graph_.policy.rate > 0 || graph_.policy.input != SourcePolicy::Input::kFiles;
  if (is_pacer()) {
    pacer_.emplace(graph_.sources.size(), graph_.policy, SplitDealer(&graph_.files));
    for (TaskId source : graph_.sources) peers_.push_back({.task = source});
    if (graph_.policy.input == SourcePolicy::Input::kTail)
      tail_.emplace(graph_, history->sources, world_.directory,
                    [this](const std::string& text) { world_.events->task_noted(id_, text); });
    if (live) live_.emplace(graph_, world_.directory, world_.stream_in, tail_ ? &*tail_ : nullptr, world_.inputs);
  }
  Epoch base;
  for (LoggedSource& logged : history->sources) {
    Epoch epoch = logged.record.epoch;
    if (recorded_.empty()) base = Epoch(epoch.value - 1);
    if (!recorded_.empty() && epoch != last_recorded_.next()) {
      return make_error(ErrorId::kStateDamaged, "an epoch is missing in the log of source " + spec().name);
    }
    if (pacer_) pacer_->restore(logged.record);
    last_recorded_ = epoch;
    recorded_.emplace(epoch, std::move(logged));
  }
  ended_ = last_recorded_;
  if (tail_) RS_RETURN_IF_ERROR(tail_->look(world_.clock->now_ns(), world_.clock->wall_ns()));
  restore_counts(*history);
  if (live_ && pacer_->last_split()) RS_RETURN_IF_ERROR(live_->seek_behind(*pacer_->last_split()));
  outbox_.start(base, last_recorded_);
  return Ok();
}

// The count of an epoch is written after its END, so a crash may lose it. A stream is counted as it comes again.
void SourceTask::restore_counts(const TaskHistory& history) {
  const CountedRecord counted = history.counted.value_or(CountedRecord{});
  count_earlier(counted.tuples, counted.bytes);
  for (const auto& [epoch, logged] : recorded_) {
    if (reads_stream() || epoch <= counted.epoch || broken(Variant::kLostCountsStayLost)) continue;
    const std::vector<Split>& splits = logged.record.shares[0].splits;
    if (!tail_) {
      std::ranges::copy(world_.inputs ? joined(splits) : splits, std::back_inserter(uncounted_));
      continue;
    }
    for (const Split& split : splits)
      count_earlier(count_newlines(tail_->read_again(logged.record, split, false).value_or("")),
                    split.end - split.begin);
  }
  count_again();
}

// Returns false while some of the input that lost its count is still being fetched.
bool SourceTask::count_again() {
  for (; !uncounted_.empty(); uncounted_.pop_front()) {
    const Split& split = uncounted_.front();
    if (world_.inputs && !is_at_hand(split)) return false;
    uint64_t tuples = 0;
    const auto count = [&tuples](std::string_view text) {
      tuples += count_newlines(text);
      return Ok();
    };
    // Only people want the number: a file that is gone stops the job where its lines are needed, not here.
    reader_.read(split, count).IgnoreError();
    count_earlier(tuples, split.end - split.begin);
    release(split);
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

// All receivers said what they have: what they lack of the recorded epochs is made again when they ask.
void SourceTask::outbox_base(Epoch base) {
  for (const auto& [epoch, logged] : recorded_) {
    if (epoch <= base) continue;
    outbox_.close(epoch, logged.record.shares[0].final, logged.record.time_ns);
    outbox_.release(epoch);
  }
  bool all_known = !recorded_.empty() && last_recorded_ <= base;
  if (all_known && recorded_.at(last_recorded_).record.shares[0].final) outbox_.ended(last_recorded_);
  if (!is_pacer()) dial_pacer();
  acknowledge_tail(base);
}

void SourceTask::made(size_t out, Chunk chunk) {
  counters_.tuples_out.add(chunk.tuples);
  if (pacer_ && chunk.epoch == pacer_->open()) pacer_->made(chunk.bytes());
  outbox_.put(out, std::move(chunk));
}

void SourceTask::control(const Message& message) {
  if (const auto* drain = std::get_if<Drain>(&message.body)) {
    RS_CHECK(pacer_, "only the pacer takes in");
    if (drain->for_good) pacer_->end_input();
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
  if (pacer_) RS_RETURN_IF_ERROR(live_ ? pace_live(&wake) : pace(&wake));
  if (!queue_.empty() && !outbox_.congested() && outbox_.may_open(queue_.front().epoch) && dealt_at_hand()) {
    RS_RETURN_IF_ERROR(work_split());
    wake.kind = io::Wake::Kind::kAgain;
  }
  RS_RETURN_IF_ERROR(finish_epochs());
  if (drain_ && pacer_ && nothing_open()) report_drained();
  return wake;
}

// All that was dealt is asked for, so the next split comes while this one is worked on.
bool SourceTask::dealt_at_hand() {
  if (!world_.inputs) return true;
  const bool ready = is_at_hand(queue_.front().split);  // asked for before the others
  for (size_t i = 1; i < queue_.size(); ++i) is_at_hand(queue_[i].split);
  return ready;
}

bool SourceTask::recorded_at_hand(Epoch epoch) {
  if (!world_.inputs) return true;
  bool all = true;
  for (const Split& run : joined(recorded_.at(epoch).record.shares[0].splits)) all &= is_at_hand(run);
  return all;
}

bool SourceTask::is_at_hand(const Split& split) { return world_.inputs->ready(split.file, split.begin, split.end); }

void SourceTask::release(const Split& split) {
  if (world_.inputs) world_.inputs->release(split.file, split.begin, split.end);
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
  if (working_.value != 0) pipeline_.end_epoch();
  working_ = epoch;
}

Status SourceTask::work_split() {
  Dealt dealt = queue_.front();
  queue_.pop_front();
  RS_RETURN_IF_ERROR(process(dealt.epoch, dealt.split, {}));
  release(dealt.split);
  if (pacer_) {
    --peers_[0].outstanding;
  } else {
    send(graph_.sources[0], pacer_incarnation_, kPacerLink, pacer_connection_, PacerDone{dealt.split.number});
  }
  return Ok();
}

Status SourceTask::process(Epoch epoch, const Split& split, std::string_view live_lines) {
  RS_CHECK(epoch > ended_, "what has ended does not grow (E1)");
  enter(epoch);
  const uint64_t before = counters_.tuples_in.get();
  RS_RETURN_IF_ERROR(make(&pipeline_, epoch, split, live_lines, &counters_.tuples_in));
  counters_.bytes_in.add(split.end - split.begin);
  counters_.state_bytes.set(pipeline_.held_bytes());
  Draft& draft = drafts_[epoch];
  draft.tuples += counters_.tuples_in.get() - before;
  draft.bytes += split.end - split.begin;
  draft.done.push_back(split);
  return Ok();
}

Status SourceTask::make(SourcePipeline* pipeline, Epoch epoch, const Split& split, std::string_view text,
                        Counter* tuples) {
  pipeline->begin(epoch, Origin{id_, split.number}, input_name(split));
  auto one = [&](std::string_view block) {
    tuples->add(count_newlines(block));
    return pipeline->lines(split.file, text.empty() ? reader_.block_offset() : split.begin, block);
  };
  // A split of a tail has no text only if its file is gone.
  const Status read = !text.empty() ? one(text) : tail_ ? Ok() : reader_.read(split, one);
  RS_RETURN_IF_ERROR(at_split(read, split, text, tuples->get(), pipeline->fault()));
  pipeline->end_split();
  return Ok();
}

const std::string& SourceTask::input_name(const Split& split) {
  if (tail_) return tail_->name(split.file);
  return reads_stream() ? graph_.stream : graph_.files[split.file].path;
}

// An error of a split that was read, told with its place.
Status SourceTask::at_split(const Status& status, const Split& split, std::string_view text, uint64_t lines_read,
                            std::optional<uint64_t> line) {
  if (status.ok()) return status;
  if (!reads_stream()) {
    if (line && tail_) return placed(status, tail_->place(split.file, *line));
    if (line && !world_.inputs) return placed(status, reader_.place(split.file, *line));
    if (line) return placed(status, absl::StrCat(graph_.files[split.file].path, ", byte ", *line));
    return placed(status, absl::StrCat(input_name(split), ", bytes ", split.begin, " to ", split.end));
  }
  if (!line) return placed(status, absl::StrCat("split ", split.number, " of ", graph_.stream));
  const uint64_t from_it_on = count_newlines(text.substr(*line - split.begin));
  RS_CHECK(from_it_on <= lines_read, "the line was read");
  return placed(status, absl::StrCat("line ", lines_read - from_it_on + 1, " of ", graph_.stream));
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
      RS_RETURN_IF_ERROR(check_inputs(done));
      SourceRecord record{.epoch = epoch, .time_ns = close.time_ns, .shares = {{done, close.final}}};
      SectionWriter writer(log_.get());
      writer.source(record);
      recording_ = {epoch, writer.end()};
      recorded_[epoch] = {record, recording_->second};
      settle();
      continue;
    }
    if (!outbox_.may_open(epoch)) return Ok();  // E7: an empty epoch, too, stays within the window
    RS_RETURN_IF_ERROR(pacer_ ? check_inputs(done) : Ok());
    if (working_ <= epoch) {  // else the combiner holds a later epoch, and gave this one away
      enter(epoch);
      pipeline_.end_epoch();
    }
    const SourceRecord& record = recorded_.at(epoch).record;
    RS_CHECK(done.size() == record.shares[0].splits.size(), "END speaks of the recorded splits, all worked off (E1)");
    outbox_.close(epoch, record.shares[0].final, record.time_ns);
    outbox_.release(epoch);
    tuples_ended_ += drafts_[epoch].tuples;
    bytes_ended_ += drafts_[epoch].bytes;
    drafts_.erase(epoch);
    SectionWriter counted(log_.get());
    counted.counted({epoch, tuples_ended_, bytes_ended_});
    const uint64_t position = counted.end();  // Nobody waits for it: it becomes durable with the next commit.
    const auto next = recorded_.find(epoch.next());
    counted_.push_back({position, next == recorded_.end() ? position : next->second.position});
    ended_ = epoch;
    outbox_.pump();
  }
}

Status SourceTask::check_inputs(const std::vector<Split>& splits) {
  if (reads_stream() || tail_) return Ok();
  std::set<uint32_t> files;
  for (const Split& split : splits) files.insert(split.file);
  for (uint32_t file : files) RS_RETURN_IF_ERROR(reader_.unchanged(file));
  return Ok();
}

// By a pipeline of their own, beside what the open epoch has in its combiner.
Status SourceTask::make_again(Epoch epoch) {
  auto logged = recorded_.find(epoch);
  RS_CHECK(logged != recorded_.end(), "what is not acknowledged by all is still recorded");
  SourcePipeline again(graph_, spec(), this);
  Counter tuples;
  const std::vector<Split>& splits = logged->second.record.shares[0].splits;
  for (const Split& split : splits) {
    RS_CHECK(!reads_stream() || resent_.contains(split.number), "the receivers of a stream die with its source");
    RS_ASSIGN_OR_RETURN(followed, tail_ ? tail_->read_again(logged->second.record, split, true) : std::string());
    const std::string_view text = reads_stream() ? resent_.at(split.number) : followed;
    RS_RETURN_IF_ERROR(make(&again, epoch, split, text, &tuples));
  }
  for (const Split& run : joined(splits)) release(run);
  again.end_epoch();
  RS_RETURN_IF_ERROR(check_inputs(splits));
  outbox_.restored(epoch);
  return Ok();
}

void SourceTask::outbox_acknowledged(Epoch) { trim(); }

void SourceTask::acknowledge_tail(Epoch epoch) {
  const auto logged = recorded_.find(epoch);
  if (!tail_ || logged == recorded_.end()) return;
  for (const Split& split : logged->second.record.shares[0].splits) tail_->acknowledged(split);
}

// The positions of a tail stand in the last durable record that has all logs, and in those behind it.
Epoch SourceTask::oldest_needed() const {
  for (auto logged = recorded_.rbegin(); logged != recorded_.rend(); ++logged) {
    const std::optional<TailRecord>& tail = logged->second.record.tail;
    if (logged->first <= last_recorded_ && (!tail || tail->whole)) return logged->first;
  }
  return last_recorded_;
}

// E9. The last durable record stays: it says where the input goes on, and one that is on its way may be lost though the
// trim is not. Also kept are the last durable count and the records of the epochs that it does not cover.
void SourceTask::trim() {
  Epoch gone = outbox_.acknowledged();
  for (size_t s = 1; s < peers_.size(); ++s) gone = std::min(gone, peers_[s].recorded);
  acknowledge_tail(gone);
  const Epoch needed = oldest_needed();
  while (!recorded_.empty() && recorded_.begin()->first <= gone && recorded_.begin()->first < needed) {
    const std::vector<Split>& splits = recorded_.begin()->second.record.shares[0].splits;
    for (const Split& split : splits) resent_.erase(split.number);
    if (world_.inputs)  // its input may have been fetched to make the epoch again
      for (const Split& run : joined(splits)) release(run);
    recorded_.erase(recorded_.begin());
  }
  if (pacer_ && gone.value > 0) pacer_->forget(std::min(gone, Epoch(last_recorded_.value - 1)));
  while (counted_.size() > 1 && counted_[1].position <= log_->durable_end()) counted_.pop_front();
  if (!recorded_.empty()) log_->trim(std::min(recorded_.begin()->second.position, counted_.front().needs_from));
}
}  // namespace rs
