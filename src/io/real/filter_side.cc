#include "io/real/filter_side.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>

#include <algorithm>
#include <cstdlib>

#include "base/check.h"
#include "io/real/os_error.h"

namespace rs::io {
namespace {
constexpr size_t kFilterPieceBytes = size_t{1} << 20;
}  // namespace

void prepare_filter() { ::signal(SIGTERM, SIG_IGN); }

void rewind_input(int descriptor) { RS_CHECK(::lseek(descriptor, 0, SEEK_SET) == 0, "the input is a file"); }

StatusOr<bool> append_input(int descriptor, size_t most, std::string* to) {
  pollfd reader{STDOUT_FILENO};
  if (::poll(&reader, 1, 0) > 0) return absl::CancelledError("the job has ended");
  const size_t held = to->size();
  to->resize(held + most);
  const ssize_t got = uninterrupted([&] { return ::read(descriptor, to->data() + held, most); });
  if (got < 0) return os_error(errno, "read", "the input");
  to->resize(held + static_cast<size_t>(got));
  return got > 0;
}

StatusOr<std::string> read_standard_input(size_t size) {
  std::string bytes;
  while (bytes.size() < size) {
    RS_ASSIGN_OR_RETURN(more, append_input(STDIN_FILENO, std::min(size - bytes.size(), kFilterPieceBytes), &bytes));
    if (!more) break;
  }
  return bytes;
}

StatusOr<Descriptor> spool_standard_input() {
  const char* const variable = std::getenv("TMPDIR");
  std::string path =
      std::string(variable != nullptr && *variable != '\0' ? variable : "/tmp") + "/rainstorm-input-XXXXXX";
  Descriptor file(::mkstemp(path.data()));
  if (!file.valid()) return os_error(errno, "create", path);
  ::unlink(path.c_str());
  while (true) {
    RS_ASSIGN_OR_RETURN(piece, read_standard_input(kFilterPieceBytes));
    if (piece.empty()) return file;
    if (const int error = write_all(file.get(), piece)) return os_error(error, "write", path);
  }
}

StatusOr<Descriptor> open_for_reading(const std::string& path) {
  Descriptor file(::open(path.c_str(), O_RDONLY));
  if (!file.valid()) return os_error(errno, "open", path);
  return file;
}
}  // namespace rs::io
