// The writes of one connection's transaction, and their commit (design.md W1 to W4). It belongs to one thread.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "serve/database.h"
#include "serve/writes/commit_link.h"
#include "serve/writes/pending_rows.h"

namespace rs::serve {
// What the client is told of a statement.
struct WriteResult {
  std::string tag = {};
  std::optional<std::string> returned = {};  // The lines of RETURNING, as SpooledRows takes them.
  bool operator==(const WriteResult&) const = default;
};

// A statement with its values. It may be called again, with the rows of a later epoch.
struct Write {
  std::function<StatusOr<WriteResult>(PendingRows* rows, const PendingRows::Committed& views)> run = nullptr;
  size_t bytes = 0;  // Of what it keeps for that.
};

Status write_conflict(const std::string& why);  // `why` says what keeps the statements from running again.

// The functions that can fail take as long as the database's current statement allows.
class WriteTransaction {
 public:
  explicit WriteTransaction(Database* database) : database_(*database), link_(database) {}
  ~WriteTransaction() { roll_back(); }
  WriteTransaction(const WriteTransaction&) = delete;
  WriteTransaction& operator=(const WriteTransaction&) = delete;

  bool is_empty() const { return statements_.empty(); }
  // After an error, the transaction must be rolled back, at least to a mark.
  StatusOr<WriteResult> add(Write write);
  // Returns when the views show the rows, or else with a warning. It ends the transaction in any case. Errors:
  // kWriteConflict, kCommitInDoubt, and those of the statements.
  Status commit();
  StatusOr<WriteResult> add_and_commit(Write write);  // REQUIRES: is_empty(). It runs again after each conflict.
  std::string take_warning() { return std::exchange(warning_, {}); }

  size_t mark();
  void roll_back_to(size_t mark);
  void roll_back();

 private:
  struct Statement {
    Write write;
    WriteResult result;
    size_t mark = 0;  // That of the rows before it, once the transaction has a mark.
  };
  StatusOr<WriteResult> run(const Write& write);
  Status run_again();
  Status send();
  StatusOr<std::optional<table::Commit>> current_commit();
  Status await_epoch(uint64_t epoch);

  Database& database_;
  CommitLink link_;
  std::optional<PendingRows> rows_;
  std::vector<Statement> statements_;
  size_t kept_bytes_ = 0;
  bool has_marks_ = false;
  bool has_reported_ = false;  // The client knows the results of the statements.
  bool holds_epoch_ = false;   // It is REPEATABLE READ.
  std::string warning_;
};
}  // namespace rs::serve
