#include "operators/join/row_sender.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/log/entries.h"
#include "engine/task/chunk.h"
#include "format/text/short_copy.h"
#include "operators/aggregate/payload.h"

namespace rs::joins {
namespace {
// An entry is never cut, so it must fit into a frame between tasks.
constexpr size_t kLongestEntryBytes = kLongestMadeLineBytes - kKeyRoom;
}  // namespace

Status RowSender::take(const rows::RowBatch& batch) {
  encode(batch, input_);
  if (longest_entry_ <= kLongestEntryBytes) return status_;
  return make_error(ErrorId::kLineTooLong,
                    absl::StrCat("a row and its key have more than ", kLongestEntryBytes, " bytes together"),
                    {{"next", "shorten them first, as in: set text = left(text, 1000)"}});
}

void RowSender::send(std::string_view key, std::string_view body) {
  char* const begin = begin_entry(key, body.size());
  end_entry(begin, copy_short(body, begin), hash64(key));
}

// It leaves one byte for the size of the body, which is usually enough.
char* RowSender::begin_entry(std::string_view key, size_t most_body_bytes) {
  char* const begin = entries_.room(2 * aggregate::kMaxVarint + key.size() + most_body_bytes);
  return copy_short(key, aggregate::put_varint(key.size(), begin)) + 1;
}

void RowSender::end_entry(char* body, char* end, uint64_t hash) {
  const auto body_bytes = static_cast<size_t>(end - body);
  if (body_bytes >= 0x80) {
    const size_t more = static_cast<size_t>(std::bit_width(body_bytes) - 1) / 7;
    std::memmove(body + more, body, body_bytes);
    end += more;
  }
  aggregate::put_varint(body_bytes, body - 1);
  const auto size = static_cast<size_t>(end - entries_.view().end());
  entries_.added(size);
  longest_entry_ = std::max(longest_entry_, size);
  routes_.push_back({static_cast<uint32_t>(size), key_group(hash)});
}

void RowSender::flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) {
  RS_CHECK(owner.size() == kKeyGroups, "each key group has an owner");
  std::vector<size_t> sizes(payloads->size());
  for (const Route& route : routes_) sizes.at(owner[route.group.value]) += route.bytes;
  std::vector<char*> ends;
  for (size_t i = 0; i < sizes.size(); ++i) {
    std::string& payload = (*payloads)[i];
    payload.resize(payload.size() + sizes[i] + TextBuffer::kSlack);
    ends.push_back(payload.data() + payload.size() - sizes[i] - TextBuffer::kSlack);
  }
  const char* at = entries_.view().data();
  for (const Route& route : routes_) {
    char*& end = ends[owner[route.group.value]];
    end = copy_wide(end, at, route.bytes);
    at += route.bytes;
  }
  for (std::string& payload : *payloads) payload.resize(payload.size() - TextBuffer::kSlack);
  RS_CHECK(at == entries_.view().end(), "each entry has a route");
  entries_.clear();
  routes_.clear();
}

size_t RowSender::entry_bytes(std::string_view payload) const { return aggregate::sized_entry_bytes(payload); }
}  // namespace rs::joins
