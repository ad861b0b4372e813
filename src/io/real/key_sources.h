// Where the threads of a network and of an HTTP server get keys that can change.
#pragma once
#include <mutex>
#include <string>
#include <vector>

#include "io/key_ring.h"
#include "io/real/secret_file.h"

namespace rs::io {
class SharedKeys {  // any thread
 public:
  void set(std::vector<std::string> keys) {
    std::lock_guard lock(mutex_);
    keys_ = std::move(keys);
  }
  KeySource source() {  // valid as long as this object
    return [this] {
      std::lock_guard lock(mutex_);
      return keys_;
    };
  }

 private:
  std::mutex mutex_;
  std::vector<std::string> keys_;
};

// Reads the key file at each call, and gives no keys while it is unreadable.
inline KeySource keys_in_file(const std::string& path) {
  return [path] { return parse_key_ring(read_secret(path).value_or("")).value_or(KeyRing{}).keys; };
}
}  // namespace rs::io
