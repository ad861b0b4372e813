// For tests: keeps the parts of copied logs in memory.
#pragma once
#include <map>
#include <string>

#include "lifecycle/log_copy.h"

namespace rs {
class MemoryParts final : public PartWriter {
 public:
  StatusOr<std::string> add(const std::string& stem, const std::string& bytes) override {
    return parts.emplace(stem + "-" + std::to_string(++added_), bytes).first->first;
  }
  Status remove(const std::string& name) override { return parts.erase(name), Ok(); }

  std::map<std::string, std::string> parts;

 private:
  uint64_t added_ = 0;
};
}  // namespace rs
