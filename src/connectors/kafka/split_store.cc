#include "connectors/kafka/split_store.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/variants.h"
#include "connectors/kafka/replay.h"

namespace rs {
namespace {
constexpr size_t kCarriedSchemaBytes = 32u << 10;  // A record repeats schemas that it does not need up to this size.

// If another input of the job is remote, the engine fetches, counts and releases adjacent splits as one.
template <class Entries>
auto entries_within(const Entries& entries, const Split& range) {
  std::vector<std::pair<typename Entries::key_type, const typename Entries::mapped_type*>> found;
  const auto end = entries.lower_bound({range.file, range.end});
  for (auto at = entries.lower_bound({range.file, range.begin}); at != end; ++at)
    found.emplace_back(at->first, &at->second);
  return found;
}
}  // namespace

KafkaSplitStore::KafkaSplitStore(const SourceContext& context, const Url& url, const ExternalAccess& access,
                                 const KafkaReading* reading, Backoff::Waits waits)
    : url_(url),
      access_(access),
      reading_(*reading),
      woken_(context.woken),
      note_(context.note),
      backoff_(context.clock, std::move(waits)) {}

void KafkaSplitStore::restore(std::vector<KafkaSplit> epoch, std::vector<WriterSchema> schemas) {
  schemas_.clear();
  for (WriterSchema& schema : schemas) schemas_.push_back(std::make_shared<const WriterSchema>(std::move(schema)));
  for (KafkaSplit& split : epoch) {
    split.run.schemas = schemas_;
    Entry& entry = entries_[{split.run.partition, split.begin}];
    entry = {.split = std::move(split), .epoch = epochs_};
    entry.is_logged = !entry.split.run.lines.empty();
    if (entry.is_logged) entry.fetched = Ok();
  }
  ++epochs_;
}

std::string_view KafkaSplitStore::add(uint64_t begin, KafkaRun run) {
  if (last_added_) drop_lines(*last_added_);
  const Key key{run.partition, begin};
  const bool is_logged = reading_.catalog.topic_of(run.partition).logs_lines && !broken(Variant::kKafkaBytesNotLogged);
  if (is_logged) logged_bytes_ += run.lines.size();
  logged_bytes_ += run.reason.size();
  for (const WriterSchemaPtr& schema : run.schemas)
    if (open_schemas_.emplace(schema->id, schema).second) logged_bytes_ += schema->bytes();
  const uint64_t digest = hash64(run.lines);
  const auto [entry, is_new] = entries_.emplace(key, Entry{{begin, digest, std::move(run)}, epochs_, is_logged, Ok()});
  RS_CHECK(is_new, "each split of a partition begins where the one before it ends");
  open_.push_back(key);
  last_added_ = key;
  return entry->second.split.run.lines;
}

std::vector<KafkaSplit> KafkaSplitStore::close_epoch() {
  std::vector<KafkaSplit> splits;
  for (const Key& key : std::exchange(open_, {})) {
    const Entry& entry = entries_.at(key);
    const KafkaSplit& split = entry.split;
    splits.push_back({split.begin, split.digest, entry.is_logged ? split.run : split.run.without_lines()});
  }
  ++epochs_;
  logged_bytes_ = 0;
  close_schemas();
  return splits;
}

// Recent schemas are carried on, so that a job can usually restart while the registry is away.
void KafkaSplitStore::close_schemas() {
  const WriterSchemas earlier = std::exchange(schemas_, {});
  for (const auto& [id, schema] : open_schemas_) schemas_.push_back(schema);
  size_t bytes = 0;
  for (const WriterSchemaPtr& schema : earlier) {
    if (open_schemas_.contains(schema->id) || bytes + schema->bytes() > kCarriedSchemaBytes) continue;
    bytes += schema->bytes();
    schemas_.push_back(schema);
  }
  open_schemas_.clear();
}

void KafkaSplitStore::acknowledge(const Split& split) {
  auto entry = entries_.upper_bound({split.file, split.begin});
  while (entry != entries_.begin() && (--entry)->first.first == split.file && !entry->second.acknowledged) {
    RS_CHECK(entry->second.epoch < epochs_, "only recorded splits are acknowledged");
    entry->second.acknowledged = true;
    acknowledged_.push_back(entry->first);
  }
}

void KafkaSplitStore::forget_acknowledged() {
  for (const Key& key : acknowledged_) entries_.erase(key);
  acknowledged_.clear();
}

std::optional<int64_t> KafkaSplitStore::first_unacknowledged(uint32_t partition) const {
  for (auto at = entries_.lower_bound({partition, 0}); at != entries_.end() && at->first.first == partition; ++at)
    if (!at->second.acknowledged) return at->second.split.run.first;
  return std::nullopt;
}

const KafkaRun* KafkaSplitStore::run_of(const Split& split) const {
  const auto found = entries_.find({split.file, split.begin});
  return found == entries_.end() ? nullptr : &found->second.split.run;
}

bool KafkaSplitStore::fetch(const Split& split) {
  if (const auto runs = replaying_.take()) take_replay(*runs);
  for (const auto& [key, entry] : entries_within(entries_, split)) {
    if (entry->acknowledged || entry->fetched) continue;
    if (!replaying_) request(entry->epoch);
    return false;
  }
  return true;
}

// The engine asks for all splits of an epoch, so one pass over their partitions reads them.
void KafkaSplitStore::request(uint64_t epoch) {
  std::vector<KafkaRun> wanted;
  requested_.clear();
  for (const auto& [key, entry] : entries_) {
    if (entry.epoch != epoch || entry.fetched) continue;
    requested_.push_back(key);
    wanted.push_back(entry.split.run);
  }
  RS_CHECK(!wanted.empty(), "the split that was asked for is among them");
  if (!queue_) queue_.emplace(access_.threads, "kafka-replay", std::make_unique<KafkaCluster>(url_, access_), woken_);
  const auto replay = [reading = reading_, wanted = std::move(wanted)](KafkaCluster& cluster) {
    return replay_kafka_runs(cluster, reading, wanted);
  };
  replaying_ = queue_->call(replay, std::exchange(pause_ns_, 0));
}

void KafkaSplitStore::take_replay(const StatusOr<std::vector<KafkaRun>>& runs) {
  if (is_outage(runs.status())) {
    pause_ns_ = backoff_.failed(runs.status());
    return;
  }
  backoff_.succeeded();
  RS_CHECK(!runs.ok() || runs->size() == requested_.size(), "a run comes back for each split");
  for (size_t i = 0; i < requested_.size(); ++i) {
    const auto found = entries_.find(requested_[i]);
    if (found == entries_.end()) continue;
    Entry& entry = found->second;
    entry.fetched = runs.ok() ? compare(entry.split, (*runs)[i]) : runs.status();
    if (!entry.fetched->ok()) continue;
    entry.split.run.lines = (*runs)[i].lines;
    entry.split.run.jumps = (*runs)[i].jumps;
    if ((*runs)[i].first > entry.split.run.first)
      entry.split.run.jumps.insert(entry.split.run.jumps.begin(), {0, (*runs)[i].first});
  }
}

Status KafkaSplitStore::compare(const KafkaSplit& recorded, const KafkaRun& found) const {
  const KafkaRun& run = recorded.run;
  if (found.count == run.count && hash64(found.lines) == recorded.digest) return Ok();
  const std::string range = kafka_range_text(reading_.catalog.name_of(run.partition), run.first, run.end);
  if (reading_.skips_missing && found.count < run.count) {
    note_(absl::StrCat("skipped ", run.count - found.count, " deleted messages of ", range));
    return Ok();
  }
  return make_error(
      ErrorId::kSourceVanished, "messages have changed since the job first read them: " + range,
      {{"why", absl::StrCat("the job needs them again after a restart; there were ", run.count, ", and now there are ",
                            found.count, found.count == run.count ? " other ones" : "")},
       {"next", found.count < run.count
                    ? "if the topic was made a compacted one after the job first started, continue with --skip-missing"
                    : "start over with --fresh"}});
}

void KafkaSplitStore::release(const Split& split) {
  for (const auto& [key, entry] : entries_within(entries_, split)) drop_lines(key);
}

void KafkaSplitStore::drop_lines(const Key& key) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.is_logged) return;
  KafkaRun& run = found->second.split.run;
  std::string().swap(run.lines);  // An assignment would keep the memory.
  run.jumps = {};
  found->second.fetched.reset();
}

Status KafkaSplitStore::read(const Split& split, SplitReading::Purpose purpose,
                             const SplitReading::Lines& lines) const {
  if (purpose == SplitReading::Purpose::kCount) {
    for (const auto& [key, entry] : entries_within(entries_, split))
      RS_RETURN_IF_ERROR(lines(key.second, std::string(entry->split.run.count, '\n')));
    return Ok();
  }
  const auto found = entries_.find({split.file, split.begin});
  if (found == entries_.end())
    return make_error(ErrorId::kStateDamaged, "a split of " + url_.text() + " is missing from the job's position");
  const Entry& entry = found->second;
  RS_CHECK(entry.fetched.has_value(), "a split is fetched before it is read");
  RS_RETURN_IF_ERROR(*entry.fetched);
  return entry.split.run.lines.empty() ? Ok() : lines(split.begin, entry.split.run.lines);
}
}  // namespace rs
