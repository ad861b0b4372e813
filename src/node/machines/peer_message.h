// The request and the answer with which one node checks another (docs/internals/formats/peer-check.md). Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "io/network.h"

namespace rs {
constexpr uint16_t kPeerRequestFrame = io::kFirstFrameType + 200, kPeerAnswerFrame = kPeerRequestFrame + 1;
constexpr uint32_t kMostPeerMessageBytes = 2 << 20;

struct PeerProblem {
  enum class Kind : uint8_t { kPort, kKey, kProtocol, kVersion, kClock };
  Kind kind = Kind::kPort;
  std::string text;

  bool fatal() const { return kind <= Kind::kProtocol; }  // The two nodes cannot work together.
  ErrorId error() const;
};

struct MachineFacts {
  std::string version, name, address;
  std::string api;           // empty: only the Unix socket
  std::string task_address;  // a port in the range of its tasks at which the node listens too; empty on loopback
};

struct PeerMessage {
  MachineFacts from;

  // Of a request.
  uint64_t probe = 0;        // the number in the datagrams that were sent before it
  uint64_t candidate = 0;    // Not 0: the sender is about to join and asks to be checked. New for each attempt.
  std::string ring, tokens;  // the sender's credentials; empty unless the receiver is a member that may lack them

  // Of an answer.
  int64_t wall_ns = 0;
  bool probe_arrived = false;
  std::string digest;                               // of the credentials that are on the answerer's disk
  std::optional<std::vector<PeerProblem>> reverse;  // what it found when it checked the asker; nullopt: not known yet
  std::vector<std::pair<std::string, std::string>> settings;  // for a candidate: what its configuration must say
  std::vector<std::string> names;                             // for a candidate: the living members
};

std::string encode_peer_message(const PeerMessage& message);
std::optional<PeerMessage> decode_peer_message(std::string_view bytes);  // ignores what a later version appends
}  // namespace rs
