#include "io/out_of_memory.h"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <exception>
#include <fstream>
#include <mutex>
#include <new>
#include <system_error>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::io {
namespace {
// Each arena of malloc reserves 64 MiB, and twice that while it is created.
constexpr uint64_t kAddressSpacePerArena = uint64_t{1} << 30;

std::mutex report_mutex;
std::array<char, 2048> report_text;
size_t report_size = 0;
std::terminate_handler earlier_terminate = nullptr;

std::optional<uint64_t> soft_limit(int resource) {
  rlimit limit = {};
  if (::getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return std::nullopt;
  return limit.rlim_cur;
}

// std::thread throws this error if it cannot map a stack.
void exit_if_no_thread_started() {
  try {
    if (std::current_exception()) std::rethrow_exception(std::current_exception());
  } catch (const std::system_error& error) {
    if (error.code() == std::errc::resource_unavailable_try_again) exit_out_of_memory();
    earlier_terminate();
  } catch (const std::bad_alloc&) {
    exit_out_of_memory();
  } catch (...) {
    earlier_terminate();
  }
  earlier_terminate();
}
}  // namespace

void handle_out_of_memory() {
  RS_CHECK(earlier_terminate == nullptr, "the handlers are installed once");
  const ErrorReport report = report_of(out_of_memory_error());
  set_out_of_memory_report(absl::StrCat("error[RS", report.row->number, "]: ", report.message, "\n"));
  std::set_new_handler(exit_out_of_memory);
  earlier_terminate = std::set_terminate(exit_if_no_thread_started);
  if (const std::optional<uint64_t> limit = soft_limit(RLIMIT_AS))
    ::mallopt(M_ARENA_MAX, static_cast<int>(std::clamp<uint64_t>(*limit / kAddressSpacePerArena, 1, 1024)));
}

Status out_of_memory_error() {
  ErrorDetails details;
  for (const auto& [resource, option] : {std::pair(RLIMIT_AS, "-v"), std::pair(RLIMIT_DATA, "-d")}) {
    if (const std::optional<uint64_t> limit = soft_limit(resource))
      details.emplace_back("why", absl::StrCat("ulimit ", option, " allows ", *limit >> 20, " MiB"));
  }
  details.emplace_back("next", absl::StrCat(details.empty() ? "free memory or raise ulimit -u" : "raise that limit",
                                            ", and run the command again; a job with a state then resumes"));
  return make_error(ErrorId::kOutOfMemory, "the system refused this process more memory or another thread", details);
}

void set_out_of_memory_report(const std::string& text) {
  const std::lock_guard lock(report_mutex);
  report_size = text.copy(report_text.data(), report_text.size());
}

void exit_out_of_memory() {
  report_mutex.lock();  // It stays locked, so only the first thread that fails prints the error.
  std::ignore = ::write(STDERR_FILENO, report_text.data(), report_size);
  ::_exit(error_row(ErrorId::kOutOfMemory).exit_code);
}

std::optional<uint64_t> address_space_left() {
  // The first field of statm is the number of mapped pages, and the sixth that of the pages of data.
  std::array<uint64_t, 6> pages = {};
  std::optional<uint64_t> left;
  std::ifstream statm("/proc/self/statm");
  for (uint64_t& field : pages) statm >> field;
  for (const auto& [resource, used_pages] : {std::pair(RLIMIT_AS, pages[0]), std::pair(RLIMIT_DATA, pages[5])}) {
    const std::optional<uint64_t> limit = soft_limit(resource);
    const uint64_t used = used_pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
    if (limit) left = std::min(left.value_or(UINT64_MAX), *limit - std::min(*limit, used));
  }
  return left;
}
}  // namespace rs::io
