#include "engine/program/bisection.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/variants.h"
#include "format/text/field.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr size_t kLongestLoggedWitnessBytes = 4096;
// Many lines are tried in search of a first witness. If the witness or empty input has failed, an outage is likely, and
// a few lines only guard against a witness that has become a bad line.
constexpr uint64_t kFirstWitnessProbes = 100, kOutageProbes = 4;
}  // namespace

void ProgramHistory::passed(std::string_view lines) {
  RS_CHECK(lines.ends_with('\n'), "a piece is one or more whole lines");
  good_line = lines.substr(line_begin(lines, lines.size() - 1));
  unproven = 0;
}

std::string ProgramHistory::encode() const {
  if (good_line.size() > kLongestLoggedWitnessBytes || (good_line.empty() && unproven == 0)) return "";
  return static_cast<char>(unproven) + good_line;
}

ProgramHistory ProgramHistory::decode(std::string_view bytes) {
  if (bytes.empty() || (bytes.size() > 1 && !bytes.ends_with('\n'))) return {};
  return {std::string(bytes.substr(1)), static_cast<uint8_t>(bytes[0])};
}

Bisection::Bisection(std::string batch, ProgramHistory* history, LaterLines later_lines)
    : batch_(std::move(batch)), history_(*history), later_lines_(std::move(later_lines)), pieces_{batch_} {
  RS_CHECK(batch_.ends_with('\n'), "a batch is one or more whole lines");
  halve();
  start_probes();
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

// Without a witness, the first probe is the empty input.
void Bisection::start_probes() {
  probes_.assign(kProgramTries, history_.good_line);
  sampled_ = false;
}

// Picks evenly spaced lines from those that are not yet settled. The newest one is tried first.
void Bisection::sample_probes() {
  const std::string text = batch_.substr(offset_of(pieces_.back())) + (later_lines_ ? later_lines_() : "");
  RS_CHECK(text.ends_with('\n'), "probes are whole lines");
  const uint64_t most = history_.good_line.empty() && accepts_empty_ ? kFirstWitnessProbes : kOutageProbes;
  sampled_lines_ = count_newlines(text);
  const uint64_t step = (sampled_lines_ + most - 1) / most;
  probes_.clear();
  uint64_t left = sampled_lines_;
  for_each_line(text, [&](std::string_view line) {
    if (--left % step == 0) probes_.push_back(std::string(line) + '\n');
  });
  sampled_ = true;
}

void Bisection::succeeded() {
  RS_CHECK(!done(), "the program ran on a piece or a probe");
  if (input().empty()) {
    accepts_empty_ = true;
    return sample_probes();
  }
  history_.passed(input());
  if (is_probe()) return probes_.clear();
  failures_ = 0;
  pieces_.pop_back();
}

Bisection::Finding Bisection::failed() {
  RS_CHECK(!done() && failures_ < kProgramTries, "the program ran on a piece or a probe");
  if (is_probe()) return probe_failed();
  if (halve()) return Finding::kNothingYet;
  const bool has_witness = !history_.good_line.empty();
  if (++failures_ < kProgramTries && !broken(Variant::kQuarantineAtOnce)) {
    if (has_witness && !broken(Variant::kQuarantineWithoutWitness)) start_probes();
    return Finding::kNothingYet;
  }
  failures_ = 0;
  pieces_.pop_back();
  if (!has_witness) ++history_.unproven;
  return Finding::kPoison;
}

Bisection::Finding Bisection::probe_failed() {
  failures_ = 0;  // The earlier failures of the suspected line may have had the same cause.
  if (input().empty()) accepts_empty_ = false;
  probes_.pop_back();
  if (probes_.empty() && !sampled_) sample_probes();
  if (is_probe()) return Finding::kNothingYet;
  start_probes();
  const bool few = sampled_lines_ + history_.unproven < kUnprovenLines;
  return history_.good_line.empty() && accepts_empty_ && few ? Finding::kUnproven : Finding::kBroken;
}

void Bisection::blame_unproven() {
  RS_CHECK(history_.good_line.empty() && accepts_empty_, "the last finding was kUnproven");
  probes_.clear();
}

std::string Bisection::describe_outage() const {
  if (!history_.good_line.empty()) return "even on a line that it had processed before, so no line is to blame";
  if (!accepts_empty_) return "even without any input, so no line is to blame";
  const uint64_t lines = std::min(sampled_lines_, kFirstWitnessProbes / 2) + history_.unproven;
  if (lines == 1) return "on the only line so far";
  return absl::StrCat("on at least ", lines, " lines in a row, and it has processed none");
}
}  // namespace rs
