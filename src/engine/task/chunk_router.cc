#include "engine/task/chunk_router.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failed_row.h"
#include "base/fields.h"
#include "base/hash.h"
#include "engine/log/entries.h"
#include "engine/task/line_limit.h"
#include "engine/task/repair.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "format/typed_rows.h"

namespace rs {
ChunkRouter::ChunkRouter(const TaskSpec& task, ChunkSink* sink, size_t max_line_bytes, size_t input)
    : ends_per_version_(task.forks.size() + 1),
      task_(task.name),
      max_made_bytes_(max_line_bytes + kKeyRoom),
      sink_(sink) {
  add_groups(task, input, 0);
  for (size_t version = 1; version <= task.repairs.size(); ++version)
    add_groups(version_of(task, version), input, version);
  for (Group& group : groups_) {
    if (!group.spec.refused) continue;
    RS_CHECK(refused_group_ == nullptr && group.builders.size() == 1, "what is refused goes one way");
    refused_group_ = &group;
  }
  add_chain_ends(task, input, 0);
  for (size_t version = 1; version <= task.repairs.size(); ++version)
    add_chain_ends(version_of(task, version), input, version);
}

ChunkRouter::~ChunkRouter() = default;

void ChunkRouter::add_groups(const TaskSpec& task, size_t input, size_t version) {
  size_t first = 0;
  for (const OutputSpec& spec : task.outputs) {
    Group group{.spec = spec,
                .output = static_cast<uint32_t>(&spec - task.outputs.data()),
                .first_out = first,
                .version = version};
    RS_CHECK(!spec.channels.empty(), "an output has a channel");
    first += spec.channels.size();
    if ((spec.input != input && !spec.refused) || (version > 0 && !spec.combine)) continue;
    const bool hash = spec.routing == Routing::kHash;
    RS_CHECK(!hash || spec.channels.size() <= kKeyGroups, "each receiver owns a key group");
    RS_CHECK(!spec.combine || hash, "what is added up by key is routed by key");
    group.builders.resize(hash ? spec.channels.size() : 1);
    for (uint16_t g = 0; hash && g < kKeyGroups; ++g) {
      group.owner.push_back(owner_of(KeyGroup(g), spec.channels.size()));
    }
    if (spec.combine) group.combiner = spec.combine->make_combiner();
    groups_.push_back(std::move(group));
  }
}

void ChunkRouter::add_chain_ends(const TaskSpec& task, size_t input, size_t version) {
  ends_.resize(ends_.size() + ends_per_version_);
  const auto ends = std::span(ends_).last(ends_per_version_);
  for (uint32_t fork = 0; fork < ends.size(); ++fork) {
    if (fork > 0 && task.forks[fork - 1].input != input) continue;
    ChainEnd& end = *(ends[fork] = std::make_unique<ChainEnd>());
    const std::vector<OperatorSpecPtr>& operators = chain_of(task, chain_number(static_cast<uint32_t>(input), fork));
    end.router = this;
    end.fork = fork;
    end.writes_rows = !operators.empty() && operators.back()->traits().writes_rows;
    if (fork == 0) continue;
    end.chain = std::make_unique<Chain>(operators, &end);
    ends[task.forks[fork - 1].from]->forks.push_back(end.chain.get());
  }
  for (Group& group : groups_) {
    if (group.spec.refused || (group.combiner && group.version != version)) continue;
    ChainEnd& end = *ends[group.spec.fork];
    end.groups.push_back(&group);
    for (uint32_t fork = group.spec.fork;; fork = task.forks[fork - 1].from) {
      ends[fork]->all_groups.push_back(&group);
      if (fork == 0) break;
    }
    end.clock_set = clock_set_index(task, group.spec);
  }
}

Chain* ChunkRouter::fork_chain(size_t number) {
  if (number < kMaxInputs || number - kMaxInputs + 1 >= ends_per_version_) return nullptr;
  const std::unique_ptr<ChainEnd>& end = ends_[number - kMaxInputs + 1];
  return end ? end->chain.get() : nullptr;
}

void ChunkRouter::discard() {
  refused_.clear();
  for (Group& group : groups_) {
    for (Builder& builder : group.builders) builder = {};
    group.errors = {};
    group.failed_lines.clear();
    if (!group.combiner) continue;
    group.combiner = group.spec.combine->make_combiner();
    group.combiner->use_filter(group.filter.get());
  }
}

void ChunkRouter::use_filters(std::span<const OutputFilter> filters) {
  for (Group& group : groups_) {
    const auto found = std::ranges::find(filters, group.output, &OutputFilter::output);
    group.filter = found != filters.end() ? found->keys : nullptr;
    if (group.combiner) group.combiner->use_filter(group.filter.get());
  }
}

uint64_t ChunkRouter::held_bytes() const {
  uint64_t bytes = 0;
  for (const Group& group : groups_) bytes += group.combiner ? group.combiner->bytes() : 0;
  return bytes;
}

bool ChunkRouter::combines() const {
  return std::ranges::all_of(
      groups_, [](const Group& group) { return !group.combiner || group.version > 0 || group.combiner->combines(); });
}

bool ChunkRouter::carries_partitions() const {
  return std::ranges::any_of(groups_, [](const Group& group) { return group.spec.carries_partitions; });
}

void ChunkRouter::begin(Epoch epoch, Origin origin) {
  RS_CHECK(refused_.empty(), "what was refused has left with its split");
  epoch_ = epoch;
  origin_ = origin;
  version_ = turns_ = 0;
  for (Group& group : groups_) {
    if (group.combiner) group.combiner->begin(epoch, origin);
    group.error_pieces = 0;
    for (Builder& builder : group.builders) {
      RS_CHECK(builder.payload.empty(), "a payload has one origin");
      builder.pieces = 0;
    }
  }
}

void ChunkRouter::turn_to(size_t version) {
  if (std::exchange(version_, version) == version) return;
  const Origin next{origin_.task, origin_.split, origin_.piece + ++turns_};
  for (Group& group : groups_)
    if (group.combiner) group.combiner->begin(epoch_, next);
}

Status ChunkRouter::ChainEnd::emit(const Batch& batch) {
  if (batch.runs.empty()) return Ok();
  RS_CHECK(batch.runs.back().end <= batch.text.size(), "runs lie in their text");
  for (Chain* const next : forks) RS_RETURN_IF_ERROR(next->process(batch));
  if (groups.empty()) return Ok();
  const auto may_be_long = [this](Run run) { return run.end - run.begin > router->max_made_bytes_; };
  if (std::ranges::none_of(batch.runs, may_be_long)) return router->pass(batch, *this);
  RS_ASSIGN_OR_RETURN(fits, router->refuse_long(batch, *this));
  return router->pass(fits ? batch : router->selection_.of(batch), *this);
}

Status ChunkRouter::pass(const Batch& batch, ChainEnd& end) {
  if (batch.runs.empty()) return Ok();
  for (Group* const each : end.groups) {
    Group& group = *each;
    if (group.combiner) {
      RS_RETURN_IF_ERROR(group.combiner->add(batch, end));
    } else if (batch.keyed) {
      // Versions share a payload, and one of them may have keys that the receiver does not need.
      if (group.builders[0].tuples == 0) close(group, 0, PayloadKind::kLines);
      append_keyed(group, batch);
    } else {
      RS_CHECK(group.spec.routing != Routing::kHash, "the planner routes by key only what has one");
      if (group.builders[0].tuples > 0) close(group, 0, PayloadKind::kKeyed);
      for (const Run& run : batch.runs) {
        append_lines(group, group.builders[0], batch.text.substr(run.begin, run.end - run.begin));
      }
    }
  }
  return Ok();
}

// Sources bound what they read; operators and programs may lengthen it. False: selection_ has the lines that fit.
StatusOr<bool> ChunkRouter::refuse_long(const Batch& batch, ChainEnd& end) {
  Status status;
  const bool all = selection_.keep(batch, [&](std::string_view line) {
    const Status why = check_made_line(line, max_made_bytes_ - kKeyRoom);
    if (why.ok()) return true;
    if (status.ok()) status = line.size() > kLongestMadeLineBytes ? why : end.refuse(line, why);
    return false;
  });
  if (!status.ok()) return status;
  return all;
}

Status ChunkRouter::ChainEnd::refuse(std::string_view line, const Status& why) {
  if (!router->has_quarantine() && error_id(why) == ErrorId::kLateRow) return Ok();  // Its clock has counted it.
  if (router->count_error(*this, line, why)) return Ok();
  if (router->refuse_) return router->refuse_(line, why, fork);
  if (!router->keeps(why)) return why;
  router->keep(line, why, 0, "task " + absl::StrReplaceAll(router->task_, {{"\t", "\\t"}, {"\n", "\\n"}}), fork);
  return Ok();
}

// R9: returns true if the error is on its way to all that would have got the row. With a quarantine, only deletions
// are counted, because they may take back an error from the time before it was added.
bool ChunkRouter::count_error(const ChainEnd& end, std::string_view line, const Status& why) const {
  const std::optional<FailedRow> row = failed_row_of(why);
  const auto is_appended = [](const Group* group) { return group->spec.appended_errors != AppendedErrors::kFail; };
  const auto is_kept_from = [&](const Group* group) {
    return keeps(why) && (!is_appended(group) || group->spec.prefers_quarantine || error_id(why) == ErrorId::kLateRow);
  };
  const auto takes_it = [&](const Group* group) {
    if (!is_appended(group)) return group->spec.error_owner != 0 && row && (!is_kept_from(group) || row->weight < 0);
    return !is_kept_from(group) && (is_caused_by_rows(why) || (!failed_ && is_malformed_line(why)));
  };
  if (end.all_groups.empty() || !std::ranges::all_of(end.all_groups, takes_it)) return false;
  for (Group* const group : end.all_groups)
    is_appended(group) ? group->errors.add_appended_row(why) : group->errors.add_row(why);
  const auto keeps_lines = [](const Group* group) { return group->spec.appended_errors == AppendedErrors::kKept; };
  if (failed_ && std::ranges::any_of(end.all_groups, keeps_lines)) failed_(line, end.fork);
  return std::ranges::none_of(end.all_groups, is_kept_from);
}

void ChunkRouter::keep_failed_line(uint32_t fork, uint64_t at, const FailedLine& line) {
  for (Group* const group : ends_.at(fork)->all_groups)
    if (group->spec.appended_errors == AppendedErrors::kKept)
      group->failed_lines.try_emplace(at, line).first->second.result = group->spec.error_owner - 1;
}

void ChunkRouter::pass_errors(const RowErrors& errors) {
  for (Group& group : groups_)
    if (group.spec.error_owner != 0 && group.version == 0) group.errors.add(errors);
}

void ChunkRouter::flush_errors(Group& group) {
  if (group.errors.empty()) return;
  const RowErrors errors = std::exchange(group.errors, {}).given_to(group.spec.error_owner - 1);
  if (!errors.empty()) send_errors(group, PayloadKind::kErrors, errors.encode());
  std::vector<FailedLine> lines;
  for (size_t bytes = 0; !group.failed_lines.empty();) {
    const FailedLine& line =
        lines.emplace_back(std::move(group.failed_lines.extract(group.failed_lines.begin()).mapped()));
    bytes += sizeof line + line.file_name.size() + line.text.size();
    if (bytes < kChunkBytes && !group.failed_lines.empty()) continue;
    send_errors(group, PayloadKind::kFailedLines, write_fields(std::exchange(lines, {})));
    bytes = 0;
  }
}

// The errors belong to the empty key, so a rescale takes them to the task that gets their deletions.
void ChunkRouter::send_errors(Group& group, PayloadKind kind, std::string payload) {
  const Origin origin{origin_.task, origin_.split, origin_.piece + group.error_pieces++};
  const size_t channel = group.owner.empty() ? 0 : group.owner[key_group(hash64("")).value];
  Chunk chunk = make_chunk(epoch_, origin, kind, std::move(payload), 0);
  if (group.spec.carries_partitions) chunk.partition = partition_;
  sink_->made(group.first_out + channel, std::move(chunk));
}

bool ChunkRouter::keeps(const Status& why) const {
  RS_CHECK(!why.ok(), "who refuses says why");
  const ErrorId id = report_of(why).row->id;
  return refused_group_ != nullptr && (keeps_only_late_rows_ ? id == ErrorId::kLateRow : id != ErrorId::kInternal);
}

void ChunkRouter::keep(std::string_view line, const Status& why, uint64_t at, std::string_view place, uint32_t fork) {
  RS_CHECK(keeps(why), "any other refusal ends the job");
  const ErrorReport report = report_of(why);
  const ErrorRow& error = *report.row;
  std::string reason(error.title);
  // A late row that still counts in some windows has a note that says so.
  for (const auto& [name, text] : report.details)
    if (error.id == ErrorId::kLateRow && name == "note") reason.append(": ").append(text);
  keep({.place = std::string(place), .code = error.number, .reason = std::move(reason), .line = std::string(line)}, at,
       fork);
}

// A replay may cut its batches elsewhere and refuse in another order, so the rows of a split are sorted before they
// leave (E3).
void ChunkRouter::keep(const QuarantineRow& row, uint64_t at, uint32_t fork) {
  const bool is_late = row.code == error_row(ErrorId::kLateRow).number;
  refused_.push_back({at, quarantine_text(row), is_late ? 0 : fork, is_late});
}

void ChunkRouter::set_place(std::optional<InputPlace> place, std::string_view text) {
  place_ = std::move(place);
  placed_text_ = text;
}

// Called before `lines` are added. A place stays exact while the payload is one unbroken run of the input.
void ChunkRouter::track_place(Builder& builder, std::string_view lines) const {
  const bool exact = place_->exact && lies_in(lines, placed_text_);
  const uint64_t offset = place_->offset + (exact ? static_cast<uint64_t>(lines.data() - placed_text_.data()) : 0);
  if (!builder.place) builder.place = InputPlace{place_->input, offset, true};
  builder.place->exact &= exact && offset == builder.place->offset + builder.payload.size();
}

void ChunkRouter::flush_refused() {
  RS_CHECK(refused_group_ != nullptr, "else the first one ended the job");
  std::sort(refused_.begin(), refused_.end());
  // Each fork repeats the row stages before it. Equal rows are therefore kept as often as any one fork has refused
  // them.
  size_t kept = 0, in_fork = 0;
  for (const Refused* last = nullptr; const Refused& row : refused_) {
    if (last == nullptr || last->at != row.at || last->text != row.text) kept = in_fork = 0;
    if (last != nullptr && last->fork != row.fork) in_fork = 0;
    last = &row;
    if (++in_fork <= kept) continue;
    ++kept;
    if (!row.is_late) sink_->quarantined();
    append_lines(*refused_group_, refused_group_->builders[0], row.text);
  }
  refused_.clear();
}

// Payloads are cut at line ends, at or before kChunkBytes; only a line that is longer than that makes a longer one.
void ChunkRouter::append_lines(Group& group, Builder& builder, std::string_view lines) {
  while (!lines.empty()) {
    size_t room = builder.payload.size() < kChunkBytes ? kChunkBytes - builder.payload.size() : 0;
    size_t take = lines.size();
    if (take > room) {
      size_t end = lines.substr(0, room).rfind('\n');
      take = end == std::string_view::npos ? 0 : end + 1;
      if (take == 0 && builder.payload.empty()) take = lines.find('\n') + 1;
    }
    if (place_ && take > 0 && !group.spec.refused) track_place(builder, lines);
    builder.payload.append(lines.substr(0, take));
    lines.remove_prefix(take);
    if (!lines.empty()) close(group, 0, PayloadKind::kLines);
  }
}

void ChunkRouter::append_keyed(Group& group, const Batch& batch) {
  size_t key = 0;
  auto append = [&](std::string_view line) {
    std::string_view name = batch.keys[key++];
    line = {line.data(), line.size() + 1};  // with its '\n'
    bool hash = group.spec.routing == Routing::kHash;
    size_t b = hash ? group.owner[key_group(hash64(name)).value] : 0;
    Builder& builder = group.builders[b];
    if (!builder.payload.empty() && builder.payload.size() + name.size() + line.size() > kChunkBytes) {
      close(group, b, PayloadKind::kKeyed);
    }
    if (place_) track_place(builder, line);
    put_string(&builder.payload, name);
    put_string(&builder.payload, line);
    ++builder.tuples;
  };
  for (const Run& run : batch.runs) for_each_line(batch.text.substr(run.begin, run.end - run.begin), append);
}

void ChunkRouter::close(Group& group, size_t b, PayloadKind kind) {
  Builder& builder = group.builders[b];
  if (builder.payload.empty()) return;
  RS_CHECK(builder.payload.back() == '\n', "a payload is whole lines");
  uint64_t tuples = kind == PayloadKind::kLines ? count_newlines(builder.payload) : builder.tuples;
  Origin origin = origin_;
  origin.piece = origin_.piece * 65599 + builder.pieces++;
  std::string payload;
  payload.swap(builder.payload);
  builder.tuples = 0;
  const bool writes_rows = !group.spec.refused && ends_[group.spec.fork]->writes_rows;
  RS_CHECK(!writes_rows || kind == PayloadKind::kLines, "rows for a sink have no keys");
  // Cells get their line feeds back only now, so that no chunk ends within a row.
  if (writes_rows && payload.find(kCellBreak) != payload.npos) std::ranges::replace(payload, kCellBreak, '\n');
  Chunk chunk = make_chunk(epoch_, origin, kind, std::move(payload), tuples);
  chunk.place = std::exchange(builder.place, std::nullopt);
  if (chunk.place && kind != PayloadKind::kLines) chunk.place->exact = false;
  if (group.spec.carries_partitions) chunk.partition = partition_;
  size_t channels = group.spec.channels.size();
  switch (group.spec.routing) {
    case Routing::kHash:
      return sink_->made(group.first_out + b, std::move(chunk));
    case Routing::kRotate:
      return sink_->made(group.first_out + epoch_.value % channels, std::move(chunk));
    case Routing::kSpread: {
      const size_t place = chunk.origin.split + chunk.origin.piece;  // the same in each replay (E3)
      return sink_->made(group.first_out + place % channels, std::move(chunk));
    }
    case Routing::kOne:
      for (size_t c = 0; c < channels; ++c) sink_->made(group.first_out + c, chunk);
  }
}

void ChunkRouter::flush_lines() {
  if (!refused_.empty()) flush_refused();
  for (Group& group : groups_) {
    flush_errors(group);
    for (size_t b = 0; b < group.builders.size(); ++b) {
      bool keyed = group.builders[b].tuples > 0;
      close(group, b, keyed ? PayloadKind::kKeyed : PayloadKind::kLines);
    }
  }
}

void ChunkRouter::flush_combined() {
  for (Group& group : groups_) {
    if (!group.combiner) continue;
    std::vector<std::string> payloads(group.spec.channels.size());
    group.combiner->flush(group.owner, &payloads);
    for (size_t c = 0; c < payloads.size(); ++c) entries(group, c, payloads[c]);
  }
}

// Cut between entries, at or before kChunkBytes. What a flush gives is canonical (payload.md), so the pieces are too.
void ChunkRouter::entries(Group& group, size_t channel, const std::string& payload) {
  const auto measure = [&group](std::string_view rest) { return group.combiner->entry_bytes(rest); };
  Origin origin = origin_;
  for (std::string_view rest = payload; !rest.empty(); ++origin.piece) {
    const auto [size, count] = aggregate::first_entries(rest, kChunkBytes, measure);
    Chunk chunk = make_chunk(epoch_, origin, PayloadKind::kEntries, std::string(rest.substr(0, size)), count);
    if (group.spec.carries_partitions) chunk.partition = partition_;
    sink_->made(group.first_out + channel, std::move(chunk));
    rest.remove_prefix(size);
  }
}

Chain::Chain(std::span<const OperatorSpecPtr> operators, Emitter* end) : first_(end) {
  for (size_t i = operators.size(); i-- > 0;) {
    links_.push_back(std::make_unique<Link>(operators[i]->make(), first_));
    first_ = links_.back().get();
  }
}

Chain::Chain(const TaskSpec& task, ChunkRouter* router, size_t input) : Chain(chain_of(task, input), router) {
  router_ = router;
  if (task.repairs.empty()) return;
  repair_gate_ = make_repair_gate(task, input, router, first_);
  first_ = repair_gate_.get();
}

void Chain::observe(size_t position, Observer observer) {
  RS_CHECK(position <= size(), "the chain has this position");
  Emitter*& entry = position == 0 ? first_ : links_[size() - position]->next();
  if (const auto old = probes_.extract(position)) entry = old.mapped().next;
  if (!observer) return;
  Probe& probe = probes_[position];
  probe.observer = std::move(observer);
  probe.next = std::exchange(entry, &probe);
}

Status Chain::Probe::emit(const Batch& batch) {
  std::string shown;
  for (const Run& run : batch.typed != nullptr ? batch.runs : std::span<const Run>())
    for (uint32_t row = run.begin; row < run.end; ++row) shown.append(batch.typed->json(row)).push_back('\n');
  const Run all{0, static_cast<uint32_t>(shown.size())};
  observer(shown.empty() ? batch : Batch{shown, {&all, 1}});
  return next->emit(batch);
}

void Chain::pass_errors(const RowErrors& errors) const {
  if (router_ != nullptr) router_->pass_errors(errors);
}

Status Chain::process(const Batch& batch) { return batch.runs.empty() ? Ok() : first_->emit(batch); }

Status Chain::process_chunk(const Chunk& chunk) {
  if (chunk.kind == PayloadKind::kLines) {
    Run all{0, static_cast<uint32_t>(chunk.bytes())};
    return process(Batch{*chunk.payload, {&all, 1}});
  }
  if (chunk.kind == PayloadKind::kErrors) {
    RS_ASSIGN_OR_RETURN(errors, RowErrors::decode(*chunk.payload));
    pass_errors(errors);
    return Ok();
  }
  RS_CHECK(chunk.kind == PayloadKind::kKeyed, "entries go to an aggregate");
  std::vector<Run> runs;
  std::vector<std::string_view> keys;
  ByteReader in(*chunk.payload);
  while (!in.done()) {
    keys.push_back(in.string());
    std::string_view line = in.string();
    auto begin = static_cast<uint32_t>(line.data() - chunk.payload->data());
    runs.push_back({begin, begin + static_cast<uint32_t>(line.size())});
  }
  if (!in.ok()) return absl::DataLossError("a keyed payload is malformed");
  return process(Batch{*chunk.payload, runs, true, keys});
}
}  // namespace rs
