// Divides the rows of a frequent key of a join into pages, each of which fits into memory. The first page is the bucket
// in the store of its side. Logs and snapshots know nothing of pages.
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/spill/state_store.h"

namespace rs::joins {
class BucketPages {
 public:
  explicit BucketPages(Scratch* scratch);

  // Appends the records to the last page of the bucket. `first_pages` is the store of the side.
  void append(StateStore* first_pages, const StateStore::Key& bucket, std::string_view records, int64_t due);
  uint32_t most_pages() const { return most_pages_; }  // Of any bucket, and at least 1.
  std::optional<StateStore::Entry> later_page(std::string_view bucket, uint32_t page);
  std::optional<StateStore::Key> later_key(std::string_view bucket, uint32_t page);  // Valid until the next call.
  void clear();

  // Each page expires by itself. take_due() is that of StateStore, for the first pages and then for the others.
  struct DuePage {
    StateStore::Entry entry;
    std::string_view bucket;
    bool is_later = false;
  };
  std::optional<DuePage> take_due(StateStore* first_pages, int64_t time);
  void shrink(StateStore* first_pages, const DuePage& page, std::string_view kept, int64_t due);  // Empty erases it.

  StateStore& store() { return store_; }  // It has all pages but the first ones.
  static std::string_view bucket_of(std::string_view key) { return key.substr(0, key.size() - sizeof(uint32_t)); }

 private:
  struct LastPage {
    uint32_t number = 0;
    size_t bytes = 0;
    uint32_t live_pages = 1;  // The later pages of the bucket that have not been erased.
  };
  bool may_be_large(const StateStore::Key& bucket, size_t added);
  void uncount(const StateStore::Key& bucket, size_t removed);
  StateStore::Key key_of(std::string_view bucket, uint32_t page);

  const size_t page_bytes_;
  StateStore store_;
  size_t uncounted_bytes_ = 0;
  std::vector<size_t> bytes_by_hash_;                      // Upper bounds for the buckets, without uncounted_bytes_.
  absl::flat_hash_map<std::string, LastPage> last_pages_;  // Of the buckets with several pages.
  uint32_t most_pages_ = 1;
  std::string key_;
};
}  // namespace rs::joins
