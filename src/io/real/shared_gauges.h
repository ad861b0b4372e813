// Numbers that the processes of one machine show to each other through a file. Each process locks eight bytes of it, so
// its number stops counting when it exits for any reason. If the file cannot be used, a process sees no others.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace rs::io {
class SharedGauges {
 public:
  explicit SharedGauges(const std::string& path);  // Creates the file if necessary.
  ~SharedGauges();
  SharedGauges(const SharedGauges&) = delete;
  SharedGauges& operator=(const SharedGauges&) = delete;

  void set(uint64_t value);
  std::vector<uint64_t> others() const;  // Those that are not zero.

 private:
  int file_ = -1;
  int64_t slot_ = 0;
  uint64_t value_ = UINT64_MAX;  // As it was last written.
};
}  // namespace rs::io
