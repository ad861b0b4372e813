#include "node/machines/peer_message.h"

#include "base/check.h"
#include "base/fields.h"

namespace rs {
template <class Fields>
void fields_of(PeerProblem& problem, Fields& f) {
  f(choice(problem.kind, PeerProblem::Kind::kClock), problem.text);
}

template <class Fields>
void fields_of(PeerMessage& m, Fields& f) {
  f(m.from.version, m.from.name, m.from.address, m.from.api, m.from.task_address, m.probe, m.candidate, m.ring,
    m.tokens, m.wall_ns, m.probe_arrived, m.digest, m.reverse, m.settings, m.names);
}

ErrorId PeerProblem::error() const {
  switch (kind) {
    case Kind::kPort:
      return ErrorId::kPeerPort;
    case Kind::kKey:
      return ErrorId::kPeerKey;
    case Kind::kProtocol:
    case Kind::kVersion:
      return ErrorId::kPeerVersion;
    case Kind::kClock:
      return ErrorId::kPeerClock;
  }
  RS_CHECK(false, "every kind of problem has a code");
}

std::string encode_peer_message(const PeerMessage& message) { return write_fields(message); }

std::optional<PeerMessage> decode_peer_message(std::string_view bytes) {
  PeerMessage message;
  ByteReader in(bytes);
  StructReader reader(&in);
  reader(message);
  return reader.ok() ? std::optional(std::move(message)) : std::nullopt;
}
}  // namespace rs
