#include "io/real/credential_sources.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "base/check.h"
#include "io/real/descriptor.h"
#include "io/real/os_error.h"
#include "io/real/secret_file.h"
#include "io/surroundings.h"

namespace rs::io {
namespace {
class RealCredentialSources final : public CredentialSources {
 public:
  std::optional<std::string> variable(const std::string& name) const override { return environment(name); }

  StatusOr<CredentialFile> read(const std::string& path) const override {
    constexpr off_t kMaxBytes = 1 << 20;
    RS_CHECK(!path.empty(), "a file has a name");
    Descriptor file(uninterrupted([&] { return ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK); }));
    if (!file.valid())
      return errno == ENOTDIR ? absl::NotFoundError(path + " does not exist") : os_error(errno, "open", path);
    struct stat info {};
    if (::fstat(file.get(), &info) != 0) return os_error(errno, "stat", path);
    if (S_ISCHR(info.st_mode)) return CredentialFile{};  // /dev/null is the usual way to switch a file off.
    if (!S_ISREG(info.st_mode) || info.st_size > kMaxBytes)
      return absl::InvalidArgumentError(path + " is not a regular file of at most 1 MiB");
    CredentialFile read{.text = std::string(static_cast<size_t>(info.st_size), '\0'),
                        .is_private = is_private_file(info, path)};
    const ssize_t size = uninterrupted([&] { return ::read(file.get(), read.text.data(), read.text.size()); });
    if (size < 0) return os_error(errno, "read", path);
    read.text.resize(static_cast<size_t>(size));
    return read;
  }
};
}  // namespace

std::unique_ptr<CredentialSources> real_credential_sources() { return std::make_unique<RealCredentialSources>(); }
}  // namespace rs::io
