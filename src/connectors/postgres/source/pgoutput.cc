#include "connectors/postgres/source/pgoutput.h"

#include "base/check.h"

namespace rs::postgres {
namespace {
// After a read beyond the end, it returns zeros and is never done.
class WireReader {
 public:
  explicit WireReader(std::string_view bytes) : rest_(bytes) {}
  bool ok() const { return ok_; }
  bool is_done() const { return ok_ && rest_.empty(); }

  std::string_view bytes(uint64_t count) {
    ok_ &= count <= rest_.size();
    if (!ok_) return {};
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return taken;
  }
  uint64_t number(size_t width) {
    RS_CHECK(width <= sizeof(uint64_t), "the number fits the result");
    uint64_t value = 0;
    for (const char byte : bytes(width)) value = value << 8 | static_cast<unsigned char>(byte);
    return value;
  }
  char tag() { return static_cast<char>(number(1)); }
  uint32_t oid() { return static_cast<uint32_t>(number(4)); }
  std::string_view name() {
    const std::string_view text = bytes(rest_.find('\0'));
    bytes(1);
    return text;
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

bool read_tuple(WireReader* in, Cells* row) {
  for (uint64_t left = in->number(2); left > 0 && in->ok(); --left) {
    const char tag = in->tag();
    if (tag != 't' && tag != 'n' && tag != 'u') return false;
    if (tag == 't')
      row->push_back({Cell::Kind::kText, in->bytes(in->number(4))});
    else
      row->push_back({tag == 'n' ? Cell::Kind::kNull : Cell::Kind::kUnchanged});
  }
  return true;
}

bool read_change(WireReader* in, StreamMessage::Kind kind, StreamMessage* message) {
  message->kind = kind;
  message->tables.push_back(in->oid());
  char tag = in->tag();
  if (kind != StreamMessage::Kind::kInsert && (tag == 'K' || tag == 'O')) {
    message->has_full_identity = tag == 'O';
    if (!read_tuple(in, &message->old_row)) return false;
    if (kind == StreamMessage::Kind::kDelete) return true;
    tag = in->tag();
  }
  return kind != StreamMessage::Kind::kDelete && tag == 'N' && read_tuple(in, &message->new_row);
}

void read_relation(WireReader* in, StreamMessage* message) {
  message->kind = StreamMessage::Kind::kRelation;
  message->tables.push_back(in->oid());
  message->schema = in->name();
  message->name = in->name();
  message->has_full_identity = in->tag() == 'f';
  for (uint64_t left = in->number(2); left > 0 && in->ok(); --left) {
    StreamMessage::Column& column = message->columns.emplace_back();
    column.is_identity = (in->tag() & 1) != 0;
    column.name = in->name();
    column.type = in->oid();
    column.modifier = static_cast<int32_t>(in->number(4));
  }
}

void read_truncate(WireReader* in, StreamMessage* message) {
  message->kind = StreamMessage::Kind::kTruncate;
  uint64_t left = in->number(4);
  in->tag();  // Options.
  for (; left > 0 && in->ok(); --left) message->tables.push_back(in->oid());
}

bool read_logical_message(WireReader* in, StreamMessage* message) {
  switch (in->tag()) {
    case 'B':
      message->kind = StreamMessage::Kind::kBegin;
      message->lsn = in->number(8);
      message->time = in->number(8);
      message->transaction = static_cast<uint32_t>(in->number(4));
      return true;
    case 'C':
      message->kind = StreamMessage::Kind::kCommit;
      in->bytes(1 + 8);  // Flags, and the beginning of the record.
      message->lsn = in->number(8);
      in->bytes(8);  // The time.
      return true;
    case 'R':
      read_relation(in, message);
      return true;
    case 'I':
      return read_change(in, StreamMessage::Kind::kInsert, message);
    case 'U':
      return read_change(in, StreamMessage::Kind::kUpdate, message);
    case 'D':
      return read_change(in, StreamMessage::Kind::kDelete, message);
    case 'T':
      read_truncate(in, message);
      return true;
    case 'M':
      message->kind = StreamMessage::Kind::kMessage;
      in->tag();  // Whether it belongs to a transaction.
      message->lsn = in->number(8);
      message->prefix = in->name();
      message->content = in->bytes(in->number(4));
      return true;
    case 'O':  // The origin of a transaction.
      in->bytes(8);
      in->name();
      return true;
    case 'Y':  // The name of a type.
      in->oid();
      in->name();
      in->name();
      return true;
    default:
      return false;
  }
}

char unescaped_copy_byte(char letter) {
  const size_t at = std::string_view("bfnrtv").find(letter);
  return at == std::string_view::npos ? letter : "\b\f\n\r\t\v"[at];
}
}  // namespace

bool decode_stream_message(std::string_view bytes, StreamMessage* message) {
  message->kind = StreamMessage::Kind::kOther;
  message->time = message->transaction = 0;
  message->has_full_identity = false;
  message->schema = message->name = message->prefix = message->content = {};
  message->tables.clear();
  message->columns.clear();
  message->old_row.clear();
  message->new_row.clear();
  WireReader in(bytes);
  const char tag = in.tag();
  if (tag == 'k') {
    message->kind = StreamMessage::Kind::kKeepalive;
    message->lsn = in.number(8);
    in.bytes(8 + 1);  // The time, and whether the server wants a reply.
    return in.is_done();
  }
  message->lsn = in.number(8);
  in.bytes(8 + 8);  // The end of the log, and the time.
  return tag == 'w' && read_logical_message(&in, message) && in.is_done();
}

std::string encode_status_update(Lsn confirmed) {
  std::string bytes = "r";
  for (const uint64_t number : {confirmed, confirmed, confirmed, uint64_t{0}})  // Written, flushed, applied, the time.
    for (int shift = 56; shift >= 0; shift -= 8) bytes.push_back(static_cast<char>(number >> shift));
  return bytes + '\1';
}

// The server never writes octal or hexadecimal escapes.
bool decode_copy_row(std::string* row, Cells* cells) {
  cells->clear();
  if (!row->ends_with('\n')) return false;
  char* to = row->data();
  const char *begin = to, *const end = to + row->size();
  bool is_null = false;
  for (const char* from = begin; from < end; ++from) {
    if (*from == '\t' || from + 1 == end) {
      cells->push_back(is_null ? Cell() : Cell{Cell::Kind::kText, {begin, static_cast<size_t>(to - begin)}});
      begin = to;
      is_null = false;
    } else if (*from != '\\') {
      *to++ = *from;
    } else if (from + 2 == end) {
      return false;
    } else {
      ++from;
      is_null = *from == 'N';
      *to++ = unescaped_copy_byte(*from);
    }
  }
  RS_CHECK(!cells->empty(), "the line feed ends a cell");
  return true;
}
}  // namespace rs::postgres
