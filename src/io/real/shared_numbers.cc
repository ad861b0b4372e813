// It is a segment of System V, which needs neither a file nor an inherited descriptor. Linux lets a process attach one
// that is already marked for removal, so none remains after a crash.
#include "io/real/shared_numbers.h"

#include <sys/shm.h>

#include <cerrno>
#include <cstdint>
#include <new>

#include "io/real/os_error.h"

namespace rs::io {
namespace {
void* attached_segment(int id, int flags) {
  void* const memory = ::shmat(id, nullptr, flags);
  return reinterpret_cast<intptr_t>(memory) == -1 ? nullptr : memory;
}
}  // namespace

StatusOr<std::shared_ptr<SharedNumbers>> create_shared_numbers() {
  constexpr int kOnlyOwner = 0600;
  const int id = ::shmget(IPC_PRIVATE, sizeof(SharedNumbers), kOnlyOwner);
  if (id < 0) return os_error(errno, "shmget", "");
  void* const memory = attached_segment(id, 0);
  const int error = errno;
  ::shmctl(id, IPC_RMID, nullptr);
  if (memory == nullptr) return os_error(error, "shmat", "");
  return std::shared_ptr<SharedNumbers>(new (memory) SharedNumbers{id}, ::shmdt);
}

std::shared_ptr<const SharedNumbers> find_shared_numbers(int64_t id) {
  const void* const memory = attached_segment(static_cast<int>(id), SHM_RDONLY);
  if (memory == nullptr) return nullptr;
  return {static_cast<const SharedNumbers*>(memory), ::shmdt};
}
}  // namespace rs::io
