// Tells the statements of a client apart. A query keeps its text, which sql/database.h compiles. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "serve/writes/write_command.h"

namespace rs::serve {
struct CopyOptions {
  enum class Format : uint8_t { kText, kCsv, kBinary };
  Format format = Format::kText;
  bool has_header = false;
  std::optional<char> delimiter = {};
  std::optional<std::string> null = {};
};

struct Command {
  enum class Kind : uint8_t {
    kEmpty,
    kQuery,
    kExplain,
    kExplainChange,
    kSubscribe,
    kShow,
    kSetConfig,  // A SET that returns its value.
    kExecute,
    kFetch,  // The kinds up to this one have rows.
    kMove,
    kClose,
    kBegin,
    kCommit,
    kRollback,
    kSavepoint,
    kRelease,
    kRollbackTo,
    kSet,
    kSetModes,
    kReset,
    kPrepare,
    kDeallocate,
    kDiscard,
    kNoEffect,
    kChange,  // CREATE or DROP.
    kWrite,   // INSERT, UPDATE, DELETE, TRUNCATE or COPY FROM.
  };
  Kind kind = Kind::kEmpty;
  std::string tag = {};   // Of the reply, unless the command has rows.
  std::string name = {};  // Of a view, a setting, a cursor, a savepoint or a statement. It is empty for ALL.
  std::string text = {};  // A query, a change, or the value of a setting.
  std::optional<size_t> offset = {};  // Of the query in the client's text, if it stands there.
  std::optional<CopyOptions> copy = {};
  std::optional<std::string> cursor = {};  // DECLARE gives the rows this name.
  bool is_held = false;                    // That cursor outlives its transaction.
  bool is_local = false;                   // The setting ends with the transaction.
  uint64_t count = 1;                      // Of kFetch and kMove.
  std::vector<uint32_t> parameter_types = {};
  // Of a kChange that creates a view: its query, and the offset in `text` at which further options can stand.
  std::string query = {};
  size_t options_at = 0;
  bool has_options = false;                                     // That offset is within their parentheses.
  std::vector<std::string> arguments = {};                      // Of kExecute: expressions.
  std::vector<std::pair<std::string, std::string>> modes = {};  // Of kBegin and kSetModes: settings and their values.
  std::shared_ptr<const WriteCommand> write = nullptr;          // Of kWrite.

  bool is_query() const { return kind == Kind::kQuery || kind == Kind::kExplain; }
  bool has_rows() const { return write ? !write->returning.empty() : kind != Kind::kEmpty && kind <= Kind::kFetch; }
};

// Reads the statement at *at, and advances that past its semicolon. Empty statements are skipped, so kEmpty is the end.
// An error has its offset in the text (rows/expr/caret.h). Errors: kQuery, kReadOnlyViews, kQueryDenied.
StatusOr<Command> next_command(std::string_view text, size_t* at);
StatusOr<Command> only_command(std::string_view text);  // It also fails if there are several.
}  // namespace rs::serve
