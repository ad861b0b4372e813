#include "streams/owner.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/partitions.h"
#include "storage/start.h"

namespace rs::streams {
Owner::Owner(hydfs::FileSystem* fs, io::Clock* clock, io::Random* random, const Limits& limits)
    : limits_(limits), parts_(limits.staged_bytes), deps_{*fs, *clock, *random, limits_, parts_} {}

void Owner::serve(hydfs::GroupId group, storage::Request request, const Responder& to) {
  const storage::Target* target = storage::target_of(request);
  RS_CHECK(target != nullptr && target->kind == storage::Target::Kind::kStream, "the request is for a stream");
  if (!GroupFiles::serves(&deps_.fs, group)) return to.moved();
  const GroupFiles files(&deps_.fs, group);
  const hydfs::FileRow* definition = files.table().find_name(definition_name(target->name), files.commit());
  if (definition == nullptr || (target->id != Uuid() && target->id != definition->id))
    return to.answer(missing_stream(target->name));
  load(group, *definition).serve(std::move(request), to);
}

Stream& Owner::load(hydfs::GroupId group, const hydfs::FileRow& definition) {
  std::unique_ptr<Stream>& stream = streams_[definition.id];
  if (stream != nullptr && !stream->is_obsolete()) return *stream;
  if (stream != nullptr) stream->stop();
  RS_CHECK(loads_ < UINT32_MAX, "S1: each load has a higher epoch");
  stream = std::make_unique<Stream>(
      deps_, Identity{definition.name.substr(kDefinitionFolder.size()), definition.id, group}, ++loads_);
  return *stream;
}

int64_t Owner::step() {
  const bool sweeps = deps_.clock.now_ns() >= next_sweep_ns_;
  if (sweeps) {
    next_sweep_ns_ = deps_.clock.now_ns() + kSecond;
    parts_.drop_idle(deps_.clock.now_ns());
    std::erase_if(cleaning_, [](const auto& entry) { return entry.second->calls() == 0; });
    for (const hydfs::GroupId group : deps_.fs.host().groups())
      if (GroupFiles::serves(&deps_.fs, group)) sweep(group);
  }
  // A node without streams sets no timer: membership wakes it often enough to find them.
  int64_t next_ns = streams_.empty() ? kNever : next_sweep_ns_;
  for (auto entry = streams_.begin(); entry != streams_.end();) {
    Stream& stream = *entry->second;
    if (stream.rests() && !sweeps) {
      ++entry;
    } else if (stream.is_obsolete()) {
      stream.stop();
      entry = streams_.erase(entry);
    } else {
      next_ns = std::min(next_ns, stream.step());
      ++entry;
    }
  }
  return next_ns;
}

// A definition is committed before any file of its stream, so a file without one belongs to a removed stream.
void Owner::sweep(hydfs::GroupId group) {
  constexpr size_t kMaxDeletions = 512;  // In each sweep of a group.
  auto files = std::make_unique<GroupFiles>(&deps_.fs, group);
  const hydfs::Table& table = files->table();
  for (const hydfs::FileRow* row : table.files_below(kDefinitionFolder, files->commit()))
    if (storage::check_stream_or_partition_name(std::string_view(row->name).substr(kDefinitionFolder.size())).ok())
      load(group, *row);
  if (cleaning_.contains(group)) return;
  std::string living_prefix;
  for (const hydfs::FileRow* row : table.files_below(kDataFolder, files->commit())) {
    if (!living_prefix.empty() && row->name.starts_with(living_prefix)) continue;
    const std::optional<DataName> name = parse_data_name(row->name);
    if (!name) continue;
    if (!table.is_deleted(name->stream, files->commit())) {
      living_prefix = data_prefix(name->stream);
    } else if (files->calls() < kMaxDeletions) {
      files->remove(row->id);
    }
  }
  if (files->calls() > 0) cleaning_.emplace(group, std::move(files));
}
}  // namespace rs::streams
