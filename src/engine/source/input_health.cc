#include "engine/source/input_health.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/source/input_slots.h"

namespace rs {
namespace {

constexpr int64_t kFirstRetryNs = kSecond, kLongestRetryNs = 30 * kSecond;

uint64_t bit_of(size_t input) { return uint64_t{1} << input; }

std::string cause_of_stop(const Status& why) {
  const ErrorReport report = report_of(why);
  std::string cause = absl::StrFormat("RS%04d: %s", report.row->number, report.message);
  for (const auto& [name, value] : report.details)
    if (name == "where" || name == "tuple") absl::StrAppendFormat(&cause, "; %s: %s", name, value);
  return cause;
}

}  // namespace

InputHealth::InputHealth(const Graph& graph, Source* source, int64_t now_ns,
                         std::function<void(const std::string&)> note)
    : graph_(graph),
      source_(*source),
      separate_(source->separate_inputs()),
      note_(std::move(note)),
      symptoms_(graph.inputs(), {.behind_since_ns = now_ns, .rows_ns = now_ns}),
      retries_(graph.inputs()) {}

std::optional<InputHealth::Failure> InputHealth::failure_of_connector(const Status& why) {
  for (size_t input = 0; separate_ != nullptr && input < graph_.inputs(); ++input)
    if (std::exchange(separate_->state_of(input).has_failed, false)) return Failure{input, why};
  return std::nullopt;
}

uint64_t InputHealth::stopped_inputs() const {
  uint64_t inputs = 0;
  for (size_t input = 0; input < symptoms_.size(); ++input)
    if (!symptoms_[input].stop.empty()) inputs |= bit_of(input);
  return inputs;
}

// Errors of the machine or the state are not those of one table. A pipe cannot be opened again.
bool InputHealth::can_stop(const std::vector<Failure>& failures) const {
  using enum ErrorId;
  if (separate_ == nullptr || source_.traits().resends || failures.empty()) return false;
  uint64_t slots = stopped_inputs();
  for (const Failure& failure : failures) {
    const ErrorId id = report_of(failure.why).row->id;
    if (id == kInternal || id == kStateDamaged || id == kMemory || id == kFsFenced) return false;
    slots |= separate_->companions_of(failure.input);
  }
  uint64_t stopped = 0;
  for (size_t input = 0; input < (graph_.input_slots.empty() ? graph_.inputs() : graph_.input_slots.size()); ++input)
    if ((slots & bit_of(slot_of_input(graph_, input))) != 0) stopped |= bit_of(input);
  return graph_.result_inputs.empty() ||
         std::ranges::any_of(graph_.result_inputs, [stopped](uint64_t inputs) { return (inputs & stopped) == 0; });
}

// The input first reads the good lines again. If it then fails once more, its connector cannot stop at that line, and
// it stays at the end of the last epoch.
void InputHealth::stop(const Failure& failure, int64_t now_ns) {
  const uint64_t companions = separate_->companions_of(failure.input);
  const bool has_transactions =
      companions != bit_of(failure.input) || graph_.source_of(failure.input).keeps_appends_whole;
  const std::string cause = cause_of_stop(failure.why);
  if (symptoms_[failure.input].stop != cause) note_("a table has stopped, and the others go on: " + cause);
  for (size_t input = 0; input < graph_.inputs(); ++input) {
    if ((companions & bit_of(input)) == 0) continue;
    uint64_t& lines_left = separate_->state_of(input).lines_left;
    lines_left = lines_left == UINT64_MAX && !has_transactions ? failure.good_lines : 0;
    symptoms_[input].stop = cause;
    if ((recorded_unfilled_ & bit_of(input)) != 0) {  // The lines that have filled it may have been discarded.
      symptoms_[input].is_filled = separate_->state_of(input).is_filled = false;
      unfilled_ |= bit_of(input);
    }
    const int64_t pause_ns = std::clamp(2 * retries_[input].pause_ns, kFirstRetryNs, kLongestRetryNs);
    retries_[input] = {failure.is_in_line ? kNever : now_ns + pause_ns, pause_ns};
  }
}

uint64_t InputHealth::close_epoch() {
  recorded_unfilled_ = unfilled_;
  return lacking_inputs();
}

void InputHealth::note_outage(const std::string& cause) {
  if (separate_ == nullptr) symptoms_[0].outage = cause;
}

int64_t InputHealth::retry(int64_t now_ns) {
  int64_t next_ns = kNever;
  for (size_t input = 0; input < retries_.size(); ++input) {
    Retry& retry = retries_[input];
    if (retry.at_ns <= now_ns) {
      separate_->state_of(input).lines_left = UINT64_MAX;
      retry = {.pause_ns = retry.pause_ns, .begun_ns = now_ns};
    }
    next_ns = std::min(next_ns, retry.at_ns);
  }
  return next_ns;
}

void InputHealth::observe(int64_t now_ns, TaskCounters* counters) {
  const bool is_all_filled = unfilled_ != 0 && source_.is_filled();
  unfilled_ = 0;
  for (size_t input = 0; input < symptoms_.size(); ++input) {
    SymptomGauge::Input& symptoms = symptoms_[input];
    const bool is_current = source_.is_current(input);
    if (retries_[input].begun_ns != kNever && (is_current || symptoms.rows_ns >= retries_[input].begun_ns)) {
      note_("a table that had stopped continues");
      symptoms.stop.clear();
      retries_[input].begun_ns = kNever;
    }
    if (separate_ != nullptr) symptoms.outage = separate_->state_of(input).outage;
    symptoms.lag_bytes = separate_ != nullptr ? separate_->state_of(input).lag_bytes : counters->lag_bytes.get();
    symptoms.is_filled |=
        source_.is_input_done(input) || (separate_ != nullptr ? separate_->state_of(input).is_filled : is_all_filled);
    if (!symptoms.is_filled) unfilled_ |= bit_of(input);
    const bool is_away = (!symptoms.stop.empty() || !symptoms.outage.empty()) && !source_.is_input_done(input);
    if (is_current) interrupted_ &= ~bit_of(input);
    if (is_away && !broken(Variant::kAlertIgnoresStops)) interrupted_ |= bit_of(input);
    if (is_current && symptoms.outage.empty())
      symptoms.behind_since_ns.reset();
    else if (!symptoms.behind_since_ns)
      symptoms.behind_since_ns = now_ns;
  }
  counters->symptoms.set_inputs(symptoms_);
}

}  // namespace rs
