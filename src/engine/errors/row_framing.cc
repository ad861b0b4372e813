#include "engine/errors/row_framing.h"

#include <utility>

#include "absl/strings/cord.h"
#include "base/check.h"
#include "base/fields.h"

namespace rs {
namespace {
constexpr char kFramingPayload[] = "rainstorm.framing";
}  // namespace

template <class Fields>
void fields_of(RowFraming& framing, Fields& f) {
  f(framing.place_bytes, framing.has_sign, framing.key);
}

Status with_framing(Status why, RowFraming framing) {
  RS_CHECK(!why.ok(), "a row has been rejected");
  // Clang spells the name of the constructor that moves a string otherwise than Debian's Abseil does.
  const std::string bytes = write_fields(std::move(framing));
  why.SetPayload(kFramingPayload, absl::Cord(bytes));
  return why;
}

std::optional<RowFraming> framing_of(const Status& why) {
  const auto payload = why.GetPayload(kFramingPayload);
  if (!payload) return std::nullopt;
  RowFraming framing;
  const bool is_whole = read_fields(std::string(*payload), &framing);
  RS_CHECK(is_whole, "this process has written the payload");
  return framing;
}
}  // namespace rs
