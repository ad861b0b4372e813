// One stream at its owner, from one load until a failure or the end of the view (S1-S6).
//
// A request that changes something is applied to the ledger at once, so that its repeats find it. Its answer, and every
// answer that may depend on it, waits until its record is committed. Readers see only what is committed.
#pragma once
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "hydfs/writer.h"
#include "streams/archive.h"
#include "streams/group_files.h"
#include "streams/journal.h"
#include "streams/ledger.h"
#include "streams/limits.h"
#include "streams/parts.h"
#include "streams/shippers.h"

namespace rs::streams {
// Where the answer to a request goes (client.h).
struct Responder {
  hydfs::Server::Done done;
  bool confirmed = false;  // A read round has shown that this node was still the primary when the request arrived.

  void answer(StatusOr<storage::Reply> reply) const;  // Asks for confirmation before it reports a permanent error.
  void ask_for_confirmation() const { done({.kind = hydfs::Reply::Kind::kRefused}); }
  void moved() const { done({.text = "waiting for the stream's owner"}); }
};

class Stream {
 public:
  struct Deps {  // Borrowed.
    hydfs::FileSystem& fs;
    io::Clock& clock;
    io::Random& random;
    const Limits& limits;
    StagedParts& parts;
  };
  // Begins to load. `load` is higher than that of any earlier Stream of this process.
  Stream(const Deps& deps, Identity identity, uint32_t load);

  void serve(storage::Request request, const Responder& to);
  int64_t step();  // Returns when to call it next. It is also due after each step of the file system.
  void stop();     // Answers every waiting request with "moved".
  // True if the object is of no more use: the view has ended, the stream was removed, or it is time to load again.
  bool is_obsolete() const;
  bool rests() const { return rests_; }  // Until the next request, it is enough to step it once a second.

 private:
  struct Committed {
    uint64_t end = 0, end_line = 0;
    int64_t newest_ns = 0;
    storage::Retention retention;
  };
  struct Waiting {
    Responder to;
    StatusOr<storage::Reply> reply;
  };
  struct Batch {  // One append to a journal.
    uint64_t journal = 0;
    Pieces pieces = {};
    uint64_t bytes = 0;
    bool has_changes = false;  // It holds more than a checkpoint.
    bool sent = false;
    Committed after = {};
    std::vector<Waiting> waiting = {};
  };
  struct Watch {
    Responder to;
    uint64_t end = 0;
    int64_t until_ns = 0;
    bool wants_index = false;  // It is a ReadIndex from `end` on.
    bool with_details = false;
  };

  // stream_load.cc
  void list_journals(const Definition& definition);
  void read_journal(std::vector<DataFile> files, size_t next);
  bool adopt_journal(const DataFile& file, const std::string& bytes);
  void finish_load(uint64_t newest);
  void fail(const Status& why);
  void fail_as_damaged(const std::string& what);

  // stream_write.cc
  void open_journal(uint64_t number, std::function<void(const hydfs::Opened&)> opened);
  void begin_journal();
  Status write(Record record, const Pieces& text = {});
  void enqueue(Record record, const Pieces& text);
  bool is_journal_full() const;
  bool is_journal_old() const;
  void seal_if_due();
  void flush();
  void publish(Batch* batch);
  void answer_when_committed(StatusOr<storage::Reply> reply, const Responder& to);
  Status check_back_pressure() const;
  bool successor_exists() const;

  // stream_requests.cc
  StatusOr<storage::Reply> open_writer(const storage::OpenWriter& request);
  StatusOr<storage::Reply> close_writer(const storage::CloseWriter& request);
  StatusOr<storage::Reply> set_retention(const storage::SetRetention& request);
  void append(storage::Append request, const Responder& to);
  StatusOr<const Receipt*> find_repeat(const storage::Append& request) const;
  StatusOr<storage::Reply> commit_append(const storage::Append& request, const Pieces& text);

  // stream_read.cc
  void stat(const storage::Stat& request, const Responder& to);
  void read(const storage::Read& request, const Responder& to);
  void read_segment(const storage::Read& request, const Responder& to);
  void read_index(uint64_t offset, bool with_details, const Responder& to);
  void load_index(const Segment& segment, const Responder& to, std::function<void(const Index&)> loaded);
  int64_t answer_watches();
  const Bounds& oldest_bounds() const;
  storage::Range range() const;
  storage::Info info() const;

  const Deps deps_;
  const Identity identity_;
  GroupFiles files_;
  const hydfs::WriterEpoch epoch_;
  enum class Phase : uint8_t { kLoading, kServing, kFailed } phase_ = Phase::kLoading;
  Status failure_;
  bool rests_ = false;
  uint32_t partitions_ = 1;  // If there are several, this stream holds no lines (S9).
  int64_t reload_ns_ = kNever, next_cleanup_ns_ = INT64_MIN;

  // With all records, committed or not.
  std::optional<Ledger> ledger_;
  std::deque<Journal> journals_;  // All but the last are sealed.
  int64_t newest_ns_ = 0;
  struct JournalSize {
    uint64_t checkpoint_bytes = 0, record_bytes = 0, appends = 0;
  } size_;                 // Of the last journal.
  bool sealed_ = false;    // While loading: the last journal that was read has a seal.
  bool unfenced_ = false;  // The load ended with a seal, and the successor has not been opened yet.

  Committed committed_;
  uint64_t checkpointed_ = 0;  // The number of the newest journal whose checkpoint is committed.
  Archive archive_;

  std::unique_ptr<hydfs::Writer> writer_;
  uint64_t writer_journal_ = 0;
  bool writer_open_ = false;
  std::deque<Batch> batches_;  // Only the first can be in flight.
  std::vector<Watch> watches_;
  Shippers shippers_;
};
}  // namespace rs::streams
