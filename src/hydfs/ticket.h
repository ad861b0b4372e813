// The name of an upload in the whole cluster (H18). With it any node can resume the upload, or settle its outcome.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/uuid.h"

namespace rs::hydfs {
struct Ticket {
  bool creates = false;
  Uuid file, writer;
  bool operator==(const Ticket&) const = default;
};

// The text has a checksum that also covers the file's name. A mistyped ticket, or that of another file, would otherwise
// be settled as "not written".
std::string ticket_text(const Ticket& ticket, std::string_view name);
std::optional<Ticket> parse_ticket(std::string_view text, std::string_view name);
}  // namespace rs::hydfs
