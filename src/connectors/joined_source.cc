#include "connectors/joined_source.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "base/time.h"
#include "connectors/backfill_source.h"
#include "connectors/partitions.h"
#include "connectors/reading_order.h"
#include "connectors/sampled_output.h"
#include "connectors/stream/stream_source.h"
#include "engine/source/input_slots.h"
#include "engine/source/joined_position.h"
#include "format/text/scan.h"

namespace rs {
namespace {
Graph graph_of_input(const Graph& job, size_t input) {
  Graph graph = job;
  graph.source = job.source_of(input);
  graph.files = job.files_of(input);
  if (input > 0) graph.find_logs = job.joined[input - 1].find_logs;
  graph.joined.clear();
  // As with ticks, all epochs that the log holds may be without a split of this input, so a position must stand alone.
  graph.policy.tick_ns = std::max<int64_t>(graph.policy.tick_ns, 1);
  for (const TaskId source : graph.sources) {
    TaskSpec& task = graph.tasks[source.value];
    if (input > 0 && input <= task.joined_chains.size()) task.chain = task.joined_chains[input - 1];
    for (Fork& fork : task.forks) fork.input = fork.input == input ? 0 : 1;
    std::erase_if(task.outputs, [input](const OutputSpec& output) { return output.input != input && !output.refused; });
    for (OutputSpec& output : task.outputs) output.input = 0;
  }
  return graph;
}

uint64_t known_size(const Graph& graph) {
  if (graph.source.endless) return UINT64_MAX;
  if (const std::optional<StreamExtent> extent = decode_extent(graph.source.config); extent && extent->end)
    return *extent->end - extent->begin;
  uint64_t bytes = 0;
  for (const InputFile& file : graph.files) bytes += file.at_start.size;
  const std::vector<StreamExtent> extents = decode_extents(graph.source.config);
  for (const StreamExtent& extent : extents) bytes += extent.end.value_or(extent.begin) - extent.begin;
  return graph.files.empty() && extents.empty() ? UINT64_MAX : bytes;
}

// Sampling takes longer than storing a small input. Compressed text can only be read from its start.
bool pays_to_sample(const Graph& graph, const std::vector<uint64_t>& sizes) {
  constexpr uint64_t kLargeBytes = 4u << 20;
  constexpr size_t kMostFiles = 256;
  for (size_t input = 0; input < graph.inputs(); ++input) {
    const auto& source = graph.source_of(input);
    if (source.connector != "file" || (source.packed && source.columnar.empty()) || sizes[input] == UINT64_MAX ||
        graph.files_of(input).size() > kMostFiles)
      return false;
  }
  return graph.rules().uses_statistics && std::ranges::none_of(graph.tasks, &TaskSpec::stores_right) &&
         std::ranges::count_if(sizes, [](uint64_t bytes) { return bytes >= kLargeBytes; }) > 1;
}

// The id of a file is Split::file, with the input's bits. Other ids only have to differ within their input.
uint64_t joined_id(size_t input, uint64_t id) { return id == kUnlistedPartitions ? id : id ^ file_of_input(input, 0); }
}  // namespace

std::string position_of_input(const std::string& position, const Graph& graph, size_t slot) {
  const JoinedPosition joined = decode_joined_position(position).value_or(JoinedPosition());
  return slot < joined.inputs.size() && !joined.precedes(graph, slot) ? live_position(joined.inputs[slot]) : "";
}

JoinedSource::JoinedSource(const SourceContext& context, Open open) : context_(context), open_(std::move(open)) {
  const Graph& graph = context.graph;
  RS_CHECK(graph.inputs() > 1 && graph.inputs() <= kMaxInputs, "Split::file can name each input");
  const bool has_join = std::ranges::any_of(graph.tasks, [](const TaskSpec& task) { return task.right_from > 0; });
  traits_.sequential = graph.isolates_failures;  // I3: a line must fail before its epoch is recorded.
  bool has_no_traits = true;
  for (size_t i = 0; i < graph.inputs(); ++i) {
    Input& input = *inputs_.emplace_back(std::make_unique<Input>());
    input.graph = graph_of_input(graph, i);
    input.has_clocks = clock_of_input(graph, i) != nullptr;
    if (!input.has_clocks) input.size = known_size(input.graph);
    if (!has_join && input.size != UINT64_MAX) input.size = i;
    input.levels.assign(graph.sources.size(), kNoWatermark);
    input.tables = tables_before(graph, i);
    open_input(i);
    const SourceTraits own = input.source->traits();
    if (graph.source_of(i).is_dropped) continue;
    const bool is_first = std::exchange(has_no_traits, false);
    RS_CHECK(is_first || own.partitioned == traits_.partitioned || graph.sources.size() == 1,
             "one task reads inputs of which only some are partitioned");
    traits_ = {.sequential = traits_.sequential || own.sequential,
               .remote = traits_.remote || own.remote,
               .resends = traits_.resends || own.resends,
               .partitioned = (is_first || traits_.partitioned) && own.partitioned};
  }
  std::vector<uint64_t> sizes;
  for (const auto& input : inputs_) sizes.push_back(input->size);
  if (has_join && !traits_.sequential && context.task == graph.sources.at(0) && pays_to_sample(graph, sizes)) {
    std::vector<uint64_t> sent;
    for (size_t i = 0; i < inputs_.size() && sent.size() == i; ++i) {
      if (const auto bytes = sampled_output_bytes(graph, context.task, i, inputs_[i]->source.get()))
        sent.push_back(*bytes);
      open_input(i);
    }
    for (size_t i = 0; i < sent.size() && sent.size() == sizes.size(); ++i) inputs_[i]->size = sizes[i] = sent[i];
  }
  const std::vector<uint64_t> ranks = ranks_of_inputs(graph, sizes);
  for (size_t i = 0; i < ranks.size(); ++i)
    if (sizes[i] != UINT64_MAX) inputs_[i]->size = ranks[i];
  for (size_t i = 0; i < inputs_.size(); ++i) {
    if (graph.source_of(i).is_dropped) continue;
    if (inputs_[i]->source->traits().sequential != traits_.sequential) open_input(i);
    RS_CHECK(inputs_[i]->source->traits().sequential == traits_.sequential, "every source can be read in order");
  }
}

void JoinedSource::open_input(size_t number) {
  Input& input = *inputs_[number];
  const auto waits =
      context_.graph.isolates_failures ? std::bind_front(&JoinedSource::note_outage, this, number) : context_.waits;
  input.source = open_({input.graph, context_.task, context_.incarnation, context_.clock, context_.directory,
                        context_.stream, &input.counters, context_.woken, context_.note, context_.resent,
                        traits_.sequential, waits, &context_.graph, number, &shared_, context_.schedule});
}

// The task waits for as long as any input does.
void JoinedSource::note_outage(size_t input, const std::string& cause) {
  const uint64_t companions = inputs_[input]->source != nullptr ? companions_of(input) : uint64_t{1} << input;
  std::string any;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    if ((companions >> i & 1) != 0) inputs_[i]->state.outage = cause;
    if (any.empty()) any = inputs_[i]->state.outage;
  }
  if (context_.waits) context_.waits(any);
}

uint64_t JoinedSource::companions_of(size_t input) const {
  uint64_t inputs = 0;
  for (size_t i = 0; i < inputs_.size(); ++i)
    if (inputs_[i]->source != nullptr && inputs_[i]->source->connection() == inputs_[input]->source->connection())
      inputs |= uint64_t{1} << i;
  return inputs;
}

// All connectors are closed first, because a server may allow only one connection for their position.
Status JoinedSource::reopen(uint64_t inputs, std::span<const LoggedSource> records) {
  RS_ASSIGN_OR_RETURN(parts, divide(records));
  std::vector<size_t> numbers;
  for (size_t i = 0; i < inputs_.size(); ++i)
    if ((inputs >> i & 1) != 0) numbers.push_back(i);
  for (const size_t i : numbers) {
    Input& input = *inputs_[i];
    if (!input.state.outage.empty()) note_outage(i, "");
    std::erase_if(shared_, [&input](const auto& each) { return each.second.get() == input.source->connection(); });
    input.ended = false;
    const auto* const backfill = dynamic_cast<const BackfillSource*>(input.source.get());
    input.resumes = backfill != nullptr && backfill->mixes_rows();
    input.reads_history_first |= input.resumes;
  }
  for (const size_t i : numbers) inputs_[i]->source.reset();
  for (const size_t i : numbers) {
    open_input(i);
    if (inputs_[i]->reads_history_first) dynamic_cast<BackfillSource&>(*inputs_[i]->source).hold_live_rows();
  }
  std::erase_if(unacknowledged_, [&](const Split& split) {
    return split.number >= recorded_below_ && (inputs >> input_of_file(split.file) & 1) != 0;
  });
  const uint64_t acknowledged_below = unacknowledged_.empty() ? UINT64_MAX : unacknowledged_.front().number;
  for (const size_t i : numbers) {
    RS_RETURN_IF_ERROR(inputs_[i]->source->restore(parts[i]));
    for (const LoggedSource& logged : parts[i])
      for (const Split& split : logged.record.shares.at(0).splits)
        if (split.number < acknowledged_below) inputs_[i]->source->acknowledge(split);
  }
  return Ok();
}

bool JoinedSource::has_paused_input() const {
  for (size_t input = 0; input < inputs_.size(); ++input)
    if (is_paused(input) && !is_input_done(input)) return true;
  return false;
}

Split JoinedSource::within_input(Split split) {
  split.file = file_in_input(split.file);
  return split;
}

Source& JoinedSource::source_of(uint32_t file) const {
  RS_CHECK(input_of_file(file) < inputs_.size(), "a split belongs to an input of the job");
  return *inputs_[input_of_file(file)]->source;
}

// Returns the records as each input would have written them alone.
StatusOr<std::vector<std::vector<LoggedSource>>> JoinedSource::divide(std::span<const LoggedSource> records) const {
  std::vector<std::vector<LoggedSource>> parts(inputs_.size());
  const auto damaged = [] {
    return make_error(ErrorId::kStateDamaged, "could not read the saved positions of the job's inputs");
  };
  for (const auto& [record, place] : records) {
    std::optional<JoinedPosition> decoded = decode_joined_position(record.position);
    if (!decoded) return damaged();
    JoinedPosition& position = *decoded;
    // The inputs that an update has added are missing from the earlier records.
    if (context_.graph.input_slots.empty() ? position.inputs.size() != inputs_.size()
                                           : position.inputs.size() > inputs_.size())
      return damaged();
    for (size_t i = 0; i < position.inputs.size(); ++i) {
      if (position.precedes(context_.graph, i)) continue;
      const std::vector<SourceShare> shares(record.shares.size());
      parts[i].push_back({{record.epoch, record.time_ns, shares, std::move(position.inputs[i])}, place});
    }
    for (size_t reader = 0; reader < record.shares.size(); ++reader) {
      for (const Split& split : record.shares[reader].splits) {
        const size_t slot = input_of_file(split.file);
        if (slot >= position.inputs.size()) return damaged();
        RS_CHECK(!position.precedes(context_.graph, slot), "the task has removed the splits of former inputs");
        parts[slot].back().record.shares[reader].splits.push_back(within_input(split));
      }
    }
  }
  return parts;
}

Status JoinedSource::restore(std::span<const LoggedSource> records) {
  RS_ASSIGN_OR_RETURN(parts, divide(records));
  for (const LoggedSource& logged : records)
    for (const SourceShare& share : logged.record.shares)
      unacknowledged_.insert(unacknowledged_.end(), share.splits.begin(), share.splits.end());
  std::ranges::sort(unacknowledged_, {}, &Split::number);
  if (!unacknowledged_.empty()) recorded_below_ = next_number_ = unacknowledged_.back().number + 1;
  for (size_t i = 0; i < inputs_.size(); ++i) RS_RETURN_IF_ERROR(inputs_[i]->source->restore(parts[i]));
  return Ok();
}

StatusOr<int64_t> JoinedSource::discover() {
  int64_t earliest_ns = kNever;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    if (std::exchange(inputs_[i]->resumes, false)) inputs_[i]->state.lines_left = UINT64_MAX;
    if (is_paused(i) || (is_input_done(i) && !inputs_[i]->source->traits().partitioned)) continue;
    StatusOr<int64_t> found = inputs_[i]->source->discover();
    inputs_[i]->state.has_failed = !found.ok();
    RS_ASSIGN_OR_RETURN(next_ns, std::move(found));
    earliest_ns = std::min(earliest_ns, next_ns);
  }
  add_up_counters();
  return earliest_ns;
}

void JoinedSource::add_up_counters() {
  for (const auto& input : inputs_) input->state.lag_bytes = input->counters.lag_bytes.get();
  for (const auto member : {&TaskCounters::lag_bytes, &TaskCounters::expiring_bytes, &TaskCounters::skipped_bytes}) {
    uint64_t sum = 0;
    for (const auto& input : inputs_) sum += (input->counters.*member).get();
    (context_.counters->*member).set(sum);
  }
}

// Finite inputs without clocks are read one after another: in a job with a join the smallest first, or as `store=`
// asks, so that the join need not store the rows of the largest, and otherwise in the order of the job. Of the inputs
// with clocks, the one that is furthest behind comes first.
std::vector<size_t> JoinedSource::reading_order(size_t reader) {
  std::vector<size_t> order;
  for (size_t i = 0; i < inputs_.size(); ++i)
    if (!is_input_done(i) && !is_paused(i)) order.push_back(i);
  std::ranges::sort(order, {}, [&](size_t i) {
    const Input& input = *inputs_[i];
    return std::tuple(awaits_tables(i), input.size, input.has_clocks != clocks_first_, input.levels[reader],
                      input.offered_bytes, i);
  });
  if (!order.empty() && inputs_[order[0]]->size != UINT64_MAX && !is_unavailable(order[0])) order.resize(1);
  return order;
}

// Events that were read before their table would only wait in the state of the temporal join.
bool JoinedSource::awaits_tables(size_t input) const {
  return std::ranges::any_of(inputs_[input]->tables, [this](size_t table) {
    return !inputs_[table]->was_current && !is_input_done(table) && !is_unavailable(table);
  });
}

StatusOr<Offer> JoinedSource::poll_input(size_t index, const Demand& demand) {
  Input& input = *inputs_[index];
  const size_t readers = input.levels.size();
  Demand own{.bytes = demand.bytes,
             .lines = input.source->is_within_batch() ? demand.lines : std::min(demand.lines, input.state.lines_left),
             .reader = (demand.reader + readers - index % readers) % readers,  // See reader_of_file().
             .number = next_number_,
             .epoch = demand.epoch};
  if (demand.watermark_of && input.has_clocks)
    own.watermark_of = [&demand, index](uint32_t, uint64_t id) {
      return demand.watermark_of(static_cast<uint32_t>(index), joined_id(index, id));
    };
  StatusOr<Offer> polled = input.source->poll(own);
  input.state.has_failed = !polled.ok();
  RS_ASSIGN_OR_RETURN(offer, std::move(polled));
  input.ended = offer.kind == Offer::Kind::kEnd || offer.last;
  if (offer.kind != Offer::Kind::kSplit) return offer;
  RS_CHECK(input_of_file(offer.file) == 0, "the number of a file leaves room for the input");
  if (own.watermark_of)
    input.levels[demand.reader] =
        own.watermark_of(0, input.source->partition_of({0, offer.file, offer.begin, offer.end}));
  if (uint64_t& left = input.state.lines_left; left != UINT64_MAX)
    left -= std::min<uint64_t>(left, count_newlines(offer.lines));
  input.offered_bytes += offer.end - offer.begin;
  clocks_first_ = !input.has_clocks;
  offer.file = file_of_input(index, offer.file);
  unacknowledged_.push_back({next_number_++, offer.file, offer.begin, offer.end});
  offer.last = offer.last && reading_order(demand.reader).empty() && !has_paused_input();
  return offer;
}

StatusOr<Offer> JoinedSource::poll(const Demand& demand) {
  RS_CHECK(demand.reader < context_.graph.sources.size(), "a split goes to a source task");
  for (size_t input = 0; input < inputs_.size(); ++input)
    if (inputs_[input]->source->is_within_batch()) return poll_input(input, demand);
  Offer nothing{.kind = has_paused_input() ? Offer::Kind::kWait : Offer::Kind::kEnd};
  for (const size_t input : reading_order(demand.reader)) {
    if (awaits_tables(input)) continue;
    RS_ASSIGN_OR_RETURN(offer, poll_input(input, demand));
    inputs_[input]->was_current = inputs_[input]->was_current || is_current(input);
    if (offer.kind == Offer::Kind::kSplit) return offer;
    if (offer.kind == Offer::Kind::kEnd) return poll(demand);
    if (nothing.kind != Offer::Kind::kRetry) nothing.kind = offer.kind;
  }
  return nothing;
}

bool JoinedSource::is_input_done(size_t input) const {
  return inputs_[input]->ended || inputs_[input]->source->is_input_done(0);
}

bool JoinedSource::is_caught_up() const {
  bool waits = false;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    if (is_input_done(i)) continue;
    if (!is_paused(i) && !inputs_[i]->source->is_caught_up()) return false;
    waits = true;
  }
  return waits;
}

bool JoinedSource::is_current(size_t input) {
  return is_input_done(input) || (!is_paused(input) && inputs_[input]->source->is_current(0));
}

// I4: the job does not wait for an input that has stopped or cannot be reached, unless no other one can be reached.
bool JoinedSource::is_filled() {
  bool has_live_input = false, are_all_filled = true;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    State& state = inputs_[i]->state;
    if (is_input_done(i)) continue;
    state.is_filled = state.is_filled || (!is_paused(i) && inputs_[i]->source->is_filled());
    has_live_input |= state.is_filled || state.outage.empty();
    are_all_filled &= state.is_filled || is_unavailable(i);
  }
  return has_live_input && are_all_filled;
}

bool JoinedSource::has_moved() const {
  return std::ranges::any_of(
      inputs_, [](const auto& input) { return input->state.lines_left > 0 && input->source->has_moved(); });
}

bool JoinedSource::is_within_batch() const {
  return std::ranges::any_of(inputs_, [](const auto& input) { return input->source->is_within_batch(); });
}

bool JoinedSource::is_acknowledging() const {
  return std::ranges::any_of(inputs_, [](const auto& input) { return input->source->is_acknowledging(); });
}

size_t JoinedSource::splits_left(size_t most) const {
  size_t left = 0;
  for (size_t i = 0; i < inputs_.size(); ++i)
    if (!is_input_done(i)) left += inputs_[i]->source->splits_left(most);
  return std::min(left, most);
}

void JoinedSource::partitions(const std::function<void(const PartitionInfo&)>& each) {
  for (uint32_t i = 0; i < inputs_.size(); ++i) {
    if (!inputs_[i]->has_clocks) continue;
    // I3: an input that has stopped is never idle.
    if (is_paused(i)) each({.id = kUnlistedPartitions, .input = i, .name = "a table that has stopped"});
    inputs_[i]->source->partitions([&each, i](PartitionInfo partition) {
      partition.id = joined_id(i, partition.id);
      partition.input = i;
      each(partition);
    });
  }
}

// The inputs write their complete positions at different times, so they are made to write one together now and then.
std::string JoinedSource::position() {
  JoinedPosition position{.complete = true};
  recorded_below_ = next_number_;
  for (const auto& input : inputs_) {
    if (bytes_until_complete_ == 0) input->source->require_complete_position();
    position.complete &= input->source->is_complete(position.inputs.emplace_back(input->source->position()));
  }
  RS_CHECK(position.complete || bytes_until_complete_ > 0, "a source writes a complete position when it is told to");
  for (const SlotUse& use : context_.graph.slot_uses) position.generations.push_back(use.generation);
  const std::string bytes = encode_joined_position(position);
  bytes_until_complete_ =
      position.complete ? bytes.size() : bytes_until_complete_ - std::min(bytes_until_complete_, bytes.size());
  return bytes;
}

bool JoinedSource::is_complete(std::string_view position) const {
  if (!position.starts_with(kJoinedMark)) return inputs_[0]->source->is_complete(position);
  return position.size() > kJoinedMark.size() && position[kJoinedMark.size()] != 0;
}

void JoinedSource::acknowledge(const Split& split) {
  RS_CHECK(split.number < next_number_, "the split was offered or restored");
  // The engine may skip epochs when it acknowledges, so all splits up to this one count, of every input.
  for (; !unacknowledged_.empty() && unacknowledged_.front().number <= split.number; unacknowledged_.pop_front())
    source_of(unacknowledged_.front().file).acknowledge(within_input(unacknowledged_.front()));
  add_up_counters();
}

StatusOr<Offer::Kind> JoinedSource::skip_recorded() {
  for (const auto& input : inputs_)
    if (input->source->traits().resends) return input->source->skip_recorded();
  return Offer::Kind::kEnd;
}

Status JoinedSource::read(const Split& split, Purpose purpose, const Lines& lines) {
  return source_of(split.file).read(within_input(split), purpose, lines);
}

Status JoinedSource::verify(std::span<const Split> splits) {
  std::vector<Split> own;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    own.clear();
    for (const Split& split : splits)
      if (input_of_file(split.file) == i) own.push_back(within_input(split));
    RS_RETURN_IF_ERROR(inputs_[i]->source->verify(own));
  }
  add_up_counters();
  return Ok();
}

uint64_t JoinedSource::partition_of(const Split& split) {
  return joined_id(input_of_file(split.file), source_of(split.file).partition_of(within_input(split)));
}

// A pipe takes its line numbers from the task, which counts the lines of all inputs.
std::string JoinedSource::place(const Split& split, const Fault& fault) {
  Source& source = source_of(split.file);
  return source.traits().resends ? Source::place(split, fault) : source.place(within_input(split), fault);
}
}  // namespace rs
