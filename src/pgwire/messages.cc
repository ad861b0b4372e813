#include "pgwire/messages.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::pgwire {
namespace {
constexpr size_t kLengthBytes = 4;

// After a field that the body does not hold, it is invalid, and all further fields are empty.
class MessageBody {
 public:
  explicit MessageBody(std::string_view bytes) : rest_(bytes) {}
  std::string_view bytes(size_t size) {
    require(size <= rest_.size());
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::string_view rest() { return bytes(rest_.size()); }
  uint16_t int16() { return static_cast<uint16_t>(read_big_endian(bytes(2))); }
  uint32_t int32() { return static_cast<uint32_t>(read_big_endian(bytes(4))); }
  std::string_view text() {
    const std::string_view taken = bytes(rest_.find('\0'));
    bytes(1);
    return taken;
  }
  bool names_portal() {
    const std::string_view kind = bytes(1);
    require(kind == "P" || kind == "S");
    return kind == "P";
  }
  Formats formats() {
    Formats all;
    for (size_t count = int16(); count > 0 && is_valid_; --count) {
      const uint16_t code = int16();
      all.has_unknown_code |= code > 1;
      all.flags.push_back(code == 1);
    }
    return all;
  }
  void require(bool holds) {
    is_valid_ &= holds;
    if (!is_valid_) rest_ = {};
  }
  bool is_valid() const { return is_valid_; }
  bool is_complete() const { return is_valid_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool is_valid_ = true;
};

Parse read_parse(MessageBody* body) {
  Parse parse{body->text(), body->text(), {}};
  for (size_t count = body->int16(); count > 0 && body->is_valid(); --count) parse.types.push_back(body->int32());
  return parse;
}

Bind read_bind(MessageBody* body) {
  Bind bind{body->text(), body->text(), body->formats()};
  for (size_t count = body->int16(); count > 0 && body->is_valid(); --count) {
    const uint32_t size = body->int32();
    bind.values.push_back(size == UINT32_MAX ? std::nullopt : std::optional(body->bytes(size)));
  }
  bind.result_formats = body->formats();
  return bind;
}

Message read_message(char type, MessageBody* body) {
  switch (type) {
    case 'p':
      return Password{body->text()};
    case 'Q':
      return Query{body->text()};
    case 'P':
      return read_parse(body);
    case 'B':
      return read_bind(body);
    case 'D':
      return Describe{body->names_portal(), body->text()};
    case 'E':
      return Execute{body->text(), body->int32()};
    case 'C':
      return Close{body->names_portal(), body->text()};
    case 'H':
      return Flush();
    case 'S':
      return Sync();
    case 'X':
      return Terminate();
    default:
      return CopyInput{type == 'd'   ? CopyInput::Kind::kData
                       : type == 'c' ? CopyInput::Kind::kDone
                                     : CopyInput::Kind::kFail,
                       body->rest()};
  }
}

// Returns what follows the length at `at`, which counts itself.
StatusOr<std::optional<std::string_view>> take_body(std::string_view* bytes, size_t at, size_t most_bytes) {
  if (bytes->size() < at + kLengthBytes) return std::nullopt;
  const uint64_t size = read_big_endian(bytes->substr(at, kLengthBytes));
  if (size < kLengthBytes || size > most_bytes)
    return malformed_message(absl::StrCat("a message has ", size, " bytes, but must have 4 to ", most_bytes));
  if (bytes->size() < at + size) return std::nullopt;
  const std::string_view body = bytes->substr(at + kLengthBytes, size - kLengthBytes);
  bytes->remove_prefix(at + size);
  return body;
}
}  // namespace

uint64_t read_big_endian(std::string_view bytes) {
  RS_CHECK(bytes.size() <= sizeof(uint64_t), "the number fits");
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

Status malformed_message(std::string_view problem) { return make_error(ErrorId::kClientMessage, problem); }

StatusOr<std::optional<Startup>> take_startup(std::string_view* bytes) {
  constexpr uint16_t kMajorVersion = 3, kRequest = 1234, kCancelCode = 5678, kTlsCode = 5679, kGssCode = 5680;
  RS_ASSIGN_OR_RETURN(taken, take_body(bytes, 0, kMaxStartupBytes));
  if (!taken) return std::nullopt;
  MessageBody body(*taken);
  const uint16_t major = body.int16();
  Startup startup{.minor_version = body.int16()};
  if (major == kRequest) {
    const uint16_t code = startup.minor_version;
    body.require(code >= kCancelCode && code <= kGssCode);
    startup.kind = code == kCancelCode ? Startup::Kind::kCancel
                   : code == kTlsCode  ? Startup::Kind::kTls
                                       : Startup::Kind::kGss;
    if (code == kCancelCode) startup.cancel_key = read_big_endian(body.bytes(sizeof startup.cancel_key));
  } else {
    if (major != kMajorVersion)
      return malformed_message("the client does not speak version 3 of PostgreSQL's protocol");
    for (std::string_view name = body.text(); !name.empty(); name = body.text())
      startup.settings.emplace_back(name, body.text());
  }
  if (!body.is_complete()) return malformed_message("the first message is malformed");
  return startup;
}

StatusOr<std::optional<Message>> take_message(std::string_view* bytes, size_t most_bytes) {
  constexpr std::string_view kTypes = "pQPBDECHSXdcf";
  if (bytes->empty()) return std::nullopt;
  const char type = bytes->front();
  if (kTypes.find(type) == std::string_view::npos)
    return malformed_message(absl::StrCat("a message has the unknown type ", static_cast<unsigned char>(type)));
  RS_ASSIGN_OR_RETURN(taken, take_body(bytes, 1, most_bytes));
  if (!taken) return std::nullopt;
  MessageBody body(*taken);
  Message message = read_message(type, &body);
  if (!body.is_complete()) return malformed_message("a message of the type " + std::string(1, type) + " is malformed");
  return message;
}
}  // namespace rs::pgwire
