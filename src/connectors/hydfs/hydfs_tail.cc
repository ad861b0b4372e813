#include "connectors/hydfs/hydfs_tail.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/hash.h"
#include "base/rules.h"
#include "connectors/hydfs/lookup.h"
#include "connectors/hydfs/remote_files.h"
#include "connectors/leftovers.h"
#include "connectors/registry.h"

namespace rs {
namespace {
constexpr std::string_view kTailPositionMark = "HYT1";  // Names the format. Complete or not is the byte after it.
constexpr uint64_t kTurnBytes = 8u << 20;               // After so many bytes of one file, the others get their turn.
constexpr size_t kFewTailedFiles = 64;                  // Below this number, removed files are not searched for.

Status removed_file_error(const std::string& message) {
  return make_error(ErrorId::kSourceVanished, message,
                    {{"next",
                      "continue without those lines with --skip-missing, and remove files only after the job "
                      "has processed them"}});
}
}  // namespace

template <class Fields>
void fields_of(FollowedOffset& file, Fields& f) {
  f(file.number, file.id, file.name, file.offset);
}
template <class Fields>
void fields_of(HydfsTailPosition& position, Fields& f) {
  f(position.complete, position.next_number, position.files);
  f.tail(position, &HydfsTailPosition::unread);
}

std::string encode_position(const HydfsTailPosition& position) {
  return std::string(kTailPositionMark) + write_fields(position);
}

std::optional<HydfsTailPosition> decode_hydfs_tail_position(std::string_view bytes) {
  HydfsTailPosition position;
  if (!bytes.starts_with(kTailPositionMark) || !read_fields(bytes.substr(kTailPositionMark.size()), &position))
    return std::nullopt;
  return position;
}

HydfsTail::HydfsTail(const SourceContext& context, StorageClient* client)
    : context_(context),
      client_(*client),
      guards_data_(context.graph.rules().guards_external_data),
      multiline_(Multiline::of(context.graph.source.multiline)),
      files_at_next_search_(kFewTailedFiles) {
  watch_.names = context.graph.source.names;
  watch_.watcher = derived_uuid(absl::StrCat(context.graph.source.config, context.incarnation.value));
}

HydfsTail::File& HydfsTail::file_of(const FollowedOffset& mark) {
  const storage::Target target{storage::Target::Kind::kFile, mark.name, mark.id};
  numbers_[mark.id] = mark.number;
  next_number_ = std::max(next_number_, mark.number + 1);
  return files_.try_emplace(mark.number, File{mark, RangeCache(&client_, target, context_.woken)}).first->second;
}

// A file that a later complete position lacks stays known here, and the next search removes it again.
Status HydfsTail::restore_position(std::string_view bytes) {
  const std::optional<HydfsTailPosition> position = decode_hydfs_tail_position(bytes);
  if (!position || (!position->unread.empty() && position->unread.size() != position->files.size()))
    return make_error(ErrorId::kStateDamaged, "could not read the saved positions of the followed files");
  next_number_ = std::max(next_number_, position->next_number);
  if (position->complete)
    for (auto& [number, file] : files_) file.size = file.mark.offset;
  for (size_t i = 0; i < position->files.size(); ++i) {
    File& file = file_of(position->files[i]);
    file.acknowledged = file.mark.offset = position->files[i].offset;
    file.size = file.mark.offset + (position->unread.empty() ? 0 : position->unread[i]);
  }
  return Ok();
}

Status HydfsTail::restore(std::span<const LoggedSource> records) {
  for (const LoggedSource& logged : records) RS_RETURN_IF_ERROR(restore_position(logged.record.position));
  for (const LoggedSource& logged : records) {
    for (const Split& split : logged.record.shares[0].splits) {
      const auto file = files_.find(split.file);
      if (file == files_.end())
        return make_error(ErrorId::kStateDamaged, "a recorded split refers to a file that is not being followed");
      file->second.acknowledged = std::min(file->second.acknowledged, split.begin);
      unacknowledged_.push_back(split);
    }
  }
  for (auto& [number, file] : files_) {
    lag_ += file.size - file.acknowledged;
    file.queued = file.has_lines();  // No watch reports it if it has been removed meanwhile.
    if (file.queued) turns_.push_back(number);
  }
  return Ok();
}

StatusOr<int64_t> HydfsTail::discover() {
  const int64_t now_ns = context_.clock->now_ns();
  if (const auto changes = take_reply<storage::FileChanges>(&watching_)) {
    RS_RETURN_IF_ERROR(changes->status());
    take_changes(**changes);
    heard_ns_ = now_ns;
    if (!(*changes)->files.empty()) timer_.heard_news(now_ns);
  }
  forget_removed();
  if (watching_) return kNever;
  if (now_ns < timer_.next_ns()) return timer_.next_ns();
  watching_ = client_.send(watch_, context_.woken);
  return kNever;
}

void HydfsTail::take_changes(const storage::FileChanges& changes) {
  watch_.cursor = changes.cursor;
  for (const storage::FileChange& change : changes.files) {
    const auto is_data_of = [&](const std::string& name) {
      return change.name.starts_with(name) && !has_leftover(change.name.substr(name.size()));
    };
    if (context_.graph.rules().skips_leftover_files && std::ranges::none_of(watch_.names, is_data_of)) continue;
    const auto known = numbers_.find(change.id);
    File& file = known != numbers_.end() ? files_.at(known->second) : file_of({next_number_, change.id, change.name});
    if (file.removed || change.size <= file.size) continue;
    lag_ += change.size - std::exchange(file.size, change.size);
    file.quiet = false;
    if (guards_data_) changed_.insert(file.mark.number);
    holding_.erase(file.mark.number);
    if (!std::exchange(file.queued, true)) turns_.push_back(file.mark.number);
  }
  context_.counters->lag_bytes.set(lag_);
}

// Watches do not report removals. Each time the number of known files has doubled, those that a listing lacks are
// forgotten, so that the position does not grow with every file that ever existed.
void HydfsTail::forget_removed() {
  if (const auto listed = take_reply<storage::FileChanges>(&listing_)) {
    if (!listed->ok()) {  // The listing is too long for one reply.
      unlisted_.clear();
      files_at_next_search_ = 2 * files_.size();
      return;
    }
    for (const storage::FileChange& file : (*listed)->files)
      if (const auto known = numbers_.find(file.id); known != numbers_.end()) unlisted_.erase(known->second);
    if (++listed_names_ < watch_.names.size()) {
      listing_ = client_.send(storage::ListFiles{watch_.names[listed_names_]}, context_.woken);
      return;
    }
    for (const uint32_t number : std::exchange(unlisted_, {})) {
      const File& file = files_.at(number);
      if (file.queued || file.acknowledged < file.mark.offset || (guards_data_ && holding_.contains(number))) continue;
      lag_ -= file.size - file.acknowledged;
      numbers_.erase(file.mark.id);
      changed_.erase(number);
      holding_.erase(number);
      files_.erase(number);
    }
    files_at_next_search_ = std::max(kFewTailedFiles, 2 * files_.size());
    marks_until_complete_ = 0;
  }
  if (listing_ || files_.size() < files_at_next_search_) return;
  for (const auto& [number, file] : files_) unlisted_.insert(number);
  listed_names_ = 0;
  listing_ = client_.send(storage::ListFiles{watch_.names.front()}, context_.woken);
}

void HydfsTail::release_quiet() {
  const int64_t now_ns = context_.clock->now_ns();
  std::erase_if(holding_, [&](const auto& held) {
    if (now_ns < held.second) return false;
    File& file = files_.at(held.first);
    file.quiet = true;
    file.unfinished = 0;
    if (!std::exchange(file.queued, true)) turns_.push_back(held.first);
    return true;
  });
}

StatusOr<Offer> HydfsTail::poll(const Demand& demand) {
  if (positions_due_ == 0) RS_RETURN_IF_ERROR(loss_);
  release_quiet();
  while (!turns_.empty() && loss_.ok()) {
    if (demand.watermark_of && turn_bytes_ == 0) begin_turn(demand);
    File& file = files_.at(turns_.front());
    if (!file.has_lines() || turn_bytes_ >= kTurnBytes) {
      end_turn();
      continue;
    }
    const uint64_t begin = file.mark.offset;
    const auto lines =
        file.cache.lines_from(begin, file.size, context_.graph.read_line_bytes, &buffer_, multiline_.get(), file.quiet);
    if (error_id(lines.status()) == ErrorId::kFileMissing) {
      lose(&file);
      continue;
    }
    RS_RETURN_IF_ERROR(lines.status());
    if (!lines->fetched) break;
    if (begin == 0) RS_RETURN_IF_ERROR(check_plain_text(file.mark.name, buffer_));
    if (lines->text.empty()) {
      set_unfinished(&file);
      if (multiline_ && !file.quiet) holding_[file.mark.number] = context_.clock->now_ns() + Multiline::kQuietNs;
      continue;
    }
    if (multiline_) multiline_->join({buffer_.data(), lines->text.size()}, true);
    const std::string_view text = first_lines(lines->text, demand.lines);
    file.mark.offset += text.size();
    if (!multiline_ && text.size() == lines->text.size() && begin + buffer_.size() == file.size) set_unfinished(&file);
    turn_bytes_ += demand.watermark_of && begin == 0 ? kTurnBytes : text.size();  // The first lines tell its time.
    changed_.insert(file.mark.number);
    unacknowledged_.push_back({0, file.mark.number, begin, file.mark.offset});
    return Offer{Offer::Kind::kSplit, file.mark.number, begin, file.mark.offset, text};
  }
  return Offer{.kind = holding_.empty() ? Offer::Kind::kWait : Offer::Kind::kRetry};
}

// The file with the lowest watermark comes first (T1).
void HydfsTail::begin_turn(const Demand& demand) {
  RS_CHECK(!turns_.empty(), "a file has unread lines");
  const auto lowest = std::ranges::min_element(
      turns_, {}, [&](uint32_t number) { return demand.watermark_of(0, partition_of({.file = number})); });
  if (lowest != turns_.begin()) files_.at(turns_.front()).cache.release(RangeCache::kSequentialReader);
  std::rotate(turns_.begin(), lowest, lowest + 1);
}

// The number of a file may not be stored until some of it has been read.
uint64_t HydfsTail::partition_of(const Split& split) {
  std::string id;
  put_uuid(&id, files_.at(split.file).mark.id);
  return hash64(id);
}

// Until the first watch is answered, files that are not known yet must hold time back too.
void HydfsTail::partitions(const std::function<void(const PartitionInfo&)>& each) {
  if (!heard_ns_) each({.id = kUnlistedPartitions, .name = watch_.names.front()});
  for (const auto& [number, file] : files_) {
    if (file.removed) continue;
    const PartitionState state = !heard_ns_ || file.has_lines() ? PartitionState::kBehind : PartitionState::kCaughtUp;
    each({partition_of({.file = number}), 0, state, file.mark.name, heard_ns_.value_or(0)});
  }
}

void HydfsTail::end_turn() {
  File& file = files_.at(turns_.front());
  turns_.pop_front();
  turn_bytes_ = 0;
  file.cache.release(RangeCache::kSequentialReader);
  file.queued = file.has_lines();
  if (file.queued) turns_.push_back(file.mark.number);
}

void HydfsTail::set_unfinished(File* file) {
  file->unfinished = file->size;
  if (guards_data_) changed_.insert(file->mark.number);
}

// A restarted task knows of the file only from a position, so the job stops only after one that has it is durable. That
// is so when the engine asks for the next one.
void HydfsTail::lose(File* file) {
  const std::string message = absl::StrCat("hydfs:", file->mark.name, " was removed before its last ",
                                           file->size - file->mark.offset, " bytes were read");
  if (guards_data_) {
    changed_.insert(file->mark.number);
    positions_due_ = 2;
  }
  if (guards_data_ && !context_.graph.source.skip_missing) {
    loss_ = removed_file_error(message);
    return;
  }
  context_.note(message);
  lag_ -= std::exchange(file->size, file->mark.offset) - file->mark.offset;
  file->removed = true;
}

void HydfsTail::add_to_position(const File& file, HydfsTailPosition* position) const {
  // A record of several lines that waits for its file to be quiet has not been read either.
  const uint64_t unread = !guards_data_                         ? 0
                          : holding_.contains(file.mark.number) ? file.size - file.mark.offset
                                                                : file.unread();
  if (position->complete && file.mark.offset == 0 && unread == 0) return;
  position->files.push_back(file.mark);
  position->unread.push_back(unread);
}

// The complete positions take no more room, in sum, than the partial ones between them.
std::string HydfsTail::position() {
  const size_t changes = std::max<size_t>(1, changed_.size());  // The log of an idle job with ticks is trimmed too.
  HydfsTailPosition position{.complete = changes >= marks_until_complete_, .next_number = next_number_};
  marks_until_complete_ = position.complete ? files_.size() : marks_until_complete_ - changes;
  if (position.complete) {
    for (const auto& [number, file] : files_) add_to_position(file, &position);
  } else {
    for (const uint32_t number : changed_) add_to_position(files_.at(number), &position);
  }
  if (std::ranges::all_of(position.unread, [](uint64_t bytes) { return bytes == 0; })) position.unread.clear();
  changed_.clear();
  if (positions_due_ > 0) {
    --positions_due_;
    context_.woken();
  }
  return encode_position(position);
}

bool HydfsTail::is_complete(std::string_view position) const {
  return position.size() > kTailPositionMark.size() && position[kTailPositionMark.size()] != 0;
}

// The engine may skip epochs when it acknowledges, so all splits up to this one count.
void HydfsTail::acknowledge(const Split& split) {
  const auto acknowledged = files_.find(split.file);
  while (acknowledged != files_.end() && acknowledged->second.acknowledged < split.end) {
    RS_CHECK(!unacknowledged_.empty(), "an acknowledged split was offered or restored");
    File& file = files_.at(unacknowledged_.front().file);
    lag_ -= unacknowledged_.front().end - std::exchange(file.acknowledged, unacknowledged_.front().end);
    unacknowledged_.pop_front();
  }
  context_.counters->lag_bytes.set(lag_);
}

bool HydfsTail::fetch(const Split& split) {
  RangeCache& cache = files_.at(split.file).cache;
  cache.hold({split.begin, split.end}, split.begin, split.end);
  return cache.fetch(split.begin, split.end);
}

void HydfsTail::release(const Split& split) {
  if (const auto file = files_.find(split.file); file != files_.end())
    file->second.cache.release({split.begin, split.end});
}

Status HydfsTail::read(const Split& split, Purpose purpose, const Lines& lines) {
  const RangeCache& cache = files_.at(split.file).cache;
  if (guards_data_ && error_id(cache.status()) == ErrorId::kFileMissing) {
    const std::string message = absl::StrCat("hydfs:", name(split.file), " was removed before its bytes ", split.begin,
                                             " to ", split.end, " were committed");
    if (!context_.graph.source.skip_missing) return removed_file_error(message);
    if (purpose == Purpose::kProcess) context_.note(message);
    return Ok();
  }
  RS_RETURN_IF_ERROR(cache.status());
  cache.copy(split.begin, split.end, &buffer_);
  if (multiline_) multiline_->join(buffer_, true);
  return lines(split.begin, buffer_);
}

const std::string& HydfsTail::name(uint32_t file) { return files_.at(file).mark.name; }

namespace {
// A file that is named has to exist. Below a name that ends in a slash, files may appear later. The config makes the
// job's watches distinct from those of other jobs.
StatusOr<ResolvedSource> resolve_followed(const SourceAddress& source, Resolver* resolver) {
  for (const PathPattern& path : source.paths) {
    RS_ASSIGN_OR_RETURN(found, look_up_files(path.text, resolver));
    if (found.empty() && !path.text.ends_with('/')) return no_such_input(path.text);
  }
  return ResolvedSource{.config = uuid_text(resolver->fresh_id())};
}

bool follows_output(const SourceAddress& source, const SinkAddress& sink) {
  const auto covers = [](const std::string& outer, const std::string& inner) {
    return outer.ends_with('/') ? inner.starts_with(outer) : inner == outer;
  };
  return sink.scheme == kHydfsSink.scheme && std::ranges::any_of(source.paths, [&](const PathPattern& path) {
           return covers(path.text, sink.path) || covers(sink.path, path.text);
         });
}
}  // namespace

const SourceConnector kHydfsTailSource = {
    .scheme = "tail:hydfs",
    .argument = "NAME",
    .summary = "follows a HyDFS file or, with a trailing slash, all files under that prefix; never ends",
    .location = Location::kCluster,
    .parallel = false,
    .repeatable = false,
    .settings = kMultilineSettings,
    .is_endless = [](const SourceAddress&) { return true; },
    .reads = follows_output,
    .resolve = resolve_followed,
    .open = [](const SourceContext& context, StorageClient* storage) -> std::unique_ptr<Source> {
      return std::make_unique<HydfsTail>(context, storage);
    },
};
}  // namespace rs
