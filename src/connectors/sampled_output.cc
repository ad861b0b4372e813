#include "connectors/sampled_output.h"

#include <algorithm>
#include <vector>

#include "engine/source/source_pipeline.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr uint64_t kSampledSplitBytes = 64U << 10U;
constexpr size_t kMostSampledSplits = 8;
constexpr uint64_t kSampledLines = 1024;  // Of each split, because one of Parquet may be a whole row group.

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
  double read_bytes = 1;
  for (const Split& split : sample->splits) {
    uint64_t all_lines = 0;
    uint64_t passed_lines = 0;
    const auto count = [&all_lines](uint64_t, std::string_view lines) {
      all_lines += count_newlines(lines);
      return Ok();
    };
    const auto pass = [&](uint64_t offset, std::string_view lines) {
      if (passed_lines >= kSampledLines) return absl::CancelledError();
      passed_lines += count_newlines(lines);
      return pipeline.lines(file_of_input(input, split.file), offset, lines, source->typed_rows(split));
    };
    pipeline.begin(Epoch(1), {.split = split.number}, source->name(split.file), input);
    Status status = source->read(split, Source::Purpose::kCount, count);
    status.Update(source->read(split, Source::Purpose::kProcess, pass));
    if (!status.ok() && !absl::IsCancelled(status)) return std::nullopt;
    pipeline.end_split();
    read_bytes += static_cast<double>((split.end - split.begin) * passed_lines) /
                  static_cast<double>(std::max<uint64_t>(all_lines, 1));
  }
  pipeline.end_epoch();
  // A sample without a match proves only that matches are rare.
  const double share = static_cast<double>(sent.bytes + 64) / read_bytes;
  return static_cast<uint64_t>(share * static_cast<double>(sample->all_bytes));
}
}  // namespace rs
