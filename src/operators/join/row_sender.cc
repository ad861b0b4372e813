#include "operators/join/row_sender.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/chunk.h"
#include "engine/entries.h"
#include "format/text/short_copy.h"

namespace rs::joins {
namespace {
// An entry is never cut, so it must fit into a frame between tasks.
constexpr size_t kLongestEntryBytes = kLongestMadeLineBytes - kKeyRoom;

char* put_sized(std::string_view bytes, char* to) {
  size_t size = bytes.size();
  for (; size >= 0x80; size >>= 7) *to++ = static_cast<char>(size | 0x80);
  *to++ = static_cast<char>(size);
  return copy_short(bytes, to);
}
}  // namespace

Status RowSender::add(const Batch& in, Emitter& to) {
  to_ = &to;
  input_ = in.text;
  runner_.read_from(in.typed);
  for (const Run& run : in.runs) RS_RETURN_IF_ERROR(runner_.add(in.text.substr(run.begin, run.end - run.begin), *this));
  return runner_.flush(*this);
}

Status RowSender::take(const rows::RowBatch& batch) {
  encode(batch, input_);
  if (longest_entry_ <= kLongestEntryBytes) return status_;
  return make_error(ErrorId::kLineTooLong,
                    absl::StrCat("a row and its key have more than ", kLongestEntryBytes, " bytes together"),
                    {{"next", "shorten them first, as in: set text = left(text, 1000)"}});
}

[[gnu::flatten]] void RowSender::send(std::string_view key, std::string_view body) {
  char* const begin = entries_.room(2 * aggregate::kMaxVarint + key.size() + body.size());
  const auto size = static_cast<size_t>(put_sized(body, put_sized(key, begin)) - begin);
  entries_.added(size);
  longest_entry_ = std::max(longest_entry_, size);
  const KeyGroup group = key_group(hash64(key));
  if (routes_.empty() || routes_.back().group != group || routes_.back().bytes >= kChunkBytes)
    routes_.emplace_back(Route{0, group});
  routes_.back().bytes += static_cast<uint32_t>(size);
}

void RowSender::flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) {
  RS_CHECK(owner.size() == kKeyGroups, "each key group has an owner");
  std::vector<size_t> sizes(payloads->size());
  for (const Route& route : routes_) sizes.at(owner[route.group.value]) += route.bytes;
  for (size_t i = 0; i < sizes.size(); ++i) (*payloads)[i].reserve((*payloads)[i].size() + sizes[i]);
  const char* at = entries_.view().data();
  for (const Route& route : routes_) {
    (*payloads)[owner[route.group.value]].append(at, route.bytes);
    at += route.bytes;
  }
  RS_CHECK(at == entries_.view().end(), "each entry has a route");
  entries_.clear();
  routes_.clear();
}

size_t RowSender::entry_bytes(std::string_view payload) const { return aggregate::sized_entry_bytes(payload); }
}  // namespace rs::joins
