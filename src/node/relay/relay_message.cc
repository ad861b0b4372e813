#include "node/relay/relay_message.h"

#include <utility>

#include "base/check.h"
#include "base/fields.h"

namespace rs {
template <class Fields>
void fields_of(RelayRequest& request, Fields& f) {
  f(request.target);
}
template <class Fields>
void fields_of(RelayOffer& offer, Fields& f) {
  f(offer.dialler.cluster, offer.dialler.node, offer.dialler.name, offer.dialler.role);
}
template <class Fields>
void fields_of(RelayAccept& accept, Fields& f) {
  f(accept.target.cluster, accept.target.node, accept.target.name, accept.target.role);
}
template <class Fields>
void fields_of(RelayCredit& credit, Fields& f) {
  f(credit.bytes);
}

io::Frame encode_relay_message(RelayMessage message) {
  io::Frame frame{kRelayFrame, write_fields(std::move(message))};
  RS_CHECK(frame.bytes() <= kMaxRelayFrameBytes, "the handshake bounds the names of a peer");
  return frame;
}

std::optional<RelayMessage> decode_relay_message(std::string_view body) {
  RelayMessage message;
  return read_fields(body, &message) ? std::optional(std::move(message)) : std::nullopt;
}
}  // namespace rs
