// Lets a command go on at another node when its node dies, restarts or stands still.
#pragma once
#include <functional>
#include <string>

#include "cli/client/api_client.h"

namespace rs {
// A backend that repeats a call, within the call's time limit, while the node has too many connections. The node has
// not read such a call, so any call may be repeated.
ClientBackend waiting_for_connections(const ClientBackend& backend);

// ApiClient::choose(kAny), repeated for a while if nodes run but are too busy to answer at once.
Status choose_patiently(ApiClient* client);

bool is_node_lost(const Status& status);  // The node did not answer; it may have done what was asked.

class Failover {  // the thread of its client
 public:
  explicit Failover(ApiClient* client) : client_(*client) { client_.learn_machines(); }

  // As those of ApiClient. A call that takes long ends early, with kUnreachable, if its node fails a health check that
  // another node passes.
  StatusOr<std::string> send(io::HttpCall* call, int* status = nullptr);
  Status stream(const io::HttpCall& call, const io::HttpReader& reader);

  // After a call that ended with `why`. Ok: the client has a node to try again with, which may be the same one. Else
  // the error to end with: `why` is no lost node, or there was no progress for 15 s. A command whose first call is
  // refused does not wait, and stays with a node that the user named.
  Status recover(const Status& why);
  void progressed();

 private:
  Status watched(const std::function<Status()>& call);
  bool stands_still();

  ApiClient& client_;
  bool reached_ = false;    // Some node has accepted a call.
  int64_t quiet_ms_ = 400;  // until a health check, and for its answer
  int64_t heard_ms_ = 0;
  int tries_ = 0;  // since the last progress
  int64_t give_up_ms_ = 0;
};
}  // namespace rs
