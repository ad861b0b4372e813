// Translates the steps of a row program into statements on a DataFrame.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/status.h"
#include "operators/planning/time_use.h"
#include "rows/program/program.h"
#include "spark/stages/frame.h"

namespace rs::spark {
using SlotNames = std::map<rows::Slot, std::string>;

// What a job calls the slots of a program, as far as the program shows it.
SlotNames slot_names(const rows::Program& program);

struct StepOptions {
  SlotNames names = {};  // Take precedence over slot_names().
  // The step that computes this slot is left to the caller, who needs its arguments instead.
  std::optional<rows::Slot> skipped = {};
  TimeOptions time = {};
  bool on_fields = false;  // The program stands in for a verb on the fields of plain lines.
};

// Returns what each slot holds afterwards. The program's input is Frame::line. Errors: kNotInSpark.
StatusOr<std::vector<Datum>> translate_steps(const rows::Program& program, const StepOptions& options, Frame* frame);

// The kinds of step that have files of their own. Each fills in the slots that its step writes.
Status translate_parse(const rows::Parse& parse, const StepOptions& options, Frame* frame, std::span<Datum> slots);
Status translate_lookup(const rows::Lookup& lookup, const SlotNames& names, Frame* frame, std::span<Datum> slots);

// Leaves a JSON source to Spark's own reader, which is twice as fast as from_json(), if the first program of the frame
// and its `results` use only members of the line.
bool use_json_reader(const rows::Program& program, std::span<const rows::Slot> results, Frame* frame);

// Fails with kNotInSpark. The caller adds the stage's text.
Status cannot_translate(const std::string& why, const std::string& next);
}  // namespace rs::spark
