#include "connectors/stream/keyed_sink.h"

#include <algorithm>
#include <deque>
#include <optional>

#include "base/check.h"
#include "base/fields.h"
#include "base/time.h"
#include "base/variants.h"
#include "connectors/append_position.h"
#include "connectors/storage_sink.h"
#include "format/json/scanner.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "storage/partitions.h"

namespace rs {
template <class Fields>
void fields_of(StreamKey& key, Fields& f) {
  f(key.members, key.fields);
}

namespace {
// For a stream with one partition it is stored as the id alone.
struct StreamSinkConfig {
  Uuid id;
  uint32_t partitions = 1;
  std::optional<uint32_t> own_partition = {};
  std::string key = {};  // From encode_stream_key().
};

template <class Fields>
void fields_of(StreamSinkConfig& config, Fields& f) {
  f(config.id);
  f.tail(config, &StreamSinkConfig::partitions, &StreamSinkConfig::own_partition, &StreamSinkConfig::key);
}

// A damaged config names no stream, which the first request then reports.
StreamSinkConfig config_of(const SinkSpecPhysical& sink) {
  StreamSinkConfig config;
  const bool is_valid = read_fields(sink.config, &config) && config.id != Uuid() &&
                        config.partitions <= storage::kMaxPartitions &&
                        config.own_partition.value_or(0) < config.partitions;
  return is_valid ? config : StreamSinkConfig{derived_uuid(sink.config)};
}

// Each partition has a writer of its own, whose token is the position of its last append. The epoch commits in the
// task's log once all partitions have it, and a replay skips those that already do (E12b).
class KeyedStreamSink final : public Sink {
 public:
  KeyedStreamSink(SinkContext context, const StreamSinkConfig& config) : parts_(config.partitions) {
    RS_CHECK(read_fields(config.key, &key_) && !key_.empty(), "the results have a key");
    std::vector<JsonPath> paths;
    for (const std::string& member : key_.members) paths.push_back({{.name = member}});
    if (!paths.empty()) json_.emplace(std::move(paths));
    for (uint32_t number = 0; Part & part : parts_) {
      context.last_token = &part.last_token;
      part.sink.emplace(context, storage::partition_target({.name = context.spec.path, .id = config.id}, number++));
    }
  }

  bool keeps_tokens() const override { return false; }
  uint64_t most_append_bytes() const override { return kDistributedAppendBytes; }
  bool is_congested() override { return appended_bytes_ > 2 * kDistributedAppendBytes; }
  void set_log(std::string_view log) override { log_ = log; }
  void set_watermark(int64_t watermark) override { watermark_ = watermark; }
  void report_results(int64_t watermark, std::optional<bool> has_open_windows) override {
    for (Part& part : parts_) part.sink->report_results(watermark, has_open_windows);
  }

  void write(Bytes bytes) override {
    for (const auto& piece : bytes) {
      for_each_line(*piece, [this](std::string_view line) {
        auto& runs = parts_[storage::partition_for(key_of(line), parts_.size())].runs;
        if (runs.empty() || runs.back().log != log_) runs.push_back({log_});
        runs.back().lines.append(line).push_back('\n');
      });
    }
  }
  void drop() override {
    for (Part& part : parts_) part.runs.clear();
  }

  void append(std::string token, Bytes bytes) override {
    write(std::move(bytes));
    const AppendPosition position = AppendPosition::of(decode_token(token).value());
    Append& all = appended_.emplace_back();
    for (Part& part : parts_) {
      const bool is_new =
          position > AppendPosition::decode(part.last_token) || broken(Variant::kPartitionTokensIgnored);
      if (is_new && !part.runs.empty()) all.bytes += append_to(&part, position);
      part.runs.clear();
      all.appends.push_back(part.appends);
    }
    appended_bytes_ += all.bytes;
    watermark_.reset();
  }

  uint64_t committed() override {
    for (; !appended_.empty(); appended_.pop_front(), ++committed_) {
      for (size_t i = 0; i < parts_.size(); ++i)
        if (parts_[i].sink->committed() < appended_.front().appends[i]) return committed_;
      appended_bytes_ -= appended_.front().bytes;
    }
    return committed_;
  }
  Status status() override {
    Status all;
    for (Part& part : parts_) all.Update(part.sink->status());
    return all;
  }
  int64_t step() override {
    int64_t next_ns = kNever;
    for (Part& part : parts_) next_ns = std::min(next_ns, part.sink->step());
    return next_ns;
  }

 private:
  struct Run {
    std::string log, lines = {};
  };
  struct Part {
    std::string last_token;  // As of the start of this incarnation.
    std::optional<StorageSink> sink;
    std::vector<Run> runs;  // Written since the last append.
    uint64_t appends = 0;
  };
  struct Append {
    std::vector<uint64_t> appends;  // It is committed once each partition has committed so many.
    uint64_t bytes = 0;
  };

  // Lines that are not JSON have the empty key.
  std::string_view key_of(std::string_view line) {
    key_text_.clear();
    for (const uint32_t field : key_.fields) key_text_.append(tsv_field(line, field)).push_back('\t');
    for (size_t i = 0, members = json_ && json_->scan(line) ? key_.members.size() : 0; i < members; ++i)
      if (json_->found(i).kind != JsonSpan::Kind::kAbsent) key_text_.append(json_->found(i).in(line)).push_back('\t');
    return key_text_;
  }

  uint64_t append_to(Part* part, const AppendPosition& position) {
    uint64_t bytes = 0;
    for (Run& run : part->runs) {
      bytes += run.lines.size();
      part->sink->set_log(run.log);
      part->sink->write({std::make_shared<const std::string>(std::move(run.lines))});
    }
    if (watermark_) part->sink->set_watermark(*watermark_);
    part->sink->append(position.encode(), {});
    ++part->appends;
    return bytes;
  }

  StreamKey key_;
  std::optional<JsonScanner> json_;
  std::vector<Part> parts_;
  std::string log_, key_text_;
  std::optional<int64_t> watermark_;
  std::deque<Append> appended_;
  uint64_t appended_bytes_ = 0, committed_ = 0;
};
}  // namespace

std::string encode_stream_key(StreamKey key) { return write_fields(std::move(key)); }

std::string stream_sink_config(const SinkAddress& sink, const storage::Info& info, const Uuid& random) {
  StreamSinkConfig config{info.id};
  if (info.partitions.empty()) return write_fields(config);
  config.partitions = static_cast<uint32_t>(info.partitions.size());
  if (const auto key = sink.settings.find(kStreamKeySetting); key != sink.settings.end())
    config.key = key->second;
  else
    config.own_partition = storage::partition_for(uuid_text(random), config.partitions);
  return write_fields(config);
}

std::string stored_stream_key(const SinkSpecPhysical& sink) { return config_of(sink).key; }

storage::Target output_stream(const SinkSpecPhysical& sink) {
  const StreamSinkConfig config = config_of(sink);
  const storage::Target stream{.name = sink.path, .id = config.id};
  return config.own_partition ? storage::partition_target(stream, *config.own_partition) : stream;
}

std::unique_ptr<Sink> open_stream_sink(const SinkContext& context) {
  const StreamSinkConfig config = config_of(context.spec);
  if (config.key.empty()) return std::make_unique<StorageSink>(context, output_stream(context.spec));
  return std::make_unique<KeyedStreamSink>(context, config);
}
}  // namespace rs
