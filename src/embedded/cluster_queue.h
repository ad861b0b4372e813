// How the tasks of `rainstorm run` reach a cluster. Requests wait in a queue, and a few threads carry them out with
// blocking calls. A request is repeated for as long as the cluster is away.
#pragma once
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "connectors/storage_client.h"
#include "embedded/run.h"
#include "io/clock.h"
#include "io/runner.h"

namespace rs {
class ClusterQueue final : public StorageClient {
 public:
  static StatusOr<std::unique_ptr<ClusterQueue>> start(const ConnectCluster& connect, io::Clock* clock);
  ~ClusterQueue() override;  // Cancels the calls that are in flight, and waits for the threads.

  std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()> woken) override;
  // Tells the user once when the job begins to wait for the cluster, and once when it continues. One thread calls it.
  // Returns why it waits, or an empty string.
  std::string report_outage(const RunWatch& watch);

 private:
  struct Entry;
  class Pending;
  class Worker;
  explicit ClusterQueue(io::Clock* clock);

  io::Clock& clock_;
  const std::unique_ptr<io::Runner> runner_;
  std::vector<std::unique_ptr<Worker>> workers_;
  bool reported_ = false;

  std::mutex mutex_;                            // Protects what follows, and the entries.
  std::deque<std::shared_ptr<Entry>> waiting_;  // Shared with their senders, who may give up at any time.
  std::vector<Worker*> idle_;
  bool stopping_ = false;
};
}  // namespace rs
