#include "connectors/sampled_output.h"

#include <algorithm>
#include <vector>

#include "engine/source_pipeline.h"

namespace rs {
namespace {
constexpr uint64_t kSampledSplitBytes = 64U << 10U;
constexpr size_t kMostSampledSplits = 8;

struct ByteCounter final : ChunkSink {
  void made(size_t /*out*/, Chunk chunk) override { bytes += chunk.payload->size(); }
  uint64_t bytes = 0;
};

struct SplitSample {
  std::vector<Split> splits;  // They lie at equal distances.
  uint64_t all_bytes = 0;
};

std::optional<SplitSample> sample_splits(Source* source) {
  SplitSample sample;
  for (uint64_t number = 0, step = 1;; ++number) {
    const Offer offer = source->poll({.bytes = kSampledSplitBytes, .number = number}).value_or(Offer());
    if (offer.kind != Offer::Kind::kSplit)
      return offer.kind == Offer::Kind::kEnd ? std::optional(sample) : std::nullopt;
    sample.all_bytes += offer.end - offer.begin;
    if (number % step == 0) sample.splits.push_back({number, offer.file, offer.begin, offer.end});
    if (sample.splits.size() > kMostSampledSplits) {
      step *= 2;
      std::erase_if(sample.splits, [step](const Split& split) { return split.number % step != 0; });
    }
    if (offer.last) return sample;
  }
}
}  // namespace

std::optional<uint64_t> sampled_output_bytes(const Graph& job, TaskId task, size_t input, Source* source) {
  if (source->traits().sequential || source->traits().remote || !source->restore({}).ok()) return std::nullopt;
  const std::optional<SplitSample> sample = sample_splits(source);
  if (!sample) return std::nullopt;
  ByteCounter sent;
  SourcePipeline pipeline(job, job.tasks[task.value], &sent);
  uint64_t read_bytes = 0;
  for (const Split& split : sample->splits) {
    pipeline.begin(Epoch(1), {.split = split.number}, source->name(split.file), input);
    const auto pass = [&](uint64_t offset, std::string_view lines) {
      return pipeline.lines(file_of_input(input, split.file), offset, lines, source->typed_rows(split));
    };
    if (!source->read(split, Source::Purpose::kProcess, pass).ok()) return std::nullopt;
    pipeline.end_split();
    read_bytes += split.end - split.begin;
  }
  pipeline.end_epoch();
  // A sample without a match proves only that matches are rare.
  const double share = static_cast<double>(sent.bytes + 64) / static_cast<double>(std::max<uint64_t>(read_bytes, 1));
  return static_cast<uint64_t>(share * static_cast<double>(sample->all_bytes));
}
}  // namespace rs
