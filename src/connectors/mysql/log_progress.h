// Keeps the place of a job in the binary log, and notices a server that no longer has the past that the job has read.
// ReadPosition::lsn is the number of the next transaction, counted from the first that the server has had. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "connectors/mysql/upstream.h"

namespace rs::mysql {
class LogProgress {
 public:
  explicit LogProgress(postgres::ReadPosition* position);  // It must outlive this object.
  bool is_sound() const { return is_sound_; }              // The stored position could be read.

  bool has_started() const { return has_started_; }
  void start_after(GtidSet finished, const LogState& log);
  void forget() { has_started_ = false; }
  void store();  // Brings the position's GTIDs up to date.

  const GtidSet& finished() const { return finished_; }
  bool has_unfinished() const { return last_ && !finished_.contains(*last_); }
  GtidSet begun() const;  // The finished transactions, and the unfinished one.
  // Returns what a new stream is to skip. It repeats the last transaction, whose time shows that it is still the same.
  GtidSet start_stream(const LogState& log);

  enum class Verdict : uint8_t { kNew, kRepeated, kDiverged };
  Verdict begin(const Gtid& gtid, uint64_t micros);
  void commit();  // Of a transaction that was new.
  // A stream sends an interrupted transaction from its start. This returns true for the changes that were read then.
  // Call it once for each change, with the OID of its table or with zero, and take() if it is false.
  bool was_taken(uint32_t oid);
  void take(uint32_t oid) { ++taken_[oid]; }
  const postgres::ChangePlace& place() const { return place_; }  // Of the last change.

 private:
  postgres::ReadPosition& position_;
  bool is_sound_ = true, has_started_;
  GtidSet finished_;
  std::optional<Gtid> last_;
  std::string last_text_;
  // An update of the job may add a table, and a replica may divide rows into other events, so each table has a count.
  std::map<uint32_t, uint64_t> taken_, sent_;
  postgres::ChangePlace place_;
};

uint64_t place_time(uint64_t unix_micros);  // The inverse of postgres::unix_micros().
}  // namespace rs::mysql
