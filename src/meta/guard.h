// Stands between a node's clients and their line to the meta store, and enforces rule L7.
//
// It watches all keys, and judges the store (verdict.h) whenever the line has connected or the identity changes. While
// the store is accepted, each change goes into the node's copy before a client hears of it. While it is not, clients
// find it silent, and health() says why. So they see one history whose revisions rise, whatever happens to the store.
//
// One thread, that of the clients.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/clock.h"
#include "meta/copy.h"
#include "meta/line.h"
#include "meta/verdict.h"

namespace rs::io {
class MetaGuard {
 public:
  struct Deps {  // Borrowed.
    MetaCopy* copy;
    Clock* clock;
    Random* random;
    std::function<void()> wake;  // The clients have something to do.
  };
  MetaGuard(MetaUser user, Deps deps);

  // The guard adds two operations to a transaction, which count towards kMaxMetaOperations.
  // A line for one more client; they must be made in the same order at every start, and end before the guard does.
  std::unique_ptr<MetaLine> client_line();
  void use(std::unique_ptr<MetaLine> line, std::string where);    // Replaces the line to the store.
  void explain_absence(Status why) { absent_ = std::move(why); }  // For health(), while no store is reached.
  void peers_expect(const MetaOfPeers& store);

  // Orders that the store be refilled from the nodes' copies, without waiting for the named nodes. If no store is
  // connected, the order holds for one that is within 15 s. Errors are kMetaRecover.
  Status recover(const std::vector<std::string>& without);

  bool connected() const { return connected_; }
  bool accepted() const { return accepted_; }
  Status health();

 private:
  class ClientLine;
  struct Client {
    std::map<MetaAskId, std::string> watches;  // Their prefixes.
    std::vector<MetaReply> replies;
  };
  struct Forwarded {
    size_t client = 0;
    MetaAskId id;  // As the client knows it.
    bool transacts = false;
    Revision sent_at;
    int64_t sent_ns = 0;
    std::optional<MetaAnswer> answer;  // It waits until the watch has come as far.
  };
  struct Unsaved {  // Waits for the copy to be durable.
    size_t client = 0;
    std::optional<MetaSeen> seen;  // nullopt: it stands for a transaction of the client.
    Revision at;
    uint64_t needs = 0;
    int64_t until_ns = 0;
  };
  struct Order {
    Uuid recovery;
    std::set<Uuid> without;
    int64_t until_ns = 0;
  };

  bool forward(size_t client, const MetaAsk& ask);
  void stamp(size_t client, MetaTransaction* transaction) const;
  MetaAskId send(MetaQuestion question);  // 0: the line did not take it.
  int64_t step();
  void hear(const MetaAnswer& answer);
  void see(const MetaSeen& seen);
  void see_change(const MetaSeen& change);
  MetaFacts facts();
  void judge();
  void accept();
  void suspend();
  void disconnect();
  int64_t ask();
  void show(size_t client, MetaSeen seen);
  void hold(size_t client, std::optional<MetaSeen> seen);
  void reply(size_t client, MetaReply reply);
  void release_answers();
  int64_t release_saved();

  const MetaUser user_;
  const Deps deps_;
  std::unique_ptr<MetaLine> line_;
  std::string where_;
  Status absent_ = absl::UnavailableError("the meta store has not been found yet");
  MetaOfPeers of_peers_;
  std::optional<Order> order_;

  // The store, as the watch has shown it.
  MetaKeys store_;
  std::vector<MetaEntry> partial_;  // Of a snapshot.
  Revision at_;
  bool connected_ = false, judged_ = false, accepted_ = false;
  MetaVerdict verdict_;
  int64_t full_until_ns_ = INT64_MIN;

  // The guard's own questions.
  MetaAskId last_ask_, watch_, own_ask_;
  int64_t watch_ns_ = INT64_MIN, ask_ns_ = INT64_MIN, retry_copy_ns_ = INT64_MIN;  // Not before.

  std::vector<Client> clients_;
  std::map<MetaAskId, Forwarded> forwarded_;
  std::deque<Unsaved> unsaved_;
  uint64_t stalled_at_ = UINT64_MAX;  // What was durable when the disk last missed its time.
  Revision shown_, saved_;            // With their eras.
};
}  // namespace rs::io
