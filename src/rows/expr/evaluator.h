// Evaluates an expression for the selected rows of a batch, one node at a time.
#pragma once
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/status.h"
#include "rows/expr/branch_results.h"
#include "rows/expr/dictionary_call.h"
#include "rows/expr/expression.h"
#include "rows/formats/format.h"
#include "rows/functions/function.h"
#include "rows/value/arena.h"
#include "rows/value/refusals.h"
#include "rows/value/value.h"
#include "rows/vector/cell_words.h"
#include "rows/vector/columns.h"

namespace rs::rows {
// Passes if the nodes form a tree of bounded height whose constants can be read and whose calls can be compiled.
// Errors: kStateDamaged, or kJournalFormat for a function of a newer version.
Status check_expression(const Expression& expression);

// The beginning of a value for a message. Text is in quotes.
std::string shown_value(const Value& value);

// The refusal of a row because of one value. `subject` says where the value came from, such as "column ms".
struct BadValue {
  std::string_view subject;
  Value value;
  std::string_view problem, next;
  ErrorId id = ErrorId::kValueType;
};
Status value_error(const BadValue& bad, std::string_view line);

// A row's result does not depend on the other rows. One evaluator serves one task.
class Evaluator {
 public:
  struct Input {
    const Columns* slots = nullptr;  // Slot 0 holds the line that a refusal shows.
    Arena* arena = nullptr;
    Refusals* refusals = nullptr;
  };

  explicit Evaluator(const Expression& expression);  // It has passed check_expression(), and outlives the evaluator.

  // The result is valid as long as the input, until the next call. If values have to be computed for the rows, they are
  // put into `space`, which must not be a column that the expression reads.
  Vector compute(const Input& input, Selected rows, Value* space);
  // Keeps the rows for which the expression is true.
  void filter(const Input& input, std::vector<uint32_t>* rows);

 private:
  struct Lambda {
    std::array<Column, 3> arguments;  // By LambdaArgument.
    JsonReader reader;
    std::vector<Value> elements;                     // Of all rows.
    std::vector<std::pair<size_t, size_t>> extents;  // For each row: its first element, and their number.
    std::vector<std::string> lists;                  // For each row: its result so far.
    std::vector<uint32_t> rows;                      // Those that have further elements.
  };
  struct NodeState {
    Value constant;
    std::unique_ptr<Kernel> kernel;
    std::vector<Vector> vectors;  // These two have the arguments of a call.
    std::vector<Argument> arguments;
    std::vector<CellWords> cell_words;  // These two have one for each argument if the kernel reads numbers.
    std::vector<Vector> numbers;
    std::optional<size_t> only_varying;  // The index of the argument that is no constant, if all others are.
    std::unique_ptr<DictionaryCall> by_entry;
    Column values;                           // Unless the node writes directly into its parent's result.
    std::vector<uint32_t> undecided, taken;  // The rows of a conditional node.
    BranchResults branches;
    std::vector<int64_t> truths;  // These two are the result of `and` or `or`.
    std::vector<uint8_t> nulls;
    std::unique_ptr<Lambda> lambda;           // Of a call that takes one.
    const Column* lambda_argument = nullptr;  // Of a call that reads one.
  };
  enum class Truth : uint8_t { kFalse, kTrue, kUnknown };

  Vector evaluate(uint32_t index, Selected rows, Value* space);
  Vector evaluate(uint32_t index, Selected rows);
  Argument values_of(uint32_t index, const Vector& vector, Selected rows);
  Vector call(uint32_t index, Selected rows, Value* space);
  std::optional<Vector> call_on_vectors(NodeState* state, Selected rows) const;
  Vector junction(uint32_t index, Selected rows);
  Vector choose(uint32_t index, Selected rows, Value* space);
  Vector coalesce(uint32_t index, Selected rows, Value* space);
  // These three are defined in lambda.cc. `enclosing` has the calls in whose bodies the node lies.
  void connect_lambdas(uint32_t index, std::vector<uint32_t>* enclosing);
  void read_lists(uint32_t index, Selected rows, Value* space);
  Vector apply_lambda(uint32_t index, Selected rows, Value* space);
  void keep_true(uint32_t index, std::vector<uint32_t>* rows);

  // Evaluates the node, and calls visit(row, Truth) for each row in order. `visit` may overwrite the earlier rows.
  template <class Visit>
  void for_each_truth(uint32_t index, Selected rows, Visit visit);
  Truth truth(uint32_t index, uint32_t row, const Value& value) {
    if (value.type == Type::kBoolean) return value.integer != 0 ? Truth::kTrue : Truth::kFalse;
    return value.is_null() ? Truth::kUnknown : converted_truth(index, row, value);
  }
  Truth converted_truth(uint32_t index, uint32_t row, const Value& value);
  void refuse(uint32_t index, uint32_t row, BadValue bad);
  std::string subject_of(uint32_t index) const;

  const std::vector<Node>& nodes_;
  Arena constants_;
  std::vector<NodeState> states_;
  std::vector<Fault> faults_;
  Input input_;
};
}  // namespace rs::rows
