// The blocking half of the source, which turns what the server sends into batches of lines
// (docs/internals/design/postgres.md#the-source). A fetcher belongs to the thread of a ClientQueue.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/capture/position.h"

namespace rs::postgres {
// All lines of a batch must go into one epoch (R7).
struct LineBatch {
  std::vector<std::string> lines = {};  // For each input of the subscription.
  bool has_controls = false;            // They apply to a whole epoch, so it cannot share one with another batch.
  ReadPosition position = {};
};

struct FetchRequest {
  bool reads = true;      // There is room for a batch.
  bool inspects = false;  // It is time to look at the server, and to confirm `durable`.
  Lsn durable = 0;
  Lsn start = 0;  // History::start of that position. A place from before the job started anew must not be confirmed.
};

struct Fetched {
  std::optional<LineBatch> batch = {};
  std::optional<uint64_t> held_bytes = {};  // The log that the slot keeps on the server.
  bool awaits_transactions = false;         // The server cannot take a snapshot yet.
  std::string awaited_standbys = {};        // See SlotState.
  bool is_standby = false;
  bool is_caught_up = false;            // The batch has ended because the server has sent all that it had.
  std::vector<std::string> notes = {};  // For the user.
};

class Fetcher {
 public:
  virtual ~Fetcher() = default;
  // Returns within about a second unless the server is slow. After an outage, the next call connects again.
  virtual StatusOr<Fetched> fetch(const FetchRequest& request) = 0;
};

// For an input that is read once.
std::unique_ptr<Fetcher> make_copy_fetcher(SourceLibrary* library, Subscription subscription, size_t batch_bytes);

// An outage that the source has caused on purpose. The job reports it at once, since it costs work.
Status deliberate_outage(const std::string& why);
bool is_deliberate(const Status& outage);
}  // namespace rs::postgres
