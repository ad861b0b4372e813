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

namespace rs {
class SparkWriter;
class Verb;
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

class Verb : public OperatorSpec {
 public:
  virtual StoredForm form() const = 0;
  virtual void write_options(StructWriter& out) const = 0;

  // Fails if options that were read from a stored plan cannot be run.
  virtual Status check() const { return Ok(); }

  // The field that it makes the key, or that a stateful verb groups by. If a verb that sets the key comes right before
  // one that groups, the planner drops the first and passes its field to with_key() of the second.
  virtual std::optional<FieldSpec> key() const { return std::nullopt; }
  virtual VerbPtr with_key(const FieldSpec& key) const;

  // Writes the PySpark statements that do the same. By default it refuses the job and names the verb.
  virtual void to_spark(SparkWriter& spark) const;
};

// The base of a verb whose options are a struct with the constants kForm and kTraits and a fields_of() (base/fields.h).
template <class VerbOptions>
class VerbOf : public Verb {
 public:
  using Stored = VerbOptions;
  explicit VerbOf(VerbOptions options) : options_(std::move(options)) {}
  const VerbOptions& options() const { return options_; }
  OperatorTraits traits() const override { return VerbOptions::kTraits; }
  StoredForm form() const override { return VerbOptions::kForm; }
  void write_options(StructWriter& out) const final { out(VerbOptions(options_)); }

 private:
  const VerbOptions options_;
};

template <class Kind>
VerbPtr make_verb(typename Kind::Stored options) {
  return std::make_shared<Kind>(std::move(options));
}

// Returns null if `spec` is another operator.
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
