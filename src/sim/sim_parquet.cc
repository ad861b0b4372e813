#include "sim/sim_parquet.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codecs/write_container.h"
#include "connectors/partitioned/partitioning.h"
#include "engine/batch.h"
#include "format/text/scan.h"

namespace rs::sim {
namespace {
constexpr char kDirectoryEnding[] = ".d";

constexpr char kNumbered[] = "numbered";  // The sink of a directory passes this as its compression.

uint64_t conversions = 0;

// A file of a directory begins with the number of its conversion, so a reader notices if it is published again.
class CopyingEncoder final : public FileEncoder {
 public:
  CopyingEncoder(bool is_numbered, Output output)
      : content_(is_numbered ? absl::StrCat(++conversions, "\n") : ""), output_(std::move(output)) {}
  Status add_row(std::string_view line) override {
    content_.append(line).push_back('\n');
    return Ok();
  }
  Status close() override { return content_.empty() ? Ok() : output_(content_); }

 private:
  std::string content_;
  const Output output_;
};

class PartitionPrefix final : public Operator {
 public:
  Status process(const Batch& in, Emitter& out) override {
    std::string text;
    for (const Run& run : in.runs)
      for_each_line(in.text.substr(run.begin, run.end - run.begin),
                    [&](std::string_view line) { text.append("/\t").append(line).append("\n"); });
    const Run all{0, static_cast<uint32_t>(text.size())};
    return text.empty() ? Ok() : out.emit(Batch{text, {&all, 1}});
  }
};
}  // namespace

void plan_parquet_sink(bool is_directory, io::SimRandom* random, SinkSpecPhysical* sink) {
  sink->parquet = encode_parquet_options({.compression = is_directory ? kNumbered : "none",
                                          .roll_bytes = random->between(1, 600),
                                          .roll_ns = random->between(1, 200) * static_cast<uint64_t>(kMillisecond)});
  if (is_directory) sink->partitioning = encode_partitioning({std::string(kPartitionFiles[0])});
}

void connect_parquet_sinks(Job* job) {
  for (Output& output : job->outputs) {
    TaskSpec& task = job->graph.tasks[output.task.value];
    if (task.sink->parquet.empty()) continue;
    if (task.sink->partitioning.empty()) {
      output.mode = SinkMode::kFinal;  // A reader sees all of it at once.
      continue;
    }
    task.sink->path += kDirectoryEnding;
    for (const ChannelId in : task.in)
      job->graph.tasks[job->graph.channels[in.value].from.value].chain.push_back(
          custom_operator([] { return std::make_unique<PartitionPrefix>(); }));
  }
}

SimParquet::SimParquet(const Job& job, io::SimDisk* disk, Verdict* verdict) : disk_(*disk), verdict_(*verdict) {
  for (const Output& output : job.outputs) {
    const SinkSpecPhysical& sink = *job.graph.tasks[output.task.value].sink;
    is_used_ |= !sink.parquet.empty();
    if (sink.parquet.empty() || sink.partitioning.empty()) continue;
    readers_.push_back({"/" + sink.path + "/", output.path});
    disk_.put(output.path, "");
  }
  if (!is_used_) return;
  RS_CHECK(simulated_encoder == nullptr, "one simulation runs at a time");
  conversions = 0;
  simulated_encoder = [](const DataType&, std::string_view compression,
                         FileEncoder::Output output) -> StatusOr<std::unique_ptr<FileEncoder>> {
    return std::make_unique<CopyingEncoder>(compression == kNumbered, std::move(output));
  };
}

SimParquet::~SimParquet() {
  if (is_used_) simulated_encoder = nullptr;
}

void SimParquet::look() {
  for (Reader& reader : readers_) look_at(&reader);
}

void SimParquet::look_at(Reader* reader) {
  for (const std::string& path : disk_.files()) {
    if (!path.starts_with(reader->directory) || !is_parquet_part(path.substr(reader->directory.size()))) continue;
    const std::string content = disk_.contents(path);
    const auto [seen, is_new] = reader->seen.emplace(path, content);
    if (is_new) disk_.append(reader->shown_as, content.substr(content.find('\n') + 1));
    if (seen->second != content) verdict_.breach(Invariant::kSeen, path + " was published again, or has changed");
  }
}

void SimParquet::finished() {
  look();
  for (const Reader& reader : readers_)
    for (const auto& [path, content] : reader.seen)
      if (!disk_.exists(path)) verdict_.breach(Invariant::kDurable, path + " is gone");
}
}  // namespace rs::sim
