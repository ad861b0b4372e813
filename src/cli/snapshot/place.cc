#include "cli/snapshot/place.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "connectors/external/resolve.h"
#include "connectors/s3/bucket.h"
#include "embedded/external_ends.h"
#include "io/durable_file.h"
#include "io/local_path.h"

namespace rs {
namespace {
constexpr size_t kMostSnapshotFileBytes = size_t{1} << 30;

class LocalPlace final : public SnapshotPlace {
 public:
  LocalPlace(std::string path, io::Directory* directory) : SnapshotPlace(std::move(path)), directory_(*directory) {}

  StatusOr<std::map<std::string, uint64_t>> list() override {
    std::map<std::string, uint64_t> sizes;
    RS_RETURN_IF_ERROR(explained(add_files("", &sizes), "list"));
    return sizes;
  }
  Status put(const std::string& name, const std::string& bytes) override {
    RS_CHECK(name.find('/') == name.npos, "a snapshot has no directories");
    if (!std::exchange(exists_, true)) RS_RETURN_IF_ERROR(explained(make_durably(text(), &directory_), "create"));
    const Status written = replace_durably(text(), "/" + name, bytes, &directory_);
    if (!written.ok()) directory_.remove(text() + "/" + name + ".new").IgnoreError();
    return explained(written, "write to");
  }
  StatusOr<std::string> get(const std::string& name) override {
    StatusOr<std::string> bytes = io::read_whole(text() + "/" + name, kMostSnapshotFileBytes, &directory_);
    return bytes.ok() ? bytes : explained(bytes.status(), "read");
  }
  Status remove(const std::string& name) override {
    RS_RETURN_IF_ERROR(explained(directory_.remove(text() + "/" + name), "delete from"));
    if (name.find('/') != name.npos) directory_.remove(text() + "/" + name.substr(0, name.find('/'))).IgnoreError();
    return Ok();
  }

 private:
  Status add_files(const std::string& below, std::map<std::string, uint64_t>* sizes) {
    const StatusOr<std::vector<std::string>> names = directory_.list(text() + "/" + below);
    if (!names.ok()) return absl::IsNotFound(names.status()) || !below.empty() ? Ok() : names.status();
    for (const std::string& name : *names) {
      const io::FileStat file = directory_.stat(absl::StrCat(text(), "/", below, name)).value_or(io::FileStat());
      if (file.type == io::FileStat::Type::kDirectory && below.empty())
        RS_RETURN_IF_ERROR(add_files(name + "/", sizes));
      else
        (*sizes)[below + name] = file.size;
    }
    return Ok();
  }
  Status explained(const Status& status, const char* action) const {
    if (status.ok()) return status;
    return make_error(ErrorId::kOutputDenied, absl::StrCat("could not ", action, " ", text(), ": ", status.message()),
                      {{"next", "check the directory, its permissions and its free space"}});
  }

  io::Directory& directory_;
  bool exists_ = false;
};

class BucketPlace final : public SnapshotPlace {
 public:
  BucketPlace(const Url& url, const ExternalAccess& access)
      : SnapshotPlace(url.text()),
        prefix_(url.path.empty() ? "" : url.path + "/"),
        bucket_(access, url, s3::Bucket::Phase::kFirstStart) {}

  StatusOr<std::map<std::string, uint64_t>> list() override {
    RS_ASSIGN_OR_RETURN(objects, bucket_.list_all(prefix_));
    std::map<std::string, uint64_t> sizes;
    for (const s3::Object& object : objects)
      if (!object.key.ends_with('/')) sizes[object.key.substr(prefix_.size())] = object.size;
    return sizes;
  }
  Status put(const std::string& name, const std::string& bytes) override {
    return bucket_.create(prefix_ + name, bytes, absl::StrCat(absl::Hex(hash64(bytes))));
  }
  StatusOr<std::string> get(const std::string& name) override {
    RS_ASSIGN_OR_RETURN(object, bucket_.find(prefix_ + name));
    if (!object || object->size > kMostSnapshotFileBytes)
      return make_error(ErrorId::kBadSnapshot, text() + "/" + name + " is missing or too large");
    return object->size == 0 ? std::string() : bucket_.read(*object, 0, object->size);
  }
  Status remove(const std::string& name) override { return bucket_.remove(prefix_ + name); }

 private:
  const std::string prefix_;
  s3::Bucket bucket_;
};
}  // namespace

StatusOr<std::unique_ptr<SnapshotPlace>> SnapshotPlace::open(const std::string& where, io::Directory* directory) {
  std::string text = where;
  while (text.size() > 1 && text.ends_with('/')) text.pop_back();
  if (text.empty())
    return make_error(ErrorId::kBadValue, "the place of the snapshot is empty",
                      {{"next", "name a directory or s3://BUCKET/PREFIX"}});
  if (!text.starts_with("s3:")) {
    RS_RETURN_IF_ERROR(io::check_local_path("a snapshot", text, directory));
    return std::make_unique<LocalPlace>(text, directory);
  }
  RS_ASSIGN_OR_RETURN(url, parse_url("s3", text.substr(3)));
  const ExternalAccess access = own_access(nullptr);
  if (access.libraries.s3 == nullptr) return not_linked("s3");
  return std::make_unique<BucketPlace>(url, access);
}
}  // namespace rs
