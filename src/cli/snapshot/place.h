// The directory or the prefix in S3 that holds a snapshot, or a series of them. Its functions block.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "base/status.h"
#include "io/file.h"

namespace rs {
class SnapshotPlace {
 public:
  // `where` is a path or s3://BUCKET/PREFIX. Nothing is created or looked at yet.
  static StatusOr<std::unique_ptr<SnapshotPlace>> open(const std::string& where, io::Directory* directory);
  virtual ~SnapshotPlace() = default;

  // The sizes of the files here and one level below, by names such as "a" and "b/c". A missing place has none.
  virtual StatusOr<std::map<std::string, uint64_t>> list() = 0;
  virtual Status put(const std::string& name, const std::string& bytes) = 0;  // It is durable, and whole or absent.
  virtual StatusOr<std::string> get(const std::string& name) = 0;
  virtual Status remove(const std::string& name) = 0;  // A directory below this place goes with its last file.

  const std::string& text() const { return text_; }  // Without a slash at its end.

 protected:
  explicit SnapshotPlace(std::string text) : text_(std::move(text)) {}

 private:
  const std::string text_;
};
}  // namespace rs
