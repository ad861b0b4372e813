// Any bytes as the ticket of an upload: taken or refused, never a crash; what is taken has only one spelling.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "hydfs/ticket.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto ticket = rs::hydfs::parse_ticket(text, "a");
  RS_CHECK(!ticket || rs::hydfs::ticket_text(*ticket, "a") == text, "a ticket is written as it was read");
  return 0;
}
