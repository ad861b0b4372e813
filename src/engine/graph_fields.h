// A job's graph as bytes (base/fields.h): part of what is kept of a submitted job (docs/formats/job.md). A chain with
// operators that no user has can't be written.
#pragma once
#include "base/check.h"
#include "base/fields.h"
#include "engine/graph.h"

namespace rs {
template <class Fields>
void fields_of(JsonStep& step, Fields& f) {
  f(step.name, step.index);
}
template <class Fields>
void fields_of(CsvDialect& dialect, Fields& f) {
  f(dialect.separator, dialect.quote);
}
template <class Fields>
void fields_of(TableColumn& column, Fields& f) {
  f(column.number, column.path);
}
template <class Fields>
void fields_of(FieldSpec& field, Fields& f) {
  f(choice(field.kind, FieldSpec::Kind::kColumns), field.column, field.path);
  if (field.kind >= FieldSpec::Kind::kCell) f(field.dialect, choice(field.mark, DecimalMark::kPlain), field.columns);
}
template <class Fields>
void fields_of(Pattern& pattern, Fields& f) {
  f(pattern.expression, pattern.is_literal, pattern.ignore_case, pattern.literal, pattern.nullable, pattern.anchored,
    pattern.looks_around, pattern.repeats_border, pattern.backslash_in_set);
}

template <class Fields>
void fields_of(Identity&, Fields&) {}
template <class Fields>
void fields_of(Words&, Fields&) {}
template <class Fields>
void fields_of(By& by, Fields& f) {
  f(by.key);
}
template <class Fields>
void fields_of(Grep& grep, Fields& f) {
  f(grep.patterns, grep.invert, grep.word, grep.line);
}
template <class Fields>
void fields_of(Replace& replace, Fields& f) {
  f(replace.from, replace.to);
}
template <class Fields>
void fields_of(ReplacePattern& replace, Fields& f) {
  f(replace.pattern, replace.parts);
}
template <class Fields>
void fields_of(Cut& cut, Fields& f) {
  f(cut.ranges, cut.fields, cut.delimiter, cut.only_delimited);
}
template <class Fields>
void fields_of(Transform& transform, Fields& f) {
  f(transform.columns);
}
template <class Fields>
void fields_of(Where& where, Fields& f) {
  f(where.field, choice(where.comparison, Where::Comparison::kMatches), where.value, where.numeric);
}
template <class Fields>
void fields_of(Select& select, Fields& f) {
  f(select.columns, select.dialect);
}
template <class Fields>
void fields_of(ReadRows& rows, Fields& f) {
  f(rows.names, rows.dialect, choice(rows.encoding, Encoding::kWindows1252), rows.ragged, rows.offsets, rows.has_header,
    rows.only_checks);
}
template <class Fields>
void fields_of(WriteRows& rows, Fields& f) {
  f(rows.dialect, rows.separator, rows.guards_formulas);
}
template <class Fields>
void fields_of(AggregateSpec& spec, Fields& f) {
  f(choice(spec.fold, AggregateSpec::Fold::kTop), spec.key, spec.field, spec.limit);
}
template <class Fields>
void fields_of(OperatorSpec& step, Fields& f) {
  RS_CHECK(!step.custom, "only verbs leave their process");
  f(step.verb);
}

template <class Fields>
void fields_of(OutputSpec& output, Fields& f) {
  f(choice(output.routing, Routing::kSpread), output.channels, output.combine, output.refused);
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
  f(task.name, task.stages, choice(task.kind, TaskKind::kSink), task.chain, task.fold, task.emit_changes, task.program,
    task.sink, task.in, task.outputs);
}
template <class Fields>
void fields_of(ChannelSpec& channel, Fields& f) {
  f(channel.from, channel.to);
}
template <class Fields>
void fields_of(SourcePolicy& policy, Fields& f) {
  f(choice(policy.input, SourcePolicy::Input::kStream), policy.rate, policy.epoch_bytes, policy.epoch_made_bytes,
    policy.first_epoch_bytes, policy.epoch_ns, policy.live_epoch_bytes, policy.live_min_ns, policy.live_max_ns,
    policy.split_bytes, policy.combine_splits);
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

// Do all ids of a graph that was read name something, and do tasks and channels agree on who speaks to whom? Whatever
// runs a graph relies on it.
bool is_sound(const Graph& graph);
}  // namespace rs
