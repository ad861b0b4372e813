#include "engine/source_pipeline.h"

#include "base/check.h"
#include "base/error.h"
#include "engine/place.h"
#include "engine/source.h"
#include "format/text/field.h"

namespace rs {
namespace {
struct Nowhere : ChunkSink {
  void made(size_t, Chunk) override {}
} nowhere;
}  // namespace

SourcePipeline::Tracer::Tracer(const Graph& graph, const TaskSpec& task)
    : router(task, &nowhere, graph.max_line_bytes), chain(task, &router) {}

SourcePipeline::SourcePipeline(const Graph& graph, const TaskSpec& task, ChunkSink* sink)
    : graph_(graph), task_(task), router_(task, sink, graph.max_line_bytes), chain_(task, &router_) {
  router_.set_refuse([this](std::string_view line, const Status& why) { return refuse(line, why); });
}

void SourcePipeline::begin(Epoch epoch, Origin origin, std::string_view input) {
  input_ = input;
  router_.begin(epoch, origin);
}

void SourcePipeline::end_split() {
  router_.flush_lines();
  if (++splits_ % graph_.policy.combine_splits == 0) router_.flush_combined();
}

void SourcePipeline::end_epoch() {
  router_.flush_combined();
  splits_ = 0;
}

void SourcePipeline::discard() {
  router_.discard();
  splits_ = 0;
}

// How many bytes from `offset` on are no data: a byte-order mark, or title and header of a table.
uint64_t SourcePipeline::preamble_bytes(uint32_t file, uint64_t offset, std::string_view text) const {
  const uint64_t preamble = task_.chain.empty() ? 0 : task_.chain[0]->preamble_bytes(file);
  if (offset < preamble) return preamble - offset;
  if (offset > 0 || !text.starts_with(kByteOrderMark) || graph_.former_text_rules) return 0;
  const bool from_program = graph_.stream != Graph().stream;
  return from_program ? 0 : kByteOrderMark.size();
}

Status SourcePipeline::lines(uint32_t file, uint64_t offset, std::string_view text) {
  RS_CHECK(!fault_, "the line that ended the job was the last one");
  RS_CHECK(!text.empty() && text.back() == '\n', "a block is whole lines");
  const uint64_t skipped = preamble_bytes(file, offset, text);
  if (skipped >= text.size()) return Ok();
  const bool starts_file = offset == 0;
  text.remove_prefix(skipped);
  offset += skipped;
  offset_ = offset;
  text_ = text;
  refused_changed_ = false;
  if (router_.has_quarantine() || graph_.sink_keeps_logs)
    router_.set_place(InputPlace{std::string(input_), offset, true}, text);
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
  batch.starts_file = starts_file;
  status = chain_.process(batch);
  const bool of_many = error_id(status) == ErrorId::kNumberOverflow;  // lines, of earlier blocks too
  return refused_changed_ || (!status.ok() && !fault_ && !of_many) ? trace(batch, status) : status;
}

// Operators are pure, line by line (E3): a line by itself is refused as it was among others.
Status SourcePipeline::trace(const Batch& batch, const Status& untraced) {
  if (!tracer_) {
    tracer_ = std::make_unique<Tracer>(graph_, task_);
    tracer_->router.set_refuse([this](std::string_view line, const Status& why) { return refuse(line, why); });
  }
  tracer_->router.begin(Epoch(1), Origin());
  Status status;
  for (const Run& run : batch.runs) {
    for_each_line(text_of(batch, run), [&](std::string_view line) {
      if (!status.ok()) return;
      traced_ = offset_of(line);
      const auto begin = static_cast<uint32_t>(line.data() - text_.data());
      const Run one{begin, begin + static_cast<uint32_t>(line.size()) + 1};
      Batch alone = batch;
      alone.runs = {&one, 1};
      status = tracer_->chain.process(alone);
      if (status.ok()) return;
      if (!untraced.ok()) return void(fault_ = traced_);
      tracer_->router.discard();  // a sum of this block alone: the real one had come through
      status = Ok();
    });
  }
  traced_.reset();
  tracer_->router.discard();
  return status.ok() ? untraced : status;
}

Status SourcePipeline::refuse(std::string_view line, const Status& why) {
  const bool unchanged = lies_in(line, text_);
  if (!router_.keeps(why)) {
    if (unchanged) fault_ = offset_of(line);
    return why;
  }
  if (unchanged == traced_.has_value()) {  // a changed one is told by trace(), another one was before it
    refused_changed_ |= !unchanged;
    return Ok();
  }
  const uint64_t at = unchanged ? offset_of(line) : *traced_;
  router_.keep(line, why, at, place(at));
  return Ok();
}

uint64_t SourcePipeline::offset_of(std::string_view line) const {
  RS_CHECK(lies_in(line, text_), "a line of the input stands in its block");
  return offset_ + static_cast<uint64_t>(line.data() - text_.data());
}

std::string SourcePipeline::place(uint64_t at) const { return place_text({std::string(input_), at, true}); }
}  // namespace rs
