// The random history of two tables, written as the lines of a job's two inputs. It also remembers what the tables held
// after each transaction, which is all that the model of a job needs (changing_query.h).
#pragma once
#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/sim/random.h"

namespace rs::sim {
using ModelCell = std::optional<int64_t>;
struct ModelRow {
  ModelCell k, v;
  int64_t t = 0;  // It is never negative.
  auto operator<=>(const ModelRow&) const = default;
};
using ModelRows = std::vector<ModelRow>;
using ModelTables = std::array<ModelRows, 2>;

enum class ChangeSpelling {
  kAppends,   // Plain rows. The table only grows.
  kWeights,   // changes=weights.
  kUpserts,   // A file with changes=upserts, which cannot delete.
  kDebezium,  // A file with changes=debezium.
  kMessages,  // The messages of connectors/changes.h.
};

struct ChangeLogOptions {
  std::vector<ChangeSpelling> spellings;  // One for each table that changes.
  uint64_t transactions = 0;
  uint64_t group_rows = 0;  // The first table begins with so many rows, nearly all with one key.
  // A transaction spans several pieces and both tables, and all rows of a key have the same `t` when it ends.
  bool has_batches = false;
  bool deletes_missing_row = false;  // In the first table, which must be spelled with weights.
  bool chains_joins = false;         // The query begins with one of chained_joins().
};

// Whole lines of one input, which the source offers as one split.
struct ChangePiece {
  size_t input = 0;
  uint64_t begin = 0, end = 0;
  int64_t arrival_ns = 0;
  bool continues_batch = false;  // It belongs in the epoch of the piece before it.
  bool begins_epoch = false;     // It must not share an epoch with the piece before it.
};

struct ChangeLog {
  std::array<std::string, 2> texts;
  std::vector<ChangePiece> pieces;
  std::map<size_t, ModelTables> commits;  // By the number of pieces after which the transaction takes effect.
  size_t sound_pieces = SIZE_MAX;         // The piece after these deletes a row that does not exist.

  const ModelTables& tables_after(size_t piece_count) const {
    return std::prev(commits.upper_bound(piece_count))->second;
  }
};

ChangeLog draw_change_log(const ChangeLogOptions& options, io::SimRandom* random);
}  // namespace rs::sim
