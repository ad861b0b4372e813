// A node of the cluster that was named, and what it answers. Which one: --node, else RAINSTORM_NODE, else the first of
// the cluster's folder that answers, until it names a better one. A node on another machine is asked over TLS, with
// RAINSTORM_TOKEN, or else with a token that is derived from the key in the cluster's folder.
#pragma once
#include <string>
#include <string_view>

#include "cli/client/backend.h"
#include "cli/client/options.h"
#include "cli/console.h"

namespace rs {
class ApiClient {
 public:
  enum class Whose {
    kAny,  // each node can say it
    kOne,  // it is about one node: which is to be said where there are several
  };

  ApiClient(const ClientCommand& command, const Console& console, const ClientBackend& backend)
      : command_(command), console_(console), backend_(backend) {}

  // Before all others. kUnreachable, kNoNode, kUsage: it does not say which node.
  Status choose(Whose whose);
  // From now on this node of the cluster is asked, if nobody said which one and it answers. False: it stays as it was.
  bool change_to(const std::string& node);
  // Changes to any other node that answers, even if the user named this one. False: it stays as it was.
  bool change_to_another();
  // Asks the node for the other machines of its cluster, so that change_to_another() knows them when it is gone.
  void learn_machines();

  // On real machines, replaces the names of the local nodes with those of all. Not for a client that has chosen.
  void list_all_nodes(std::vector<std::string>* names);

  // The answer of a call that succeeded. kUnreachable, kTimedOut, or what the node itself says.
  StatusOr<std::string> ask(const std::string& method, const std::string& target, const std::string& body = "");
  // As ask(), of any call: its own time limit, and what else it carries. *status: of the answer.
  StatusOr<std::string> send(io::HttpCall call, int* status = nullptr) { return send(&call, status); }
  StatusOr<std::string> send(io::HttpCall* call, int* status = nullptr);  // which may be sent again
  // An answer in pieces, and no end of it. Ok also when nobody reads our output any more. kTimedOut: the node fell
  // silent, which one that lives does not for long.
  Status stream(io::HttpCall call, const io::HttpReader& reader);

  void set_cancelled(std::function<bool()> cancelled) { cancelled_ = std::move(cancelled); }
  // What streams bring goes into a file: then it does not matter whether our output is read.
  void stream_to_file() { to_file_ = true; }
  // Why what streams bring can't be written any more, if it can't.
  std::error_code out_fault() const { return to_file_ ? std::error_code() : console_.out_fault(); }
  const std::string& node() const { return name_; }
  std::string named_node() const;  // empty: any will do
  // The node's address as the user typed it, such as "https://m1:7080/". Empty if the node was not chosen by address.
  const std::string& named_url() const { return named_url_; }
  const ClientBackend& backend() const { return backend_; }
  const std::function<bool()>& cancelled() const { return cancelled_; }

 private:
  Status choose_named(const std::string& node, std::vector<std::string> names);
  Status choose_first(const std::vector<std::string>& names);
  Status use_address(const std::string& name, const std::string& address);
  StatusOr<std::string> address_of(const std::string& node, std::vector<std::string>* names);
  Status use(const std::string& name);
  StatusOr<io::HttpAnswer> call(io::HttpCall* call, const io::HttpReader& reader,
                                const std::function<bool()>& cancelled);
  Status told(const Status& status) const;

  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  std::function<bool()> cancelled_;
  bool to_file_ = false;
  ClusterFolder cluster_;
  std::string name_, token_, named_url_;
  io::Endpoint endpoint_;
  bool tls_ = false;
  std::vector<std::pair<std::string, std::string>> machines_;  // name and API address; the next to try is first
};
}  // namespace rs
