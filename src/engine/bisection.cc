#include "engine/bisection.h"

#include <algorithm>

#include "base/check.h"
#include "base/variants.h"
#include "format/text/field.h"
#include "format/text/scan.h"

namespace rs {
namespace {
std::string_view last_line_of(std::string_view lines) {
  RS_CHECK(lines.ends_with('\n'), "a piece is one or more whole lines");
  return lines.substr(line_begin(lines, lines.size() - 1));
}
}  // namespace

void ProgramHistory::passed(std::string_view lines) { *this = {std::string(last_line_of(lines))}; }

// The first probe is the empty input.
Bisection::Bisection(std::string batch, ProgramHistory* history)
    : batch_(std::move(batch)), pieces_{batch_}, probe_(""), history_(*history) {
  halve();
}

size_t Bisection::offset_of(std::string_view piece) const {
  RS_CHECK(lies_in(piece, batch_), "a piece is part of the batch");
  return static_cast<size_t>(piece.data() - batch_.data());
}

// Returns false if the next piece is a single line.
bool Bisection::halve() {
  const std::string_view piece = pieces_.back();
  const size_t middle = std::max(line_begin(piece, piece.size() / 2), line_end(piece, 0));
  if (middle == piece.size()) return false;
  RS_CHECK(middle > 0 && piece[middle - 1] == '\n', "both halves are whole lines");
  pieces_.back() = piece.substr(middle);
  pieces_.push_back(piece.substr(0, middle));
  return true;
}

void Bisection::succeeded() {
  RS_CHECK(!done(), "the program ran on a piece or a probe");
  failures_ = 0;
  if (!input().empty()) history_.passed(input());
  if (probe_) return probe_.reset();
  pieces_.pop_back();
}

Bisection::Finding Bisection::failed() {
  RS_CHECK(!done() && failures_ < kProgramTries, "the search ends with a broken program");
  if (!probe_ && halve()) return Finding::kNothingYet;
  ++failures_;
  if (failures_ < kProgramTries && (probe_ || !broken(Variant::kQuarantineAtOnce))) return Finding::kNothingYet;
  if (probe_) return Finding::kBroken;
  failures_ = 0;
  pieces_.pop_back();
  if (++history_.poison_in_a_row == kPoisonInARow)
    probe_ = history_.good_line.empty() ? last_line_of(batch_) : std::string_view(history_.good_line);
  return Finding::kPoison;
}
}  // namespace rs
