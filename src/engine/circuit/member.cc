#include "engine/circuit/member.h"

#include <algorithm>

#include "base/check.h"
#include "engine/log/circuit_log.h"
#include "engine/spill/scratch.h"
#include "engine/task/fold_work.h"
#include "engine/time/input_status.h"

namespace rs {
CircuitMember::CircuitMember(CircuitPlace place, Scratch* scratch, TaskCounters* counters)
    : place_(std::move(place)),
      id_(place_.id),
      spec_(place_.graph.tasks[id_.value]),
      scratch_(scratch),
      counters_(*counters),
      spool_(scratch),
      router_(spec_, this, place_.graph.max_line_bytes),
      chain_(spec_, &router_),
      work_(make_fold_work(spec_, &chain_, scratch, nullptr, place_.graph.job_id, &place_)) {
  RS_CHECK(work_->state() != nullptr, "the operators of a circuit have states");
  if (place_.graph.quarantines_only_late_rows) router_.keep_only_late_rows();
  router_.set_partition(
      ChunkPartition{results_partition(spec_.circuit.value())});  // It is for a sink in a stream (T7).
  for (size_t i = 0; i < spec_.outputs.size(); ++i)
    output_of_.insert(output_of_.end(), spec_.outputs[i].channels.size(), i);
}

void CircuitMember::add_receiver(Receiver receiver) { receivers_.push_back(std::move(receiver)); }

Deadline CircuitMember::deadline() {
  if (!deadline_) deadline_ = work_->deadline({});
  return *deadline_;
}

void CircuitMember::receive(size_t in, Chunk chunk) {
  RS_CHECK(!is_in_epoch_, "a member runs after all that send to it");
  counters_.tuples_in.add(chunk.tuples);
  counters_.bytes_in.add(chunk.bytes());
  input_.emplace_back(in, spool_.keep(std::move(chunk)));
}

void CircuitMember::set_lacking_channels(std::vector<size_t> channels) {
  has_other_lack_ |= channels != lacking_channels_;
  lacking_channels_ = std::move(channels);
}

void CircuitMember::made(size_t out, Chunk chunk) {
  counters_.tuples_out.add(chunk.tuples);
  counters_.outputs[output_of_.at(out)].tuples.add(chunk.tuples);
  counters_.outputs[output_of_[out]].bytes.add(chunk.bytes());
  receivers_.at(out)(std::move(chunk));
}

void CircuitMember::begin_epoch(Epoch epoch, const SetClocks& clocks) {
  uint64_t bytes = 0;
  for (const auto& [in, chunk] : input_) bytes += chunk.bytes();
  if (bytes > spool_.limit_bytes())
    std::ranges::stable_sort(input_, {}, [](const auto& entry) { return entry.second.origin.split; });
  is_in_epoch_ = has_changed_ = true;
  has_other_lack_ = false;
  flushes_ = 0;
  deadline_.reset();
  router_.begin(epoch, Origin{id_});
  router_.set_clocks(clocks);
}

// Gives the operator as much of the input as fits in memory.
Status CircuitMember::feed(uint64_t* step_bytes) {
  uint64_t bytes = 0;
  for (; !input_.empty(); input_.pop_front()) {
    auto& [in, chunk] = input_.front();
    if (bytes > 0 && bytes + chunk.bytes() > spool_.limit_bytes()) break;
    bytes += chunk.bytes();
    RS_ASSIGN_OR_RETURN(whole, loaded(std::move(chunk)));
    work_->chunk(in, std::move(whole));
  }
  work_->seal();
  *step_bytes += bytes;
  return spool_.status();
}

StatusOr<bool> CircuitMember::step(const ClosedEpoch& closed, const SetClocks& clocks, std::vector<Chunk>* changes,
                                   uint64_t* step_bytes) {
  if (!is_in_epoch_) begin_epoch(closed.epoch, clocks);
  if (!std::exchange(has_part_, true)) RS_RETURN_IF_ERROR(feed(step_bytes));
  const ClosedEpoch part{.epoch = closed.epoch,
                         .final = closed.final && input_.empty(),
                         .time_ns = closed.time_ns,
                         .progress = closed.progress,
                         .partial = !input_.empty(),
                         .is_filling = closed.is_filling,
                         .lacking_channels = lacking_channels_};
  io::Wake wake;
  RS_ASSIGN_OR_RETURN(has_run, work_->run(part, &wake));
  RS_CHECK(has_run || wake.kind == io::Wake::Kind::kAgain, "an operator of a circuit waits for nothing");
  const bool is_full = are_combiners_full(router_, spool_);
  if (is_full || (has_run && !part.partial)) flush_router(closed.epoch, id_, is_full, &flushes_, &router_);
  if (!has_run) {
    *step_bytes += kChunkBytes;
    return false;
  }
  for (const Chunk& change : work_->changes()) {
    changes->push_back({.kind = PayloadKind::kEntries,
                        .payload = std::make_shared<const std::string>(encode_member_payload({id_, *change.payload}))});
    *step_bytes += change.bytes();
  }
  has_part_ = false;
  if (part.partial || work_->wants_another_part()) return false;
  work_->seal();  // This frees its changes, which would otherwise stay until it has input again.
  is_in_epoch_ = false;
  return true;
}

Status CircuitMember::note_durable(JobEvents* events) {
  if (!std::exchange(has_changed_, false)) return Ok();
  count_state(*work_->state(), &counters_);
  if (scratch_ != nullptr) counters_.spilled_bytes.set(scratch_->written_bytes());
  report_row_error(*work_, id_, &row_error_, &counters_, events);
  return work_->note_durable();
}
}  // namespace rs
