// The files of one placement group, as its primary uses them during one view. Destroying this object cancels its calls.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "hydfs/file_system.h"
#include "streams/names.h"

namespace rs::streams {
struct DataFile {
  DataName name;
  Uuid id;
  uint64_t size = 0;
};

class GroupFiles {
 public:
  GroupFiles(hydfs::FileSystem* fs, hydfs::GroupId group);  // This node serves the group.
  ~GroupFiles() { cancel(); }
  GroupFiles(const GroupFiles&) = delete;
  GroupFiles& operator=(const GroupFiles&) = delete;

  static bool serves(hydfs::FileSystem* fs, hydfs::GroupId group);
  bool still_serves() const;  // In the view in which this object was made.
  hydfs::ViewNumber view() const { return view_; }
  hydfs::Caller* caller() const { return &fs_.caller(); }

  // These three require still_serves().
  const hydfs::Table& table() const;
  hydfs::LogIndex commit() const;
  std::vector<DataFile> list(const std::string& prefix) const;  // The committed data files, by number.

  Status room_for_file() const;  // kFsNoSpace
  Status room_for_append() const;

  // Reads from `offset` to `end` or to the end of the file, whichever is first, as of the present commit index or
  // later.
  using Loaded = std::function<void(StatusOr<std::string>)>;
  void read(const Uuid& file, uint64_t offset, uint64_t end, Loaded loaded);
  void read_at_least(hydfs::LogIndex index) { token_ = index; }  // Later reads show that entry, at any node.
  void remove(const Uuid& file);  // Nobody learns of a failure; the file is found again by a later listing.
  size_t calls() const { return calls_.size(); }
  void cancel();

 private:
  struct Reading {
    hydfs::BytesAsk next;
    uint64_t end = 0;
    Loaded loaded;
    std::string bytes = {};
  };
  void read_on(const std::shared_ptr<Reading>& reading);
  void call(decltype(hydfs::Ask::body) body, hydfs::Caller::Done done);
  Status room_for(const hydfs::EntryHead& head) const;

  hydfs::FileSystem& fs_;
  const hydfs::GroupId group_;
  hydfs::ViewNumber view_;
  hydfs::LogIndex token_;
  std::set<hydfs::CallId> calls_;
};
}  // namespace rs::streams
