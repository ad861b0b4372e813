#include "sim/sim_parquet.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "connectors/partitioned/partitioning.h"
#include "engine/batch.h"
#include "format/parquet/converter.h"
#include "format/parquet/protocol.h"
#include "format/text/scan.h"

namespace rs::sim {
namespace {
constexpr char kDirectoryEnding[] = ".d";

const io::SimDisk* converter_disk = nullptr;
uint64_t conversions = 0;

// A file of a directory begins with the number of its conversion, so a reader notices if it is published again.
class CopyingConverter final : public io::Filter {
 public:
  bool write(std::string_view bytes) override {
    input_ += bytes;
    return true;
  }
  void close_input() override {
    if (!output_.empty()) return;
    ByteReader in(input_);
    in.raw(in.fixed<ParquetFrameLength>());
    add_frame("line:text");
    while (!in.done()) {
      const std::string path(in.string());
      RS_CHECK(in.ok() && converter_disk->exists(path), "the staged rows exist");
      if (path.ends_with(kPartitionFiles[0])) add_frame(absl::StrCat(++conversions, "\n"));
      if (const std::string rows = converter_disk->contents(path); !rows.empty()) add_frame(rows);
      add_frame("");
    }
  }
  size_t read(std::span<char> to) override {
    const size_t size = output_.copy(to.data(), to.size(), read_);
    read_ += size;
    return size;
  }
  io::FilterExit wait() override { return {}; }

 private:
  void add_frame(std::string_view bytes) {
    put_fixed(&output_, static_cast<ParquetFrameLength>(bytes.size()));
    output_ += bytes;
  }

  std::string input_, output_;
  size_t read_ = 0;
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
  sink->parquet = encode_parquet_options({.roll_bytes = random->between(1, 600),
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
  converter_disk = disk;
  conversions = 0;
  start_converter = [](const std::vector<std::string>&) -> StatusOr<std::unique_ptr<io::Filter>> {
    return std::make_unique<CopyingConverter>();
  };
}

SimParquet::~SimParquet() {
  if (is_used_) start_converter = nullptr;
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
