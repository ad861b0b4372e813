#include "streams/group_files.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::streams {
GroupFiles::GroupFiles(hydfs::FileSystem* fs, hydfs::GroupId group) : fs_(*fs), group_(group) {
  RS_CHECK(serves(fs, group), "only a primary owns streams");
  view_ = fs->host().replica(group)->row().view;
}

bool GroupFiles::serves(hydfs::FileSystem* fs, hydfs::GroupId group) {
  const hydfs::Replica* replica = fs->host().replica(group);
  return replica != nullptr && replica->serves();
}

bool GroupFiles::still_serves() const {
  return serves(&fs_, group_) && fs_.host().replica(group_)->row().view == view_;
}

const hydfs::Table& GroupFiles::table() const {
  RS_CHECK(still_serves(), "another node's table may be newer");
  return fs_.host().replica(group_)->table();
}

hydfs::LogIndex GroupFiles::commit() const {
  RS_CHECK(still_serves(), "another node's commit index may be newer");
  return fs_.host().replica(group_)->commit();
}

std::vector<DataFile> GroupFiles::list(const std::string& prefix) const {
  std::vector<DataFile> files;
  for (const hydfs::FileRow* row : table().files_below(prefix, commit()))
    if (const std::optional<DataName> name = parse_data_name(row->name))
      files.push_back({*name, row->id, row->size_at(commit())});
  std::ranges::stable_sort(files, {}, [](const DataFile& file) { return file.name.number; });
  return files;
}

Status GroupFiles::room_for_file() const { return room_for({.kind = hydfs::EntryKind::kCreate}); }
Status GroupFiles::room_for_append() const { return room_for({.kind = hydfs::EntryKind::kAppend, .length = 1}); }

Status GroupFiles::room_for(const hydfs::EntryHead& head) const {
  const std::string full = fs_.host().lacks_room(group_, head);
  if (full.empty()) return Ok();
  return make_error(ErrorId::kFsNoSpace, "NO_SPACE: " + full,
                    {{"where", absl::StrCat("placement group ", group_.value)},
                     {"next", "remove files or streams, or free disk space on that node"}});
}

void GroupFiles::read(const Uuid& file, uint64_t offset, uint64_t end, Loaded loaded) {
  RS_CHECK(offset <= end, "a range of a file");
  read_on(std::make_shared<Reading>(Reading{{file, offset, 0, std::max(token_, commit())}, end, std::move(loaded)}));
}

void GroupFiles::read_on(const std::shared_ptr<Reading>& reading) {
  hydfs::BytesAsk& next = reading->next;
  next.length = static_cast<uint32_t>(std::min<uint64_t>(hydfs::kMaxPayloadBytes, reading->end - next.offset));
  call(next, [this, reading](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return reading->loaded(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kBytes) return reading->loaded(absl::NotFoundError("a file was deleted"));
    reading->bytes += reply->text;
    reading->next.offset += reply->text.size();
    if (reading->next.offset < std::min(reading->end, reply->size)) return read_on(reading);
    reading->loaded(std::move(reading->bytes));
  });
}

void GroupFiles::remove(const Uuid& file) {
  call(hydfs::SubmitAsk{hydfs::deletion_of(file), nullptr}, [](const StatusOr<hydfs::Reply>&) {});
}

void GroupFiles::call(decltype(hydfs::Ask::body) body, hydfs::Caller::Done done) {
  const auto id = std::make_shared<hydfs::CallId>();  // Shared, because it is known only after the callback is made.
  *id = fs_.caller().call({0, group_, std::move(body)}, {},
                          [this, id, done = std::move(done)](StatusOr<hydfs::Reply> reply) {
                            calls_.erase(*id);
                            done(std::move(reply));
                          });
  calls_.insert(*id);
}

void GroupFiles::cancel() {
  for (const hydfs::CallId id : std::exchange(calls_, {})) fs_.caller().cancel(id);
}
}  // namespace rs::streams
