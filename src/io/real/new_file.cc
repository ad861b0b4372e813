#include "io/real/new_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "io/real/descriptor.h"

namespace rs::io {
Status create_file(const std::string& path, std::string_view bytes, bool executable) {
  const Descriptor file(uninterrupted(
      [&] { return ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, executable ? 0777 : 0666); }));
  if (!file.valid()) return os_error(errno, "create", path);
  while (!bytes.empty()) {
    const ssize_t written = uninterrupted([&] { return ::write(file.get(), bytes.data(), bytes.size()); });
    if (written < 0) {
      const int cause = errno;
      ::unlink(path.c_str());
      return os_error(cause, "write", path);
    }
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return Ok();
}
}  // namespace rs::io
