// The kernel of a function that is written for one row. It converts the arguments, and handles nulls and refusals.
#pragma once
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/check.h"
#include "rows/functions/function.h"
#include "rows/value/convert.h"

namespace rs::rows {
// What an argument is converted to. The result is null if an argument is null or missing, except for kNullable.
enum class Need : uint8_t {
  kNullable,
  kAny,
  kText,
  kNumber,
  kInteger,
  kTime,  // The result is null for an infinite time too.
  kTimeOrInfinity,
  kDuration,
  kSetting,  // A text that the function compiles, such as a pattern. It is compiled again only when it changes.
};

// The arguments of the current row. The last Need stands for all further arguments.
class Operands {
 public:
  Operands(std::span<const ArgumentShape> shapes, std::initializer_list<Need> needs);

  size_t size() const { return values_.size(); }
  const Value& operator[](size_t i) const { return values_[i]; }
  std::string_view text(size_t i) const { return values_[i].text(); }
  int64_t integer(size_t i) const { return values_[i].integer; }  // Also the microseconds of a time or a duration.
  Arena* arena() const { return call_->arena; }
  ValueRules rules() const { return rules_; }

  // Each refuses the row and returns null.
  Value refuse(size_t argument, Reason reason, ErrorId id = ErrorId::kValueType);
  Value refuse_length();

  // A text is built in the buffer. Check is_too_long() whenever it may have grown by more than an argument.
  std::string& empty_buffer();
  bool is_too_long(size_t bytes) const;
  Value buffered(Type type = Type::kText);

  // The rest is for RowKernel. Converts the constants, and calls `compile` if all settings are among them.
  bool prepare(void* body, bool (*compile)(void* body, Operands& in), CallProblem* problem);
  bool has_compiled_constants() const { return !always_null_ && !settings_vary_; }
  void start(const Call& call) {
    RS_CHECK(call.arguments.size() == values_.size(), "a kernel is run with the arguments for which it was made");
    call_ = &call;
  }
  // Returns false if the result of the row is null.
  bool load(uint32_t row) {
    row_ = row;
    for (const uint32_t i : columns_) {
      values_[i] = call_->arguments[i][row];
      if (!is_ready(i) && !convert(i)) return false;
    }
    return !always_null_ && (!settings_vary_ || compile_changed_settings());
  }

 private:
  bool is_ready(uint32_t i) const {
    const Value& value = values_[i];
    if (needs_[i] <= Need::kAny) return needs_[i] == Need::kNullable || !is_absent(value);
    return needs_[i] == Need::kText ? value.type == Type::kText : needs_[i] == Need::kNumber && value.is_number();
  }
  bool convert(uint32_t i);
  bool compile_changed_settings();

  std::vector<Need> needs_;
  std::vector<Value> values_;
  std::vector<uint32_t> columns_;  // The arguments that are not constant.
  Arena constants_;
  std::string buffer_;
  bool always_null_ = false, settings_vary_ = false;
  std::vector<std::string> compiled_;  // The settings of the last successful compilation, or nothing.
  void* body_ = nullptr;
  bool (*compile_)(void*, Operands&) = nullptr;
  const Call* call_ = nullptr;
  uint32_t row_ = 0;
  ValueRules rules_;
};

// Body has `Value operator()(Operands&)`. If it takes settings, it also has `bool compile(Operands&)`, which may read
// only those, and returns false after it has refused one. It may have a run_vectors() like that of Kernel.
template <class Body>
class RowKernel final : public Kernel {
 public:
  RowKernel(std::span<const ArgumentShape> shapes, std::initializer_list<Need> needs) : in_(shapes, needs) {}
  bool prepare(CallProblem* problem) {
    if constexpr (requires { body_.compile(in_); })
      return in_.prepare(
          &body_, [](void* body, Operands& in) { return static_cast<Body*>(body)->compile(in); }, problem);
    else
      return in_.prepare(nullptr, nullptr, problem);
  }
  void run(const Call& call) override {
    in_.start(call);
    for (const uint32_t row : call.rows) call.result[row] = in_.load(row) ? body_(in_) : Value();
  }
  bool reads_numbers() const override {
    return requires { Body::kReadsNumbers; };
  }
  std::optional<Vector> run_vectors(std::span<const Vector> arguments, Selected rows) override {
    if constexpr (requires { body_.run_vectors(arguments, rows); })
      return in_.has_compiled_constants() ? body_.run_vectors(arguments, rows) : std::nullopt;
    else
      return Kernel::run_vectors(arguments, rows);
  }

 private:
  Operands in_;
  Body body_;
};

// These two are values for Function::make.
template <class Body, Need... kNeeds>
std::unique_ptr<Kernel> with_state(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  auto kernel = std::make_unique<RowKernel<Body>>(shapes, std::initializer_list<Need>{kNeeds...});
  if (!kernel->prepare(problem)) return nullptr;
  return kernel;
}

template <Value (*kFunction)(Operands&)>
struct Stateless {
  Value operator()(Operands& in) const { return kFunction(in); }
};
template <Value (*kFunction)(Operands&), Need... kNeeds>
std::unique_ptr<Kernel> by_row(std::span<const ArgumentShape> shapes, CallProblem* problem) {
  return with_state<Stateless<kFunction>, kNeeds...>(shapes, problem);
}

CallProblem problem_with(uint32_t argument, const Value& constant, const Reason& reason);
}  // namespace rs::rows
