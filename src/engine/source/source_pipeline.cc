#include "engine/source/source_pipeline.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/variants.h"
#include "engine/errors/place.h"
#include "engine/source/source.h"
#include "format/text/field.h"
#include "format/typed_rows.h"

namespace rs {
namespace {
struct Nowhere : ChunkSink {
  void made(size_t, Chunk) override {}
} nowhere;

// True if the lines that enter the fork reach this output.
bool passes_fork(const TaskSpec& task, const OutputSpec& output, uint32_t fork) {
  uint32_t own = output.fork;
  while (own != fork && own != 0) own = task.forks[own - 1].from;
  return own == fork;
}

// The other outputs and their forks go to an input that does not exist, so all channels keep their numbers.
TaskSpec task_of_backfill(TaskSpec task, size_t input, uint32_t backfill) {
  for (OutputSpec& output : task.outputs)
    if (!output.refused && output.input == input && output.backfill != backfill) output.input = UINT32_MAX;
  for (uint32_t fork = 1; fork <= task.forks.size(); ++fork) {
    const auto is_fed = [&](const OutputSpec& output) {
      return output.input == input && passes_fork(task, output, fork);
    };
    if (std::ranges::none_of(task.outputs, is_fed)) task.forks[fork - 1].input = UINT32_MAX;
  }
  return task;
}

// Replaces the empty line that an error shows for a typed row.
Status with_tuple(const Status& error, std::string_view json) {
  ErrorReport report = report_of(error);
  for (auto& [name, text] : report.details)
    if (name == "tuple" && text == shown_line("")) text = shown_line(json);
  return make_error(report.row->id, report.message, report.details);
}
}  // namespace

SourcePipeline::Path::Path(const Graph& graph, const TaskSpec& task, size_t input, ChunkSink* sink)
    : router(task, sink, graph.max_line_bytes, input), chain(task, &router, input) {
  if (graph.quarantines_only_late_rows && !graph.source_of(input).quarantines) router.keep_only_late_rows();
}

SourcePipeline::SourcePipeline(const Graph& graph, const TaskSpec& task, ChunkSink* sink)
    : graph_(graph), task_(task), sink_(sink), sink_rejects_rows_(std::ranges::any_of(graph.tasks, rejects_rows)) {
  RS_CHECK(task.joined_chains.size() == graph.joined.size(), "a source has a chain for each input");
  inputs_.resize(2 * graph.inputs());
  for (size_t input = 0; input < graph.inputs(); ++input) make_input(input, 0, &inputs_[input]);
  own_ = inputs_.data();
}

void SourcePipeline::make_input(size_t input, uint32_t backfill, Input* own) {
  own->path.reset();
  own->tracer.reset();  // They refer to the task.
  *own = {.backfill = backfill};
  if (backfill != 0 && !broken(Variant::kBackfillFeedsAll))
    own->task = std::make_unique<const TaskSpec>(task_of_backfill(task_, input, backfill));
  own->path = make_path(*own, input, sink_);
}

void SourcePipeline::reset(size_t input) {
  make_input(input, 0, &inputs_.at(input));
  if (Input& history = inputs_.at(graph_.inputs() + input); history.path) make_input(input, history.backfill, &history);
}

// True if a line of a backfill fails in a fork that has already seen it, on behalf of another output.
bool SourcePipeline::has_refused_before(uint32_t fork) const {
  const uint32_t backfill = own_->backfill;
  return backfill != 0 && std::ranges::any_of(task_.outputs, [&](const OutputSpec& output) {
           return !output.refused && output.input == input_ && output.backfill != backfill &&
                  passes_fork(task_, output, fork);
         });
}

std::unique_ptr<SourcePipeline::Path> SourcePipeline::make_path(const Input& own, size_t input, ChunkSink* sink) {
  auto path = std::make_unique<Path>(graph_, own.task ? *own.task : task_, input, sink);
  path->router.set_refuse(std::bind_front(&SourcePipeline::refuse, this));
  path->router.set_failed(std::bind_front(&SourcePipeline::keep_failed_line, this));
  return path;
}

void SourcePipeline::begin(Epoch epoch, Origin origin, std::string_view name, size_t input, SetClocks clocks,
                           uint32_t backfill) {
  RS_CHECK(input < graph_.inputs(), "a split belongs to an input of the job");
  input_ = input;
  own_ = &inputs_[backfill == 0 ? input : graph_.inputs() + input];
  if (own_->backfill != backfill) {
    RS_CHECK(own_->splits == 0, "a backfill begins when the splits of the previous one are acknowledged");
    make_input(input, backfill, own_);
  }
  fault_.reset();
  name_ = name;
  place_of_ = nullptr;
  first_line_.clear();
  router().set_clocks(std::move(clocks));
  router().begin(epoch, origin);
}

Chain* SourcePipeline::chain(size_t number) {
  if (number < graph_.inputs()) return &inputs_[number].path->chain;
  for (const Input& input : std::span(inputs_).first(graph_.inputs()))
    if (Chain* const chain = input.path->router.fork_chain(number)) return chain;
  return nullptr;
}

void SourcePipeline::end_split() {
  router().set_clocks({});
  router().flush_lines();
  if (++own_->splits % graph_.policy.combine_splits == 0 || !router().combines() || carries_partitions())
    router().flush_combined();
}

void SourcePipeline::end_epoch() {
  for (Input& input : inputs_) {
    if (input.path) input.path->router.flush_combined();
    input.splits = 0;
  }
}

void SourcePipeline::discard() {
  for (Input& input : inputs_) {
    if (input.path) input.path->router.discard();
    input.splits = 0;
  }
}

uint64_t SourcePipeline::held_bytes() const {
  uint64_t bytes = 0;
  for (const Input& input : inputs_) bytes += input.path ? input.path->router.held_bytes() : 0;
  return bytes;
}

// How many bytes from `offset` on are no data: a byte-order mark, or title and header of a table.
uint64_t SourcePipeline::preamble_bytes(uint32_t file, uint64_t offset, std::string_view text) const {
  const std::vector<OperatorSpecPtr>& chain = chain_of(task_, input_);
  const uint64_t preamble = chain.empty() ? 0 : chain[0]->preamble_bytes(file);
  if (offset < preamble) return preamble - offset;
  if (offset > 0 || !text.starts_with(kByteOrderMark) || !graph_.rules().cleans_text) return 0;
  const bool from_program = input_ == 0 && graph_.stream != Graph().stream;
  return from_program ? 0 : kByteOrderMark.size();
}

Status SourcePipeline::lines(uint32_t file, uint64_t offset, std::string_view text, const TypedRows* typed) {
  RS_CHECK(!fault_, "the line that ended the job was the last one");
  RS_CHECK(!text.empty() && text.back() == '\n', "a block is whole lines");
  if (graph_.inputs() > 1) file = file_in_input(file);
  const uint64_t skipped = preamble_bytes(file, offset, text);
  if (skipped >= text.size()) return Ok();
  const bool starts_file = offset == 0;
  text.remove_prefix(skipped);
  offset += skipped;
  file_ = file;
  offset_ = offset;
  text_ = text;
  typed_ = typed;
  refused_changed_ = false;
  if (router().has_quarantine() || graph_.sink_keeps_logs || sink_rejects_rows_)
    router().set_place(block_place(), text);
  const Run all{0, static_cast<uint32_t>(text.size())};
  Batch batch{text, {&all, 1}};
  const size_t most = graph_.max_line_bytes;
  Status status;
  if (text.size() > most) {
    short_lines_.keep(batch, [&](std::string_view line) {
      if (line.size() > most && status.ok()) status = refuse(line, line_too_long(place(offset_of(line)), most));
      return line.size() <= most;
    });
    RS_RETURN_IF_ERROR(status);
    batch = short_lines_.of(batch);
  }
  batch.file = file;
  batch.file_name = name_;
  batch.typed = typed;
  batch.starts_file = starts_file;
  std::vector<std::optional<PartitionClock>> clocks;
  for (const PartitionClock* clock : router().clocks()) clocks.push_back(clock ? std::optional(*clock) : std::nullopt);
  status = own_->path->chain.process(batch);
  const bool of_many = error_id(status) == ErrorId::kNumberOverflow;  // lines, of earlier blocks too
  if (refused_changed_ || (!status.ok() && !fault_ && !of_many)) status = trace(batch, status, std::move(clocks));
  return typed != nullptr && fault_ ? with_tuple(status, typed->json(*fault_ - offset)) : status;
}

Status SourcePipeline::refuse_record(uint64_t offset, std::string_view line, const Status& why) {
  RS_CHECK(line.find('\n') == line.size() - 1, "one line describes the record");
  offset_ = offset;
  text_ = line;
  typed_ = nullptr;
  return refuse(line.substr(0, line.size() - 1), why);
}

// Finds where refused lines stand, by passing each line through the chain alone. Operators treat a line alone as they
// do among others (E3). `clocks` are copies from before the block, so the same rows are late, and none is counted
// twice.
Status SourcePipeline::trace(const Batch& batch, const Status& untraced,
                             std::vector<std::optional<PartitionClock>> clocks) {
  std::unique_ptr<Path>& tracer = own_->tracer;
  if (!tracer) tracer = make_path(*own_, input_, &nowhere);
  SetClocks copies;
  for (std::optional<PartitionClock>& clock : clocks) copies.push_back(clock ? &*clock : nullptr);
  tracer->router.set_clocks(std::move(copies));
  tracer->router.begin(Epoch(1), Origin());
  Status status;
  for (const Run& run : batch.runs) {
    for_each_line(text_of(batch, run), [&](std::string_view line) {
      if (!status.ok()) return;
      traced_ = offset_of(line);
      const auto begin = static_cast<uint32_t>(line.data() - text_.data());
      const Run one{begin, begin + static_cast<uint32_t>(line.size()) + 1};
      Batch alone = batch;
      alone.runs = {&one, 1};
      status = tracer->chain.process(alone);
      if (status.ok()) return;
      if (!untraced.ok()) return void(fault_ = traced_);
      tracer->router.discard();  // a sum of this block alone: the real one had come through
      status = Ok();
    });
  }
  traced_.reset();
  tracer->router.set_clocks({});
  tracer->router.discard();
  return status.ok() ? untraced : status;
}

Status SourcePipeline::refuse(std::string_view line, const Status& why, uint32_t fork) {
  if (has_refused_before(fork)) return Ok();
  const bool unchanged = lies_in(line, text_);
  if (!router().keeps(why)) {
    if (unchanged) fault_ = offset_of(line);
    return why;
  }

  if (unchanged == traced_.has_value()) {  // a changed one is told by trace(), another one was before it
    refused_changed_ |= !unchanged;
    return Ok();
  }
  const uint64_t at = unchanged ? offset_of(line) : *traced_;
  const bool is_typed = unchanged && typed_ != nullptr;
  RS_ASSIGN_OR_RETURN(whole, is_typed ? typed_->whole_row(at - offset_) : std::string());
  router().keep(is_typed ? whole : line, why, at, place(at), fork);
  return Ok();
}

// The refused text may be a part of a line, or something that a stage has made of one.
void SourcePipeline::keep_failed_line(std::string_view line, uint32_t fork) {
  if (!traced_ && !lies_in(line, text_)) {
    refused_changed_ = true;
    return;
  }
  const size_t within = (traced_ ? *traced_ : offset_of(line)) - offset_;
  const size_t begin = text_.substr(0, within).rfind('\n') + 1, end = text_.find('\n', begin) + 1;
  router().keep_failed_line(fork, offset_ + begin,
                            {.slot = static_cast<uint32_t>(input_),
                             .file = file_,
                             .file_name = name_,
                             .text = typed_ != nullptr ? "" : std::string(text_.substr(begin, end - begin))});
}

uint64_t SourcePipeline::offset_of(std::string_view line) const {
  RS_CHECK(lies_in(line, text_), "a line of the input stands in its block");
  return offset_ + static_cast<uint64_t>(line.data() - text_.data());
}

// Naming a line may take a pass over its split, so all blocks of a split refer to its first line.
InputPlace SourcePipeline::block_place() {
  if (!place_of_ || graph_.sink_keeps_logs) return {std::string(name_), offset_, true};
  if (first_line_.empty()) first_line_ = place_of_(offset_);
  return {first_line_, InputPlace::kInName};
}

std::string SourcePipeline::place(uint64_t at) const {
  return place_of_ ? place_of_(at) : place_text({std::string(name_), at, true});
}
}  // namespace rs
