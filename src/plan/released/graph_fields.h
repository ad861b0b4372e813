// The positional layout in which releases up to 0.3.0 store the graph of a submitted job
// (docs/internals/formats/job.md).
#pragma once
#include "base/fields.h"
#include "engine/graph.h"
#include "operators/stored_form.h"

namespace rs {

template <class Fields>
void fields_of(OutputSpec& output, Fields& f) {
  f(choice(output.routing, Routing::kSpread), output.channels, StatefulSlot{output.combine}, output.refused);
}
template <class Fields>
void fields_of(ProgramSpec& program, Fields& f) {
  f(program.argv, program.env, program.ok_exits, program.stage, program.meant, program.spills);
}
template <class Fields>
void fields_of(SinkSpecPhysical& sink, Fields& f) {
  f(choice(sink.mode, SinkMode::kToken), sink.path, sink.overwrite, sink.refused);
}
template <class Fields>
void fields_of(TaskSpec& task, Fields& f) {
  f(task.name, task.stages, choice(task.kind, TaskKind::kSink), task.chain, StatefulSlot{task.fold}, task.emit_changes,
    task.program, task.sink, task.in, task.outputs);
}
template <class Fields>
void fields_of(ChannelSpec& channel, Fields& f) {
  f(channel.from, channel.to);
}
template <class Fields>
void fields_of(SourcePolicy& policy, Fields& f) {
  bool unused = false;  // The format has a byte for the kind of input, which was zero in every submitted job.
  f(unused, policy.rate, policy.epoch_bytes, policy.epoch_made_bytes, policy.first_epoch_bytes, policy.epoch_ns,
    policy.live_epoch_bytes, policy.live_min_ns, policy.live_max_ns, policy.split_bytes, policy.combine_splits);
}
template <class Fields>
void fields_of(io::FileStat& stat, Fields& f) {
  f(choice(stat.type, io::FileStat::Type::kOther), stat.device, stat.inode, stat.size, stat.mtime_ns);
}
template <class Fields>
void fields_of(InputFile& file, Fields& f) {
  f(file.path, file.at_start, file.head_bytes, file.head_crc);
}
template <class Fields>
void fields_of(Graph& graph, Fields& f) {
  f(graph.job_id, graph.tasks, graph.channels, graph.sources, graph.files, graph.stream, graph.policy,
    graph.credit_bytes, graph.max_line_bytes, graph.read_line_bytes, graph.window_epochs);
}

}  // namespace rs
