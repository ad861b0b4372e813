// What must hold for any bytes that a client sends. The property test and the fuzzer share it.
#pragma once
#include <string_view>

#include "base/check.h"
#include "pgwire/messages.h"

namespace rs::pgwire {
// Returns the number of messages before the first that is incomplete or malformed.
template <class Take>
size_t check_framing(std::string_view bytes, const Take& take) {
  for (size_t messages = 0;; ++messages) {
    std::string_view rest = bytes;
    const auto taken = take(&rest);
    if (!taken.ok()) return messages;
    RS_CHECK(taken->has_value() == (rest.size() < bytes.size()), "only a complete message is consumed");
    if (!taken->has_value()) return messages;
    const size_t size = bytes.size() - rest.size();
    for (const size_t cut : {size_t{0}, size / 2, size - 1}) {
      std::string_view part = bytes.substr(0, cut);
      const auto early = take(&part);
      RS_CHECK(early.ok() && !early->has_value() && part.size() == cut, "a part of a valid message is incomplete");
    }
    bytes = rest;
  }
}

inline size_t check_messages(std::string_view bytes) {
  check_framing(bytes, take_startup);
  return check_framing(bytes, [](std::string_view* rest) { return take_message(rest); });
}
}  // namespace rs::pgwire
