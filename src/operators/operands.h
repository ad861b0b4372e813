// The arguments of a stage as typed values. A stage that was compiled from SQL has them, and its planner reads no text
// (docs/internals/design/sql.md#operands).
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "operators/descriptor.h"
#include "operators/join_type.h"
#include "rows/expr/syntax.h"

namespace rs {
// The name by which the compiled stages after a join know its second input.
constexpr const char* kCompiledInputName = "other";

struct Operands {
  // The list of the verb, or its only condition. `window` has its time here, unless that is the time of arrival. `join`
  // has a column of each input for each key, and then for the time if it has `within_micros` or versions. An odd last
  // item is its condition, or with versions the column of ends=. The offsets refer to the printed text,
  // VerbCall::arguments.
  std::vector<rows::ListItem> items = {};

  std::optional<uint64_t> limit = {};  // Of `top` and `limit`.
  uint64_t offset = 0;                 // Of `limit`.
  bool has_ties = false;               // Of `top`.

  JoinType join_type = JoinType::kInner;  // Of `join`, as are the next five.
  AsOf as_of = AsOf::kNo;
  bool deletes = false;  // The last item is the column of deletes=, and not that of ends=.
  std::optional<int64_t> expiry_micros = {};
  bool stores_right = false;
  std::optional<int64_t> within_micros = {};

  std::optional<int64_t> delay_micros = {};  // Of `window`, `join` and window functions.
  std::optional<int64_t> idle_micros = {};   // Of `join` and window functions. Zero stands for idle=off.
  bool takes_any_order = false;              // Of the same: late=update.

  // The rest belongs to `window`. A length is a literal such as 5m or 3mo, and the options have the user's values.
  bool is_session = false, is_cumulative = false;
  std::string size = {}, step = {};  // The step is empty unless the windows overlap.
  std::map<std::string, std::string> options = {};
};

// These return the operands of the call if it has any, and otherwise parse its arguments. See rows::parse_list() for
// `end`.
StatusOr<std::vector<rows::ListItem>> items_of(const VerbCall& call, size_t* end = nullptr);
StatusOr<rows::Syntax> condition_of(const VerbCall& call);
}  // namespace rs
