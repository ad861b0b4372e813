// Plans how a join in a circuit finds the rows of an input that it does not store (R11,
// docs/internals/design/served-views.md#delta-joins). The result depends only on the graph.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "engine/graph.h"
#include "operators/join/specs.h"
#include "rows/program/program.h"

namespace rs::weighted {
// Computes values from a row of a table. It selects no rows, so joins with different filters share their indexes.
struct IndexValues {
  rows::Program program;
  std::vector<rows::Slot> slots;
  uint64_t id = 0;  // It is the same for all that compute the same values.
};

// What an index has of each row. Only an index with bounds may lack a key.
struct IndexKey {
  std::optional<IndexValues> key = {};
  std::optional<IndexValues> bounds = {};  // The lower and the upper one. They order the rows of each key.
  bool is_primary = false;                 // The key has the columns of the table's primary key, in their order.
};

// The way from some values of an input's rows to the rows that have them.
//
// In `(a JOIN b ON a.k = b.k) JOIN c ON a.v = c.v`, the sender of the left input is the first join. The path begins on
// its left side, and `to_side` leads there through the index of a.v. With `a.k = c.v`, there would be no `to_side`,
// because the first join finds its rows by that key anyway. A path to the input of a join with a range always ends at
// an index.
struct JoinPath {
  TaskId sender;  // A table or a join.
  // These turn the sender's lines into entries of the input.
  std::vector<OperatorSpecPtr> operators = {};
  OperatorSpecPtr combiner = nullptr;
  RowInput first_reader = {};
  std::optional<IndexKey> index = {};  // It is set if the sender is a table, and the next two are then not used.
  size_t side = kLeftSide;
  std::unique_ptr<const JoinPath> to_side = nullptr;
};

constexpr bool is_unstored(uint32_t unstored_sides, size_t side) { return (unstored_sides >> side & 1U) != 0; }

// Returns the path from the key of a join to the rows of one input, or null if the join must store that input. A stored
// plan relies on its paths without having them, so a later version must find a path wherever this one does.
std::unique_ptr<const JoinPath> path_to_input(const Graph& graph, TaskId join, size_t side);
// Sets TaskSpec::unstored_sides in all tasks, after their circuits have been formed.
void choose_unstored_sides(Graph* graph);
// Returns hashes of the bounds by which a join with a range orders its rows in memory, and nothing for other tasks.
// That order is neither in the join's log nor in its fingerprint.
std::vector<uint64_t> order_of_rows(const TaskSpec& task);
}  // namespace rs::weighted
