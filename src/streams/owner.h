// The streams whose placement groups this node leads. It loads them, hands them their requests, and deletes the files
// of removed streams. It belongs to the thread of the file system.
#pragma once
#include <cstdint>
#include <map>
#include <memory>

#include "streams/stream.h"

namespace rs::streams {
class Owner {
 public:
  Owner(hydfs::FileSystem* fs, io::Clock* clock, io::Random* random, const Limits& limits);

  void serve(hydfs::GroupId group, storage::Request request, const Responder& to);  // The request is for a stream.
  int64_t step();  // Returns when to call it next. It is also due after each step of the file system.

 private:
  Stream& load(hydfs::GroupId group, const hydfs::FileRow& definition);
  void sweep(hydfs::GroupId group);

  const Limits limits_;
  StagedParts parts_;
  const Stream::Deps deps_;
  std::map<Uuid, std::unique_ptr<Stream>> streams_;
  std::map<hydfs::GroupId, std::unique_ptr<GroupFiles>> cleaning_;  // Groups in which files are being deleted.
  uint32_t loads_ = 0;
  int64_t next_sweep_ns_ = INT64_MIN;
};
}  // namespace rs::streams
