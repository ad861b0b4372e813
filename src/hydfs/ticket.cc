#include "hydfs/ticket.h"

#include "absl/strings/escaping.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"

namespace rs::hydfs {
std::string ticket_text(const Ticket& ticket, std::string_view name) {
  RS_CHECK(ticket.file != Uuid() && ticket.writer != Uuid(), "a ticket names a file and a writer");
  std::string bytes(1, ticket.creates ? 'c' : 'a');
  put_uuid(&bytes, ticket.file);
  put_uuid(&bytes, ticket.writer);
  put_fixed(&bytes, crc32c(name, crc32c(bytes)));
  return absl::WebSafeBase64Escape(bytes);
}

std::optional<Ticket> parse_ticket(std::string_view text, std::string_view name) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(std::string(text), &bytes)) return std::nullopt;
  ByteReader in(bytes);
  const Ticket ticket{in.fixed<uint8_t>() == 'c', take_uuid(&in), take_uuid(&in)};
  if (ticket.file == Uuid() || ticket.writer == Uuid() || ticket_text(ticket, name) != text) return std::nullopt;
  return ticket;
}
}  // namespace rs::hydfs
