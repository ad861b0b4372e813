// A file of keys and values in the order of the keys' bytes, with one writer and readers in other processes. It is a
// cache: it is never synced, and nobody reads it after the machine has restarted. Each object belongs to one thread.
#pragma once
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "base/status.h"

namespace rs::io {
constexpr size_t kMaxSortedKeyBytes = 511;

// One version of the content. Keys are never empty. What it returns is valid until the next change, or its own end.
class SortedEntries {
 public:
  virtual ~SortedEntries() = default;
  virtual std::optional<std::string_view> get(std::string_view key) = 0;
  // Visits the entries from this key on, until `visit` returns false. That must not change the content.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  virtual void scan(std::string_view from, const Visit& visit) = 0;
  virtual void scan_back(std::string_view before, const Visit& visit) = 0;  // The same for the lower keys, downwards.
  virtual Status status() const = 0;  // After an error, nothing is found and nothing is changed any more.
};

// The writer reads its own changes. Readers see the last commit, and only after publish().
class SortedFile : public SortedEntries {
 public:
  virtual void put(std::string_view key, std::string_view value) = 0;
  virtual void erase(std::string_view key) = 0;
  virtual Status commit() = 0;
  // Makes this the file that readers find, unless a writer with a higher incarnation has published one.
  virtual Status publish() = 0;
};

class SortedFileReader {
 public:
  virtual ~SortedFileReader() = default;
  // Returns the last commit of the published file, or kUnavailable if there is none. The file cannot reuse its space
  // while the result lives. REQUIRES: the previous result has been destroyed.
  virtual StatusOr<std::unique_ptr<SortedEntries>> snapshot() = 0;
};
}  // namespace rs::io
