// A sink that appends through the storage protocol (E12). One request is in flight at a time, and the epochs that wait
// meanwhile become one append with the last one's token.
#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/connector.h"

namespace rs {
class StorageSink final : public Sink {
 public:
  // `prefix` is written before the first bytes that this writer ever appends.
  StorageSink(const SinkContext& context, storage::Target target, std::string prefix = "");

  void set_log(std::string_view log) override { log_ = log; }
  void set_watermark(int64_t watermark) override;
  void report_results(int64_t watermark, std::optional<bool> has_open_windows) override;
  void write(Bytes bytes) override;
  Status write_stored(const StoredPtr& bytes) override;
  void drop() override { open_ = {}; }
  void append(std::string token, Bytes bytes) override;
  uint64_t committed() override;
  Status status() override;
  uint64_t most_append_bytes() const override;
  int64_t step() override;

 private:
  struct Batch {
    std::vector<StoredPtr> pieces;  // Those of a long epoch are on disk.
    std::vector<storage::Span> spans;
    uint64_t bytes = 0;
    std::string token;
    std::optional<int64_t> watermark_ns;
    uint64_t epochs = 0;  // The calls of append() that it holds.
    void add_span(std::string_view log, uint64_t length);
  };
  void add(StoredPtr piece);
  void advance();
  void fail(const Status& why);
  void take_state(StatusOr<storage::WriterState> state);
  void take_outcome(const StatusOr<storage::Appended>& appended);
  void open_writer();
  void begin_append();
  void send_part();

  StorageClient& client_;
  const storage::OpenWriter writer_;
  const std::function<void()> woken_;
  io::Clock* const clock_;
  std::optional<storage::ResultsProgress> results_;  // The owner forgets it, so it is reported every second.
  int64_t next_report_ns_ = 0;
  std::string* last_token_;  // Null once it has been filled in.
  std::string prefix_, log_;
  Status status_ = absl::UnavailableError("the output is being opened");
  std::unique_ptr<PendingReply> opening_, appending_, reporting_;
  Batch open_;                 // Written since the last append().
  std::deque<Batch> waiting_;  // The first one is being sent if appending_ is set.
  uint64_t sequence_ = 0, committed_ = 0;
  uint32_t part_ = 0;  // The next part of the first batch, and how many of its bytes the parts before it hold.
  uint64_t sent_ = 0;
};
}  // namespace rs
