// A verb with its options: what the words of a stage mean. It is an OperatorSpec for the engine, and adds what the
// planner, stored plans and Spark need.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/fields.h"
#include "base/status.h"
#include "engine/operator_spec.h"
#include "format/field_spec.h"
#include "operators/slot_list.h"

namespace rs {
class SparkWriter;
class Verb;
struct StatsSpec;
struct Timing;
struct TopSpec;
using VerbPtr = std::shared_ptr<const Verb>;
using VerbWords = std::span<const std::string>;  // The words of a stage; the verb is the first.

// Names the layout of a verb's options in a stored plan (docs/internals/formats/job.md). A released layout never
// changes: other fields need another version, and the old one keeps its decoder.
struct StoredForm {
  std::string_view name;
  uint32_t version = 1;
  std::optional<uint8_t> tag = {};  // Forms that were released before names were stored are written as this byte.
  bool operator==(const StoredForm&) const = default;
};

// What the planner and an update must know of a verb. The defaults suit most. The pointers refer to its options.
struct VerbFacts {
  // Its state holds whole rows, so the stages before it must keep their columns. By default that is so for the verbs
  // of VerbType::kTop and kDedup.
  std::optional<bool> holds_rows = {};
  bool folds_lines = false;            // It aggregates plain lines. Without a `by`, each line is its own key.
  int64_t expiry_micros = 0;           // If it is positive, the state forgets a key after so long.
  const char* unrepeatable = nullptr;  // Why the same input would give other results if it were read again.
  bool can_complete = false;           // See StatefulOperator::is_complete().
  bool emits_early = false;            // It also emits the results of open windows.
  bool writes_header = false;          // It holds the rows of a sink until it knows their columns.
  bool takes_upserts = false, emits_upserts = false;  // It converts them to weighted rows, or from those.
  bool emits_net_changes = false;                     // No epoch deletes and inserts the same weighted row.
  const StatsSpec* aggregates = nullptr;              // It computes these over rows that only append.
  const TopSpec* ranking = nullptr;                   // It keeps the first rows in this order.
  const Timing* timing = nullptr;                     // It divides or ends its groups by time.
  // Of a stateless verb with a program: the slot that it emits, and that of the key which it gives each line.
  std::optional<uint32_t> line = {}, key = {};
  std::optional<uint32_t> gated_sink = {};  // It sends lines to a gate, for the sink in this place.
};
constexpr char kInProcessingTime[] = "its windows are in processing time, and all earlier rows would arrive now";
constexpr char kLooksUpPresentRows[] =
    "its lookups by processing time would find today's rows instead of the earlier ones";

class Verb : public OperatorSpec {
 public:
  virtual StoredForm form() const = 0;
  virtual void write_options(StructWriter& out) const = 0;

  // Fails if options that were read from a stored plan cannot be run. By default it checks row_input().
  virtual Status check() const;
  virtual VerbFacts facts() const { return {}; }
  virtual std::string describe_state() const { return ""; }  // For --plan.

  // For a fingerprint: its options without their program, their slots, and whatever an update may change. If the result
  // is empty, the options are compared as they are.
  virtual std::string computation() const { return ""; }
  // Returns null if `next`, whose form has the same name, can continue its state. Otherwise a message has the stage
  // and then this text.
  virtual const char* why_not_continued(const Verb& /*next*/) const { return nullptr; }
  // Returns the verb with VerbFacts::emits_early, or an error that gives the reason why there is none.
  virtual StatusOr<VerbPtr> with_early_results() const { return absl::UnimplementedError("it has no early results"); }

  // The field that it makes the key, or that a stateful verb groups by. If a verb that sets the key comes right before
  // one that groups, the planner drops the first and passes its field to with_key() of the second.
  virtual std::optional<FieldSpec> key() const { return std::nullopt; }
  virtual VerbPtr with_key(const FieldSpec& key) const;

  // Writes the PySpark statements that do the same. By default it refuses the job and names the verb.
  virtual void to_spark(SparkWriter& spark) const;
};

VerbFacts facts_of(const OperatorSpecPtr& spec);  // `spec` may be null.

// The base of a verb whose options are a struct with the constants kForm and kTraits and a fields_of() (base/fields.h).
// The struct may also have the methods facts() and list_slots() (slot_list.h).
template <class VerbOptions>
class VerbOf : public Verb {
 public:
  using Stored = VerbOptions;
  explicit VerbOf(VerbOptions options) : options_(std::move(options)) {}
  const VerbOptions& options() const { return options_; }
  OperatorTraits traits() const override { return VerbOptions::kTraits; }
  StoredForm form() const override { return VerbOptions::kForm; }
  void write_options(StructWriter& out) const final { out(VerbOptions(options_)); }
  VerbFacts facts() const final {
    if constexpr (requires { &VerbOptions::facts; }) return options_.facts();
    return {};
  }
  RowInput row_input() const override {
    if constexpr (kListsSlots) return SlotList(options_).row_input();
    return {};
  }
  std::string computation() const override {
    if constexpr (kListsSlots) return without_slots(options_);
    return "";
  }

 protected:
  static std::string without_slots(VerbOptions options) {
    SlotList(options).clear_members();
    return std::string(VerbOptions::kForm.name) + write_fields(std::move(options));
  }

 private:
  static constexpr bool kListsSlots = requires { &VerbOptions::list_slots; };
  const VerbOptions options_;
};

template <class Kind>
VerbPtr make_verb(typename Kind::Stored options) {
  return std::make_shared<Kind>(std::move(options));
}

// Returns null if `spec` is another operator. Code outside operators/ asks the verb instead, wherever it can.
template <class VerbOptions>
const VerbOptions* options_of(const OperatorSpec& spec) {
  const auto* verb = dynamic_cast<const VerbOf<VerbOptions>*>(&spec);
  return verb != nullptr ? &verb->options() : nullptr;
}

// A program that runs in place of a verb, where the built-in operator might not give exactly the program's answer.
struct StandIn {
  std::vector<std::string> argv;
  std::string why = {};      // For --plan: "grep -c is not built in".
  std::string locale = "C";  // The value of LC_ALL.
  bool by_line = false;      // It treats each line by itself, whatever its options are.
  // If it spills to disk: the options that limit its memory and name its directory, which may be empty.
  std::vector<std::string> (*spill_options)(uint64_t memory_bytes, const std::string& directory) = nullptr;
  std::string spark = {};  // A call of a DataFrame method that does the same without the program, if there is one.
};
using ParsedVerb = std::variant<VerbPtr, StandIn>;
}  // namespace rs
