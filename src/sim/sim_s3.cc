#include "sim/sim_s3.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/registry.h"
#include "connectors/s3/object_queue.h"
#include "format/pack.h"
#include "io/sim/call_threads.h"

namespace rs::sim {
namespace {
ExternalEnd end_in_s3(std::string path, Settings settings) {
  return {.job = derived_uuid("job"),
          .url = {.scheme = "s3", .host = "bucket", .path = std::move(path)},
          .settings = std::move(settings)};
}
}  // namespace

SimS3::SimS3(io::SimWorld* world, Job* job) : world_(*world), job_(*job), random_(world->seed, "s3") {
  if (job_.graph.source.connector.ends_with("s3")) bind_source();
  for (TaskSpec& task : job_.graph.tasks)
    if (task.sink && task.sink->connector == "s3") bind_sink(&*task.sink);
  server_.on_change = [this] { show_outputs(); };
}

// The keys of a finite input sort differently in a listing. Those of a followed prefix arrive in any order.
void SimS3::bind_source() {
  is_used_ = true;
  server_.page_size = random_.between(1, 3);
  const bool follows = job_.endless(), in_ranges = !follows && random_.coin();
  for (size_t i = 0; i < job_.objects.size(); ++i) {
    const std::string& text = job_.objects[i];
    const std::string key = absl::StrCat("in/", i / 2, i % 2 == 0 ? "-" : "/", "object");
    const uint64_t packing = in_ranges ? 0 : random_.below(3);
    const std::string content = packing == 0 ? text : packing == 1 ? gzipped(text) : zstd_streamed(text);
    if (follows)
      world_.scheduler.post(static_cast<int64_t>(random_.below(100 * kMillisecond)),
                            [this, key, content] { server_.put(key, content); });
    else
      server_.put(key, content);
  }
  ExternalEnd end = end_in_s3("in/", {{"every", "10ms"}});
  const SourceConnector& connector = follows ? kS3TailSource : kS3Source;
  end.config = connector.external->resolve({end, server_.access(nullptr)}).value().config;
  if (in_ranges) {  // The connector itself chooses ranges only for larger objects.
    s3::SourceConfig config = s3::decode_config(end.config).value();
    config.mode = s3::SourceConfig::Mode::kRanges;
    for (const s3::Object& object : config.objects) job_.graph.files.push_back({object.key, {.size = object.size}});
    end.config = s3::encode_config(std::move(config));
  }
  job_.graph.source.config = encode_end(end);
}

// Few simulated outputs reach the smallest size of an object, so most objects end by their age.
void SimS3::bind_sink(SinkSpecPhysical* sink) {
  is_used_ = true;
  const Settings settings = {{"size", "1kB"}, {"age", absl::StrCat(random_.between(10, 20), "ms")}};
  sink->config = encode_end(end_in_s3(sink->path + "/", settings));
  world_.disk.put(sink->path, "");
}

void SimS3::run_in(io::ProcessId process) {
  if (!is_used_) return;
  threads_ = io::sim_call_threads(&world_, process, {.slow_chance = 0.05, .slow_ns = 30 * kMillisecond});
  connectors_.emplace(&job_.graph, ClusterAccess{.external = server_.access(threads_.get()), .clock = &world_.clock});
}

// Objects are uploaded concurrently, so a file ends before the first one that is missing.
void SimS3::show_outputs() {
  for (const Output& output : job_.outputs) {
    std::string text;
    uint64_t sequence = 0;
    for (const auto& [key, object] : server_.objects) {
      if (!key.starts_with(output.path + "/") ||
          !key.ends_with(absl::StrCat(absl::Dec(sequence, absl::kZeroPad10), ".txt")))
        continue;
      text += object.content;
      ++sequence;
    }
    if (sequence > 0) world_.disk.put(output.path, text);
  }
}

void SimS3::crash(int64_t down_ns) {
  if (!is_used_) return;
  server_.is_down = true;
  world_.scheduler.post(world_.clock.now_ns() + down_ns, [this] { server_.is_down = false; });
}

bool SimS3::replace_input() {
  std::vector<std::string> keys;
  for (const auto& [key, object] : server_.objects)
    if (key.starts_with("in/") && !object.content.empty()) keys.push_back(key);
  if (keys.empty()) return false;
  const std::string& key = random_.pick(keys);
  server_.put(key, std::string(server_.objects[key].content.size() - 1, 'a') + "\n");
  return true;
}
}  // namespace rs::sim
