// Evaluates an expression for the selected rows of a batch, one node at a time.
#pragma once
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/status.h"
#include "rows/expr/expression.h"
#include "rows/functions/function.h"
#include "rows/value/arena.h"
#include "rows/value/refusals.h"
#include "rows/value/value.h"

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
    std::span<const Column> slots;  // Slot 0 holds the line that a refusal shows.
    Arena* arena = nullptr;
    Refusals* refusals = nullptr;
  };

  explicit Evaluator(const Expression& expression);  // It has passed check_expression(), and outlives the evaluator.

  // Sets result[row] for each of the rows. The result must not be a column that the expression reads.
  void compute(const Input& input, Selected rows, Value* result);
  // Keeps the rows for which the expression is true.
  void filter(const Input& input, std::vector<uint32_t>* rows);

 private:
  struct NodeState {
    Value constant;
    std::unique_ptr<Kernel> kernel;
    std::vector<Argument> arguments;
    Column values;                           // Unless the node writes directly into its parent's result.
    std::vector<uint32_t> undecided, taken;  // The rows of a conditional node.
  };
  enum class Truth : uint8_t { kFalse, kTrue, kUnknown };

  Argument evaluate(uint32_t index, Selected rows);
  void evaluate_into(uint32_t index, Selected rows, Value* result);
  void call(uint32_t index, Selected rows, Value* result);
  void junction(uint32_t index, Selected rows, Value* result);
  void choose(uint32_t index, Selected rows, Value* result);
  void coalesce(uint32_t index, Selected rows, Value* result);
  void keep_true(uint32_t index, std::vector<uint32_t>* rows);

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
