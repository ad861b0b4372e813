// The lines of one journal in memory, in the shape of the segment that they will become.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "streams/ledger.h"
#include "streams/names.h"
#include "streams/records.h"

namespace rs::streams {
using Pieces = std::vector<std::shared_ptr<const std::string>>;

class Journal {
 public:
  Journal(uint64_t number, uint64_t first, uint64_t first_line);

  void add_index_rows(const Lines& lines);  // The caller adds the record's text next.
  void add_text(std::string_view text);

  void read(uint64_t offset, size_t length, std::string* to) const;  // Appends fewer bytes at the journal's end.
  Pieces segment() const;  // Shares the text, so nothing may be added afterward.

  uint64_t number() const { return number_; }
  const Bounds& bounds() const { return bounds_; }
  const Index& index() const { return index_; }

 private:
  uint32_t intern(const std::string& name);

  uint64_t number_;
  Bounds bounds_;
  std::vector<std::shared_ptr<std::string>> blocks_;  // All but the last fill a HyDFS entry, which shares them.
  Index index_;
  std::map<std::string, uint32_t> positions_;  // In index_.names.
};

struct Replayed {
  Journal journal;
  Ledger ledger;
  uint64_t checkpoint_bytes = 0;
  bool sealed = false;
};
// Returns nothing unless the bytes are a checkpoint followed by whole, consistent records.
std::optional<Replayed> replay(uint64_t number, std::string_view bytes);

uint64_t count_lines(std::string_view text);
}  // namespace rs::streams
