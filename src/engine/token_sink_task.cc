#include "engine/token_sink_task.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"

namespace rs {
namespace {
constexpr size_t kAppendsAtOnce = 8;
}  // namespace

TokenSinkTask::TokenSinkTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                             std::function<void()> woken)
    : Task(graph, id, self, world, std::move(woken)) {
  RS_CHECK(world.sinks != nullptr && spec().sink->mode == SinkMode::kToken, "an output that keeps tokens");
  reached_.resize(spec().in.size());
  for (const ChannelId in : spec().in)
    in_order_ &= graph.tasks[graph.channels[in.value].from.value].kind != TaskKind::kTransparent;
}

// Log and output are each read after they were fenced, so one of them covers all that a predecessor acknowledged.
Status TokenSinkTask::recover(LogContents&& contents) {
  if (!sink_) {  // Only the first call brings the log's contents.
    StatusOr<TaskHistory> history = read_history(std::move(contents));
    if (!history.ok()) return history.status();
    recovered_.inbox.last = world_.former.last;
    if (history->synced) recovered_ = {history->synced->tuples, std::move(history->synced->inbox)};
    sink_ = world_.sinks->open(id_, self_, spec().sink->path, &last_token_, woken_);
  }
  sink_->step();
  RS_RETURN_IF_ERROR(sink_->status());
  RS_ASSIGN_OR_RETURN(token, last_token_.empty() ? TokenRecord() : decode_token(last_token_));
  if (token.tuples < recovered_.tuples && sink_->keeps_tokens() && world_.sinks->may_rewind(id_))
    return make_error(ErrorId::kDataLoss,
                      absl::StrCat("DATA_LOSS: the output has lost ", recovered_.tuples - token.tuples,
                                   " results that it had committed, or its record of them"),
                      {{"where", spec().sink->connector + ":" + spec().sink->path},
                       {"next", "restore the output to its latest state, or start over with --fresh"}});
  if (token.inbox.last > recovered_.inbox.last) recovered_ = std::move(token);
  counters_.tuples_out.add(recovered_.tuples);
  counters_.written_before.add(recovered_.tuples);
  outbox_.start(Epoch(0), Epoch(0));
  const Epoch committed = recovered_.inbox.last;
  counters_.settled.set(committed.value);
  const bool has_record = !recovered_.inbox.finals.empty();
  start_sink(std::move(recovered_.inbox), committed, has_record);
  return Ok();
}

void TokenSinkTask::inbox_chunk(size_t in, Chunk chunk) {
  count_in(chunk);
  const uint64_t bytes = chunk.bytes();
  reached_[in] = chunk.origin.split;
  overlay_.push_back(spool_.keep(without_keys(std::move(chunk))));
  inbox_.handled(in, bytes);
}

void TokenSinkTask::inbox_discard() {
  counters_.discards.add(1);
  if (broken(Variant::kFoldHalfEpoch)) return;
  overlay_.clear();
  std::fill(reached_.begin(), reached_.end(), std::nullopt);
  if (sink_) sink_->drop();
  written_tuples_ = 0;
}

StatusOr<io::Wake> TokenSinkTask::work() {
  int64_t timer_ns = sink_->step();
  const uint64_t appends_before = appends_;
  RS_RETURN_IF_ERROR(sink_->status());
  acknowledge_committed();
  RS_RETURN_IF_ERROR(write_ahead());
  while (inbox_.complete() && overlay_.empty() && pending_.size() < kAppendsAtOnce) {
    close_epoch();
    RS_RETURN_IF_ERROR(write_ahead());
  }
  if (appends_ != appends_before) {
    timer_ns = sink_->step();
    RS_RETURN_IF_ERROR(sink_->status());
  }
  log_empty_epochs();
  const bool durable_at_once = logging_ && logging_->position <= log_->durable_end();  // A log that keeps nothing.
  if (durable_at_once) return io::Wake{io::Wake::Kind::kAgain};
  return timer_ns == kNever ? io::Wake{} : io::Wake{io::Wake::Kind::kAt, timer_ns};
}

void TokenSinkTask::commit(Epoch epoch) {
  inbox_.durable(epoch);
  counters_.settled.set(std::max(counters_.settled.get(), epoch.value));
}

// A durable record replaces all earlier records, and so does a committed append.
void TokenSinkTask::acknowledge_committed() {
  const uint64_t durable = log_->durable_end();
  if (logging_ && logging_->position <= durable) {
    commit(logging_->epoch);
    log_->trim(logging_->position);
    logging_.reset();
  }
  const uint64_t committed = sink_->committed();
  while (!pending_.empty() && pending_.front().appends <= committed) {
    if (sink_->keeps_tokens()) {
      commit(pending_.front().epoch);
      log_->trim(durable + 1);
    }
    pending_.pop_front();
  }
}

// A record states that all epochs up to its own are committed, so it waits for the appends before it. One record covers
// all the empty epochs that closed meanwhile.
void TokenSinkTask::log_empty_epochs() {
  if (!unlogged_ || logging_ || (!pending_.empty() && !broken(Variant::kEmptyLoggedEarly))) return;
  unlogged_ = false;
  SectionWriter writer(log_.get());
  writer.synced({.tuples = counters_.tuples_out.get(), .inbox = inbox_.state()});
  logging_ = Logging{inbox_.state().last, broken(Variant::kEmptyNotLogged) ? log_->durable_end() : writer.end()};
}

// The output has the order of the input: what no channel can bring anything before any more is written.
Status TokenSinkTask::write_ahead() {
  if (overlay_.empty() || (!in_order_ && !inbox_.complete()) || sink_->is_congested()) return Ok();
  RS_CHECK(reached_.size() == inbox_.size(), "a place for each channel");
  uint64_t upto = UINT64_MAX;
  for (size_t in = 0; in < inbox_.size(); ++in)
    if (!inbox_.ended(in)) upto = std::min(upto, reached_[in] ? *reached_[in] : 0);
  sort_by_split(&overlay_);
  auto next = overlay_.begin();
  for (; next != overlay_.end() && next->origin.split <= upto && !sink_->is_congested(); ++next)
    RS_RETURN_IF_ERROR(write(*next));
  overlay_.erase(overlay_.begin(), next);
  return Ok();
}

Status TokenSinkTask::write(const Chunk& chunk) {
  written_tuples_ += chunk.tuples;
  if (graph_.sink_keeps_logs) sink_->set_log(chunk.place ? std::string_view(chunk.place->input) : std::string_view());
  if (chunk.stored) return sink_->write_stored(chunk.stored);
  if (chunk.bytes() > 0) sink_->write({chunk.payload});
  return Ok();
}

void TokenSinkTask::close_epoch() {
  RS_CHECK(overlay_.empty(), "the epoch has been written");
  std::fill(reached_.begin(), reached_.end(), std::nullopt);
  const bool is_empty = written_tuples_ == 0;
  unlogged_ = is_empty || !sink_->keeps_tokens();  // Otherwise this append also commits the empty epochs before it.
  counters_.tuples_out.add(std::exchange(written_tuples_, 0));
  const ClosedEpoch closed = inbox_.close();
  commit_timer_.begin(closed.epoch, closed.time_ns);
  if (is_empty) return;
  if (closed.progress.left != kNoWatermark && !closed.final) sink_->set_watermark(closed.progress.left);
  std::string token = encode_token({counters_.tuples_out.get(), inbox_.state()});
  if (broken(Variant::kAppendWithoutToken)) token.clear();
  sink_->append(std::move(token), {});
  pending_.push_back({inbox_.state().last, ++appends_});
}
}  // namespace rs
