#include "hydfs/entry.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "hydfs/name.h"
#include "hydfs/remnant.h"

namespace rs::hydfs {
namespace {
void put_rest(std::string* out, const EntryHead& head) {
  put_varint(out, head.at.view.value);
  put_varint(out, head.at.index.value);
  put_fixed(out, head.previous);
  put_uuid(out, head.file);
  put_uuid(out, head.writer);
  put_varint(out, head.epoch.value);
  put_varint(out, head.sequence.value);
  put_varint(out, head.part);
  put_varint(out, head.length);
  put_varint(out, head.note);
  put_fixed(out, head.digest);
  put_string(out, head.name);
}

uint32_t take_u32(ByteReader* in, bool* ok) {
  const uint64_t value = in->varint();
  *ok = *ok && value <= UINT32_MAX;
  return static_cast<uint32_t>(value);
}
}  // namespace

// A remnant has the hash of the last entry that it stands for, so whoever follows it need not know of it.
uint64_t EntryHead::hash() const {
  if (kind == EntryKind::kRemnant) return digest;
  std::string bytes(1, static_cast<char>(kind));
  put_rest(&bytes, *this);
  return hash64(bytes);
}

EntryHead deletion_of(const Uuid& file) {
  EntryHead head;
  head.kind = EntryKind::kDelete;
  head.file = file;
  head.digest = hash64("");
  return head;
}

EntryHead expiry_of(const Uuid& file, const Uuid& writer, WriterEpoch epoch) {
  EntryHead head = deletion_of(file);
  head.kind = EntryKind::kExpire;
  head.writer = writer;
  head.epoch = epoch;
  return head;
}

EntryHead abort_of(const Uuid& file, const Uuid& writer, std::string new_name) {
  EntryHead head = expiry_of(file, writer, WriterEpoch(1));
  head.sequence = Sequence(1);
  head.name = std::move(new_name);
  return head;
}

EntryHead keepalive_of(const Uuid& file, const Uuid& writer) {
  EntryHead head = expiry_of(file, writer, WriterEpoch(1));
  head.kind = EntryKind::kStage;
  return head;
}

void put_head(std::string* out, const EntryHead& head) {
  RS_CHECK(head.length <= kMaxPayloadBytes && head.name.size() <= kMaxNameBytes, "an entry within its bounds");
  RS_CHECK(head.note <= head.length, "a note is a part of the payload");
  out->push_back(static_cast<char>(head.kind));
  put_rest(out, head);
}

StatusOr<EntryHead> take_head(std::string_view* bytes) {
  ByteReader in(*bytes);
  EntryHead head;
  const auto kind = in.fixed<uint8_t>();
  head.kind = static_cast<EntryKind>(kind);
  bool ok = kind < kEntryKinds;
  head.at.view = ViewNumber(in.varint());
  head.at.index = LogIndex(in.varint());
  head.previous = in.fixed<uint64_t>();
  head.file = take_uuid(&in);
  head.writer = take_uuid(&in);
  head.epoch = WriterEpoch(in.varint());
  head.sequence = Sequence(in.varint());
  head.part = take_u32(&in, &ok);
  head.length = take_u32(&in, &ok);
  head.note = take_u32(&in, &ok);
  head.digest = in.fixed<uint64_t>();
  head.name = in.string();
  const bool noted = head.kind == EntryKind::kAppend || head.kind == EntryKind::kStage;
  ok = ok && in.ok() && head.length <= kMaxPayloadBytes && head.name.size() <= kMaxNameBytes;
  ok = ok && head.note <= (noted ? head.length : 0);
  if (head.kind == EntryKind::kRemnant) ok = ok && is_remnant(head);
  if (!ok) return absl::DataLossError("malformed entry header");
  bytes->remove_prefix(bytes->size() - in.remaining());
  return head;
}
}  // namespace rs::hydfs
