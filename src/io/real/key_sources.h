// Where the threads of a network and of an HTTP server get keys and certificates that can change.
#pragma once
#include <algorithm>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "io/http.h"
#include "io/key_ring.h"
#include "io/real/secret_file.h"
#include "io/seal.h"

namespace rs::io {
class SharedKeys {  // any thread
 public:
  void set(std::vector<std::string> keys) {
    std::lock_guard lock(mutex_);
    keys_ = std::move(keys);
  }
  bool contains(std::string_view key) {
    std::lock_guard lock(mutex_);
    return std::ranges::any_of(keys_, [key](const std::string& each) { return same_secret(each, key); });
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

class SharedCertificate {  // any thread
 public:
  void set(std::shared_ptr<const Certificate> certificate) {
    std::lock_guard lock(mutex_);
    certificate_ = std::move(certificate);
  }
  CertificateSource source() {  // valid as long as this object
    return [this] {
      std::lock_guard lock(mutex_);
      return certificate_;
    };
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<const Certificate> certificate_;
};

// Reads the key file at each call, and gives no keys while it is unreadable.
inline KeySource keys_in_file(const std::string& path) {
  return [path] { return parse_key_ring(read_secret(path).value_or("")).value_or(KeyRing{}).keys; };
}
}  // namespace rs::io
