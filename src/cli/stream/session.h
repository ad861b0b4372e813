// A command's storage requests. They go to one node, and to another one when that one is lost.
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

#include "base/error.h"
#include "cli/client/failover.h"
#include "storage/protocol.h"

namespace rs {
// Repeats the request for `patience_ms` while the cluster cannot serve it, and sets *repeated if it was sent again.
StatusOr<storage::Reply> send_storage_request(storage::Request request, int64_t patience_ms, ApiClient* client,
                                              Failover* failover, bool* repeated);

class StreamSession {
 public:
  StreamSession(const ClientCommand& command, const Console& console, ApiClient* client)  // It has chosen its node.
      : command_(command), console_(console), client_(*client), failover_(client) {}

  template <class Reply>
  StatusOr<Reply> call(storage::Request request) {
    RS_ASSIGN_OR_RETURN(reply,
                        send_storage_request(std::move(request), patience_ms_, &client_, &failover_, &repeated_));
    if (auto* expected = std::get_if<Reply>(&reply)) return std::move(*expected);
    return make_error(ErrorId::kApiAnswer, "unexpected response from the node");
  }
  // From now on, requests are repeated for a minute while the cluster cannot serve them.
  void be_patient() { patience_ms_ = 60'000; }
  bool was_repeated() const { return repeated_; }  // An earlier try of the last request may have taken effect.

  Uuid new_id() const;
  void warn(const std::string& text) const;  // On standard error, even if the command is quiet.
  const ClientCommand& command() const { return command_; }
  const Console& console() const { return console_; }
  ApiClient& client() const { return client_; }

 private:
  const ClientCommand& command_;
  const Console& console_;
  ApiClient& client_;
  Failover failover_;
  int64_t patience_ms_ = 0;
  bool repeated_ = false;
};

Status append_to_stream(StreamSession* session, const std::function<bool()>& cancelled);  // append.cc
Status print_stream(StreamSession* session);                                              // read.cc: cat and tail
}  // namespace rs
