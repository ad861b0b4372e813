#include "sim/sim_kafka.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "codecs/codec.h"
#include "codecs/message_codec.h"
#include "connectors/registry.h"
#include "io/sim/call_threads.h"
#include "re2/re2.h"

namespace rs::sim {
namespace {
constexpr const char* kFirstTopic = "in0";
constexpr int64_t kProducingNs = 60 * kMillisecond;  // A topic that is followed gets its messages within this time.

ExternalEnd end_in_kafka(std::string topic, Settings settings, bool has_schemas) {
  if (has_schemas) settings["registry"] = FakeRegistry::kUrl;
  return {.job = derived_uuid("job"),
          .url = {.scheme = "kafka", .host = "fake", .path = std::move(topic)},
          .settings = std::move(settings),
          .is_json = has_schemas,
          .codec = has_schemas ? "avro" : ""};
}

// The row has one column of text, and gets a schema with just that.
std::string avro_message(const std::string& topic, const std::string& row, FakeRegistry* registry) {
  RS_CHECK(row.starts_with("{\""), "the row is JSON");
  const DataType type = parse_schema(row.substr(2, row.find('"', 2) - 2) + ":text").value();
  return registry->encode(registry->add(topic + "-value", find_codec("avro")->messages->schema_for(type).value()), row);
}

// Which other columns a row of the output has depends on how far the sink's schema had grown.
std::string without_null_columns(std::string rows) {
  static const auto& null_column = *new RE2(R"(,"c\d":null|"c\d":null,)");
  RE2::GlobalReplace(&rows, null_column, "");
  return rows;
}

// The invariants then hold if only the results of lost transactions are missing or repeated. All lines must differ.
std::string with_lost_lines(const FakeKafka::Topic& topic) {
  std::set<std::string> lost;
  std::string lines;
  for (const FakeKafka::Record& record : topic.partitions.at(0).records) {
    const bool is_lost = *record.outcome == FakeKafka::Outcome::kLost;
    if ((!is_lost && *record.outcome != FakeKafka::Outcome::kCommitted) || lost.contains(*record.value)) continue;
    if (is_lost) lost.insert(*record.value);
    absl::StrAppend(&lines, *record.value, "\n");
  }
  return lines;
}
}  // namespace

struct SimKafka::OpenSink {
  std::string last_token;
  std::function<void()> woken;
  std::unique_ptr<Sink> sink = nullptr;
};

class SimKafka::TaskSink final : public Sink {
 public:
  TaskSink(SimKafka* kafka, const std::shared_ptr<OpenSink>& open, std::string* last_token)
      : kafka_(*kafka), open_(open), last_token_(last_token) {}
  ~TaskSink() override {
    open_->woken = [&kafka = kafka_, weak = std::weak_ptr(open_)] {
      const auto delay_ns = static_cast<int64_t>(kafka.random_.below(5 * kMillisecond));
      kafka.world_.scheduler.post(kafka.world_.clock.now_ns() + delay_ns, [weak] {
        if (const std::shared_ptr<OpenSink> open = weak.lock()) open->sink->step();
      });
    };
    if (kafka_.random_.coin()) return;
    kafka_.sinks_.push_back(open_);
    open_->woken();
  }

  int64_t step() override {
    const int64_t next_ns = open_->sink->step();
    *last_token_ = open_->last_token;
    return next_ns;
  }
  void write(Bytes bytes) override { open_->sink->write(std::move(bytes)); }
  void drop() override { open_->sink->drop(); }
  void append(std::string token, Bytes bytes) override { open_->sink->append(std::move(token), std::move(bytes)); }
  uint64_t committed() override { return open_->sink->committed(); }
  Status status() override { return open_->sink->status(); }
  void find_all_rejected() override { open_->sink->find_all_rejected(); }
  std::vector<RejectedRow> take_rejected() override { return open_->sink->take_rejected(); }

 private:
  SimKafka& kafka_;
  const std::shared_ptr<OpenSink> open_;
  std::string* const last_token_;
};

std::unique_ptr<Sink> SimKafka::open(TaskId task, Incarnation writer, const std::string& output,
                                     std::string* last_token, std::function<void()> woken) {
  const auto open = std::make_shared<OpenSink>(OpenSink{.woken = std::move(woken)});
  open->sink = connectors_->open(task, writer, output, &open->last_token, [raw = open.get()] { raw->woken(); });
  return std::make_unique<TaskSink>(this, open, last_token);
}

SimKafka::SimKafka(io::SimWorld* world, Job* job) : world_(*world), job_(*job), random_(world->seed, "kafka") {
  Graph& graph = job_.graph;
  if (job_.topic_partitions.high > 0) topic_partitions_ = static_cast<uint32_t>(job_.topic_partitions.draw(&random_));
  for (size_t input = 0; input < job_.topics.size(); ++input)
    bind_source(absl::StrCat("in", input), job_.topics[input],
                input == 0 ? &graph.source : &graph.joined[input - 1].source);
  for (TaskSpec& task : graph.tasks)
    if (task.sink && task.sink->connector == "kafka") bind_sink(&*task.sink);
  server_.poll_messages = random_.between(1, 8);
  server_.rejects = [job](const std::string& topic, std::string_view value) { return job->rejects(topic, value); };
  server_.on_commit = [this] { show_outputs(); };
}

KafkaPartition SimKafka::address_of(const std::string& input, uint32_t number) const {
  if (topic_partitions_ == 0) return {input, number};
  return {absl::StrCat(input, "-", number / topic_partitions_), number % topic_partitions_};
}

void SimKafka::create_partition(const KafkaPartition& partition) {
  if (!server_.topics.contains(partition.topic)) server_.create(partition.topic, 1).compacts = random_.below(3) == 0;
  std::vector<FakeKafka::Partition>& partitions = server_.topics.at(partition.topic).partitions;
  if (partition.index >= partitions.size()) partitions.resize(partition.index + 1);
}

// A followed input starts with some of its partitions, and gains the others and their topics when their first message
// comes. A finite one gets further messages that the job must not read.
void SimKafka::bind_source(const std::string& input, const std::vector<std::string>& texts, SourceBinding* source) {
  is_used_ = true;
  const auto partitions = static_cast<uint32_t>(texts.size());
  const auto at_first = source->endless ? static_cast<uint32_t>(random_.between(1, partitions)) : partitions;
  std::set<std::string> topics;
  for (uint32_t number = 0; number < at_first; ++number) {
    create_partition(address_of(input, number));
    topics.insert(address_of(input, number).topic);
  }
  for (uint32_t number = 0; number < partitions; ++number) {
    const KafkaPartition partition = address_of(input, number);
    const std::vector<std::string> lines = lines_of(texts[number]);
    const size_t there = !source->endless ? lines.size() : number < at_first ? random_.below(lines.size() + 1) : 0;
    int64_t at_ns = 0;
    for (size_t i = 0; i < lines.size(); ++i) {
      if (i < there) {
        produce(partition, lines[i]);
        continue;
      }
      at_ns += 1 + static_cast<int64_t>(random_.below(2 * kProducingNs / (lines.size() - there)));
      world_.scheduler.post(at_ns, [this, partition, line = lines[i]] { produce(partition, line); });
    }
  }
  const bool is_pattern = topic_partitions_ > 0 && (at_first < partitions || random_.coin());
  ExternalEnd end = end_in_kafka(is_pattern ? input + "-*" : absl::StrJoin(topics, ","),
                                 source->endless ? Settings() : Settings{{"until", "end"}}, job_.has_schemas);
  end.config = kKafkaSource.external->resolve({end, server_.access(nullptr)}).value().config;
  source->config = encode_end(end);
  if (!source->endless && random_.coin()) produce(address_of(input, 0), "a message after the end");
}

// Control records and aborted messages leave gaps between the offsets.
void SimKafka::produce(const KafkaPartition& partition, const std::string& line) {
  if (input_replaced_) return;
  create_partition(partition);
  const auto& [topic, index] = partition;
  server_.append(topic, index,
                 job_.has_schemas && line.starts_with('{') ? avro_message(topic, line, &server_.registry) : line,
                 random_.below(3) == 0 ? std::optional(FakeKafka::Outcome::kCommitted) : std::nullopt);
  if (random_.below(8) == 0) server_.append(topic, index, "an aborted message", FakeKafka::Outcome::kAborted);
}

void SimKafka::bind_sink(SinkSpecPhysical* sink) {
  is_used_ = true;
  ExternalEnd end = end_in_kafka(sink->path, {}, job_.has_schemas);
  end.config = kKafkaSink.external->resolve({end, server_.access(nullptr)}).value();
  sink->config = encode_end(end);
  world_.disk.put(sink->path, "");
}

void SimKafka::run_in(io::ProcessId process) {
  if (!is_used_) return;
  sinks_.clear();
  // A fetch that finds nothing returns at once here, so slower calls keep an idle job from taking too many steps.
  const int64_t usual_ns = job_.graph.policy.tick_ns > 0 ? 20 * kMillisecond
                           : job_.endless()              ? 3 * kMillisecond
                                                         : kMillisecond / 2;
  threads_ =
      io::sim_call_threads(&world_, process, {.usual_ns = usual_ns, .slow_chance = 0.02, .slow_ns = 20 * kMillisecond});
  connectors_.emplace(&job_.graph, ClusterAccess{.external = server_.access(threads_.get()), .clock = &world_.clock});
}

void SimKafka::show_outputs() {
  for (const Output& output : job_.outputs) {
    if (!server_.topics.contains(output.path)) continue;
    std::string lines =
        has_lost_commits_ ? with_lost_lines(server_.topics.at(output.path)) : server_.committed_lines(output.path);
    if (job_.has_schemas) lines = without_null_columns(std::move(lines));
    if (lines != world_.disk.contents(output.path)) world_.disk.put(output.path, lines);
    compact_input(lines);
  }
}

// A message that has reached one output was recorded by its source. Another receiver may still need it.
void SimKafka::compact_input(const std::string& committed) {
  const std::vector<std::string> lines = lines_of(committed);
  const std::set<std::string> replaced(lines.begin(), lines.end());
  const auto is_replaced = [&replaced](const FakeKafka::Record& record) { return replaced.contains(*record.value); };
  for (auto& [name, topic] : server_.topics) {
    if (!name.starts_with(kFirstTopic) || !topic.compacts) continue;
    for (FakeKafka::Partition& partition : topic.partitions) std::erase_if(partition.records, is_replaced);
  }
}

void SimKafka::crash(int64_t down_ns) {
  if (!is_used_) return;
  bool* const is_down = job_.has_schemas && random_.below(4) > 0 ? &server_.registry.is_down : &server_.is_down;
  *is_down = true;
  world_.scheduler.post(world_.clock.now_ns() + down_ns, [is_down] { *is_down = false; });
}

bool SimKafka::break_request() {
  if (!is_used_) return false;
  const uint64_t fault = random_.below(job_.checked_outputs.empty() ? 9 : 8);  // Only bad lines may be quarantined.
  if (fault < 4 && job_.has_schemas) ++server_.registry.lost_responses;
  if (fault < 2) ++server_.lost_requests;
  if (fault == 2 || fault == 3) ++server_.lost_commit_responses;
  if (fault == 4 || fault == 5) ++server_.delayed_commits;
  if (fault == 6 || fault == 7) server_.time_out_transactions();
  if (fault == 8) ++server_.rejected_messages;
  return fault == 8;
}

void SimKafka::lose_commits() {
  if (!is_used_) return;
  has_lost_commits_ = true;
  server_.lose_commits(random_.between(1, 6));
}

// The new topic is long enough to serve the job's old offsets.
void SimKafka::lose_input() {
  RS_CHECK(server_.topics.contains(kFirstTopic), "the job reads a topic");
  const FakeKafka::Topic old = server_.topics.at(kFirstTopic);
  const auto partitions = static_cast<uint32_t>(old.partitions.size());
  if (random_.coin()) {
    const auto number = static_cast<uint32_t>(random_.below(partitions));
    return server_.delete_before(kFirstTopic, number, old.partitions[number].end);
  }
  input_replaced_ = true;
  server_.create(kFirstTopic, partitions);
  for (uint32_t number = 0; number < partitions; ++number)
    for (int64_t offset = 0; offset <= old.partitions[number].end; ++offset)
      server_.append(kFirstTopic, number, "a message of another topic");
}
}  // namespace rs::sim
