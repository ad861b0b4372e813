#include "connectors/stream/partitioned_source.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/time.h"
#include "base/variants.h"
#include "connectors/partitions.h"
#include "connectors/remaining_input.h"
#include "storage/partitions.h"

namespace rs {
namespace {
constexpr std::string_view kPartsMark = "STP3";  // Names the format. Complete or not is the byte after it.
constexpr int kPartitionShift = 20;
static_assert(file_in_input(UINT32_MAX) >> kPartitionShift == storage::kMaxPartitions - 1);

struct PartsPosition {
  bool complete = false;
  std::vector<std::string> parts = {};
};

template <class Fields>
void fields_of(PartsPosition& position, Fields& f) {
  f(position.complete, position.parts);
}

// A job that distributes its results by key writes the same log to all partitions, and each has its own clock.
uint64_t id_within_stream(uint32_t partition, uint64_t log) {
  return log ^ uint64_t { partition } << 32;
}
std::string name_within_stream(uint32_t partition, std::string_view log) {
  return absl::StrCat("#", partition, " ", std::string(log));
}
}  // namespace

bool reads_own_stream_partitions(const Graph& job) {
  for (size_t input = 0; input < job.inputs(); ++input)
    if (decode_extents(job.source_of(input).config).empty() || clock_of_input(job, input) == nullptr) return false;
  return job.sources.size() > 1;
}

PartitionedStreamSource::PartitionedStreamSource(const SourceContext& context, StorageClient* client)
    : context_(context) {
  const std::vector<TaskId>& tasks = context.graph.sources;
  const auto reader = static_cast<size_t>(std::ranges::find(tasks, context.task) - tasks.begin());
  const bool reads_own = reads_own_stream_partitions(context.job != nullptr ? *context.job : context.graph);
  for (const StreamExtent& extent : decode_extents(context.graph.source.config)) {
    Part& part = all_.emplace_back();
    part.number = static_cast<uint32_t>(all_.size() - 1);
    SourceContext own = context;
    own.counters = &part.counters;
    const storage::Target stream{.name = context.graph.source.names.at(0), .id = extent.id};
    part.source = std::make_unique<StreamSource>(own, client, storage::partition_target(stream, part.number), extent);
    if (!reads_own || part.number % tasks.size() == reader) own_.push_back(&part);
  }
  RS_CHECK(all_.size() > 1, "the stream has several partitions");
  traits_ = all_[0].source->traits();
  traits_.partitioned = reads_own;
  if (context.graph.source.keeps_appends_whole && context.graph.source.endless && reader == 0 && context.note)
    context.note("stream:" + context.graph.source.names[0] +
                 " has several partitions, so results may reflect a part of its writer's epoch for a moment; "
                 "read view:JOB/NAME or a stream with one partition to get whole epochs");
}

Split PartitionedStreamSource::within_partition(Split split) {
  split.file &= (1U << kPartitionShift) - 1;
  return split;
}

StreamSource& PartitionedStreamSource::source_of(uint32_t file) const {
  RS_CHECK(file >> kPartitionShift < all_.size(), "a split belongs to a partition of the stream");
  return *all_[file >> kPartitionShift].source;
}

Status PartitionedStreamSource::restore(std::span<const LoggedSource> records) {
  std::vector<std::vector<LoggedSource>> parts(own_.size());
  for (const auto& [record, place] : records) {
    PartsPosition position;
    if (!record.position.starts_with(kPartsMark) ||
        !read_fields(std::string_view(record.position).substr(kPartsMark.size()), &position) ||
        position.parts.size() != own_.size())
      return make_error(ErrorId::kStateDamaged,
                        "could not read the job's position in stream:" + context_.graph.source.names[0]);
    for (size_t i = 0; i < own_.size(); ++i) {
      std::vector<SourceShare> shares(record.shares.size());
      for (size_t reader = 0; reader < shares.size(); ++reader)
        for (const Split& split : record.shares[reader].splits)
          if (split.file >> kPartitionShift == own_[i]->number)
            shares[reader].splits.push_back(within_partition(split));
      const std::string& own = position.parts[broken(Variant::kPartitionPositionShared) ? 0 : i];
      parts[i].push_back({{record.epoch, record.time_ns, std::move(shares), own}, place});
    }
  }
  for (size_t i = 0; i < own_.size(); ++i) RS_RETURN_IF_ERROR(own_[i]->source->restore(parts[i]));
  return Ok();
}

// The partitions write their complete positions at different times, so they are made to write one together now and
// then.
std::string PartitionedStreamSource::position() {
  PartsPosition position{.complete = true};
  for (const Part* part : own_) {
    if (bytes_until_complete_ == 0) part->source->require_complete_position();
    position.complete &= part->source->is_complete(position.parts.emplace_back(part->source->position()));
  }
  const std::string bytes = std::string(kPartsMark) + write_fields(position);
  bytes_until_complete_ =
      position.complete ? bytes.size() : bytes_until_complete_ - std::min(bytes_until_complete_, bytes.size());
  return bytes;
}

bool PartitionedStreamSource::is_complete(std::string_view position) const {
  return !position.starts_with(kPartsMark) || !position.substr(kPartsMark.size()).starts_with('\0');
}

StatusOr<int64_t> PartitionedStreamSource::discover() {
  int64_t earliest_ns = kNever;
  for (const Part* part : own_) {
    RS_ASSIGN_OR_RETURN(next_ns, part->source->discover());
    earliest_ns = std::min(earliest_ns, next_ns);
  }
  add_up_counters();
  return earliest_ns;
}

void PartitionedStreamSource::add_up_counters() {
  for (const auto member : {&TaskCounters::lag_bytes, &TaskCounters::expiring_bytes, &TaskCounters::skipped_bytes}) {
    uint64_t sum = 0;
    for (const Part& part : all_) sum += (part.counters.*member).get();
    (context_.counters->*member).set(sum);
  }
}

// With clocks the partition that is furthest behind comes first, so that few windows are open.
StatusOr<Offer> PartitionedStreamSource::poll(const Demand& demand) {
  std::vector<std::pair<int64_t, size_t>> order;
  for (size_t turn = 0; turn < own_.size(); ++turn) {
    const Part& part = *own_[(next_ + turn) % own_.size()];
    const std::optional<uint64_t> log = demand.watermark_of ? part.source->next_log() : std::nullopt;
    order.emplace_back(log ? demand.watermark_of(0, id_within_stream(part.number, *log)) : kNoWatermark, turn);
  }
  std::ranges::sort(order);
  Offer nothing{.kind = is_input_done(0) ? Offer::Kind::kEnd : Offer::Kind::kWait};
  for (const auto& [watermark, turn] : order) {
    const Part& part = *own_[(next_ + turn) % own_.size()];
    RS_ASSIGN_OR_RETURN(offer, part.source->poll({.bytes = demand.bytes, .lines = demand.lines}));
    if (offer.kind == Offer::Kind::kRetry) nothing.kind = offer.kind;
    if (offer.kind != Offer::Kind::kSplit) continue;
    if (offer.file >> kPartitionShift != 0)
      return make_error(ErrorId::kStreamPartitions,
                        "the job has seen more than a million logs in " + part.source->name(0),
                        {{"next", "submit it anew, with from= for the time that it had reached"}});
    next_ += turn + 1;
    offer.file |= part.number << kPartitionShift;
    offer.last = offer.last && is_input_done(0);
    return offer;
  }
  if (is_input_done(0)) nothing.kind = Offer::Kind::kEnd;
  return nothing;
}

StatusOr<std::string> PartitionedStreamSource::history_config(const std::string& oldest) {
  std::vector<uint64_t> ends;
  for (const Part& part : all_) {
    RS_ASSIGN_OR_RETURN(end, part.source->next_line());
    if (!end) return "";
    ends.push_back(*end);
  }
  return stream_config_until(oldest, ends);
}

bool PartitionedStreamSource::is_caught_up() const {
  return context_.graph.source.endless &&
         std::ranges::all_of(own_, [](const Part* part) { return part->source->is_caught_up(); });
}

bool PartitionedStreamSource::is_filled() {
  return context_.graph.source.endless &&
         std::ranges::all_of(own_, [](Part* part) { return part->source->is_filled(); });
}

bool PartitionedStreamSource::has_moved() const {
  return std::ranges::any_of(own_, [](const Part* part) { return part->source->has_moved(); });
}

bool PartitionedStreamSource::is_input_done(size_t) const {
  return !context_.graph.source.endless &&
         std::ranges::all_of(own_, [](const Part* part) { return part->source->is_input_done(0); });
}

// A partition whose owner does not respond may get lines of a new writer, so it holds time back.
void PartitionedStreamSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  if (clock_of_input(context_.graph) == nullptr) return;
  listed_names_.clear();
  const Part* unknown = nullptr;
  for (const Part* part : own_) {
    if (part->source->may_have_unknown_logs()) unknown = part;
    part->source->partitions([&](PartitionInfo log) {
      log.id = id_within_stream(part->number, log.id);
      log.name = listed_names_.emplace_back(name_within_stream(part->number, log.name));
      each(log);
    });
  }
  if (unknown != nullptr) each({.id = kUnlistedPartitions, .name = unknown->source->name(0)});
}

void PartitionedStreamSource::acknowledge(const Split& split) {
  source_of(split.file).acknowledge(within_partition(split));
  add_up_counters();
}

Status PartitionedStreamSource::verify(std::span<const Split>) {
  for (const Part& part : all_) RS_RETURN_IF_ERROR(part.source->verify({}));
  add_up_counters();
  return Ok();
}

uint64_t PartitionedStreamSource::partition_of(const Split& split) {
  return id_within_stream(split.file >> kPartitionShift, source_of(split.file).partition_of(within_partition(split)));
}

std::string_view PartitionedStreamSource::partition_name(const Split& split) {
  split_name_ =
      name_within_stream(split.file >> kPartitionShift, source_of(split.file).partition_name(within_partition(split)));
  return split_name_;
}
}  // namespace rs
