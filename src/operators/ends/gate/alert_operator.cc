// The gate of an alert keeps the rows of its result, and knows of each key whether it has fired. It emits a message
// when those two disagree. A fill can therefore replace all rows without firing a key again.
//
// The rows are one group, in which each begins with its key. A key also has a current value, which is due at once
// after its rows have changed, and otherwise when it has stayed long enough to fire.
#include <charconv>
#include <deque>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/error.h"
#include "base/time_text.h"
#include "base/variants.h"
#include "operators/ends/gate/gate_operator.h"
#include "operators/weighted/sender.h"
#include "rows/formats/format.h"
#include "rows/value/convert.h"

namespace rs::weighted {
namespace {

class AlertOperator final : public GateOperator {
 public:
  AlertOperator(const Gate& gate, const StatefulContext& context)
      : GateOperator(gate, context),
        alert_(gate.alert.value()),
        sink_id_(gate.sinks.at(0).id),
        weight_prefix_(absl::StrCat(",\"", kAlertWeightMember, "\":")),
        cursor_(&state_.rows()) {
    for (const std::string& name : alert_.key) key_readers_.emplace_back(JsonPath{{name}});
  }

  std::vector<ResultSymptoms> results() const override {
    std::vector<ResultSymptoms> own = GateOperator::results();
    own.at(0).is_filled = firing_keys_.has_value();
    own.at(0).firing_keys = firing_keys_.value_or(0);
    return own;
  }

 private:
  // The value of a key is its phase, the time at which it appeared, and its last row. The numbers are stored.
  enum class Phase : uint8_t { kAbsent, kPending, kFiring };
  struct KeyState {
    Phase phase = Phase::kAbsent;
    int64_t since_micros = 0;
    std::string members = {};  // The row without its braces.
  };
  static constexpr std::string_view kRowsGroup = "rows";
  static constexpr int64_t kDueAtOnce = 0;

  StateStore& keys() { return state_.values(Values::kCurrent); }
  int64_t now_micros() const { return closed_.time_ns / 1000; }

  Deadline next_deadline(const TimeProgress&) override { return is_silent_ ? Deadline() : Deadline{keys().next_due()}; }

  // The alert is silent until the job has read the input that it found at its start. Otherwise the keys of a new result
  // would come and go with its history, and after a restart the clock would overtake the unread rows. So would it while
  // an input has stopped or is down.
  Steps apply_epoch() override {
    const Status error = first_error();
    if (closed_.final) fail(error);
    if (!firing_keys_) co_await count_firing_keys();
    const bool is_fill = (input_.controls() & kHold) != 0;
    if (is_fill) co_await forget_rows();
    co_await update_groups();
    const bool awaits_input = (closed_.is_filling || closed_.lacks_input()) && !broken(Variant::kAlertSeesHistory);
    is_silent_ = is_fill || awaits_input || !error.ok();
    if (is_silent_) co_return;
    while (const std::optional<StateStore::Entry> due = keys().take_due(now_micros())) {
      settle(std::string(due->key.bytes), decoded(due->value));
      co_await pause();
    }
  }

  Steps count_firing_keys() {
    uint32_t count = 0;
    for (bool is_done = keys().keys() == 0; !is_done;) {
      const StatusOr<bool> step = keys().scan_step(
          [&count](const StateStore::Entry& entry) { count += decoded(entry.value).phase == Phase::kFiring ? 1 : 0; });
      fail(step.status());
      is_done = step.value_or(true);
      co_await pause_after_scan_step();
    }
    firing_keys_ = count;
  }

  Steps forget_rows() {
    if (broken(Variant::kAlertForgetsKeys)) keys().clear();
    const Group group(kRowsGroup);
    for (cursor_.seek(group, ""); cursor_.is_valid(); cursor_.next()) {
      row_.assign(cursor_.row());
      ByteReader in(row_);
      in.string();
      change_row(row_.size() - in.remaining(), -cursor_.count());
      co_await pause();
    }
  }

  Steps update(Group) override {
    for (; !input_.empty(); input_.pop()) {
      ByteReader in(input_.front().row);
      in.varint();  // The place of the gate's only sink.
      take_line(in.ok() ? in.raw(in.remaining()) : "");
      co_await pause();
    }
  }

  // The line is a JSON object whose last member is its weight.
  void take_line(std::string_view line) {
    const size_t end = line.rfind(weight_prefix_);
    const std::string_view number = end == std::string_view::npos ? "" : line.substr(end + weight_prefix_.size());
    int64_t weight = 0;
    const std::from_chars_result read = std::from_chars(number.begin(), number.end(), weight);
    if (read.ec != std::errc() || std::string_view(read.ptr, number.end()) != "}")
      return fail(make_error(ErrorId::kBadSink, absl::StrCat("a row of an alert has the member ", kAlertWeightMember),
                             {{"next", "select the columns of the alert by name"}}));
    values_.clear();
    arena_.clear();
    for (rows::JsonReader& reader : key_readers_) {
      rows::Value value;
      reader.member(rows::Value::of_json(line), &arena_, &value);
      values_.push_back(value.is_null() ? '0' : '1');
      if (!value.is_null()) put_string(&values_, key_text(value));
    }
    row_.clear();
    put_string(&row_, values_);
    const size_t key_bytes = row_.size();
    row_.append(line.substr(1, end - 1));
    change_row(key_bytes, weight);
  }

  // A number stays the same key if a new query gives it another scale.
  std::string_view key_text(const rows::Value& value) {
    std::string_view text = rows::to_text(value, &arena_);
    if (value.type == rows::Type::kText || !text.contains('.') || text.find_first_not_of("-.0123456789") != text.npos)
      return text;
    text = text.substr(0, text.find_last_not_of('0') + 1);
    return text.substr(0, text.size() - (text.ends_with('.') ? 1 : 0));
  }

  // Applies a change of `row_`, which begins with its key.
  void change_row(size_t key_bytes, int64_t weight) {
    add_row_unchecked(Group(kRowsGroup), row_, weight);
    const Group key(std::string_view(row_).substr(0, key_bytes));
    const std::optional<StateStore::Entry> known = keys().get(key);
    if (known && known->due == kDueAtOnce) return;
    value_.assign(known ? known->value : "");
    put_value(Values::kCurrent, {key, value_, kDueAtOnce});
  }

  void settle(const std::string& key, KeyState state) {
    cursor_.seek(Group(kRowsGroup), key);
    if (!cursor_.is_valid() || !cursor_.row().starts_with(key)) {
      if (state.phase == Phase::kFiring) {
        --firing_keys_.value();
        emit_message(key, "resolved", state.members);
      }
      return erase_value(Values::kCurrent, Group(key));
    }
    state.members = cursor_.row().substr(key.size());
    if (cursor_.count() < 0) return fail_negative_count(state.members);
    if (state.phase == Phase::kAbsent) state = {Phase::kPending, now_micros(), std::move(state.members)};
    const int64_t firing_micros = state.since_micros + alert_.delay_micros;
    if (state.phase == Phase::kPending && firing_micros <= now_micros()) {
      state.phase = Phase::kFiring;
      ++firing_keys_.value();
      emit_message(key, "firing", state.members);
    }
    put_sortable(state.since_micros, &value_.assign(1, static_cast<char>(state.phase)));
    put_value(Values::kCurrent, {Group(key), value_.append(state.members),
                                 state.phase == Phase::kPending ? firing_micros : StateStore::kNeverDue});
  }

  static KeyState decoded(std::string_view value) {
    constexpr size_t kHeadBytes = 1 + sizeof(int64_t);
    if (value.size() < kHeadBytes) return {};
    return {static_cast<Phase>(value[0]), read_sortable(value.substr(1)), std::string(value.substr(kHeadBytes))};
  }

  // A key has at most one message in an epoch, and no two epochs of a job have the same time.
  void emit_message(const std::string& key, const char* status, const std::string& members) {
    const std::string seed = absl::StrCat(sink_id_, " ", closed_.time_ns, " ", alert_.name, " ", key);
    std::string line = R"({"alert":)";
    rows::put_json_string(alert_.name, &line);
    absl::StrAppendFormat(&line, R"(,"alert_status":"%s","alert_id":"%016x%016x","alert_time":"%s",%s})", status,
                          hash64(seed, 0), hash64(seed, 1), time_text(closed_.time_ns), members);
    emit_line("", line);
  }

  const Alert& alert_;
  const uint32_t sink_id_;
  const std::string weight_prefix_;
  std::deque<rows::JsonReader> key_readers_;
  Cursor cursor_;
  rows::Arena arena_;
  std::string values_, row_, value_;
  std::optional<uint32_t> firing_keys_;  // The first epoch of each incarnation counts them.
  bool is_silent_ = true;  // In the last epoch. Each incarnation begins with one, so it need not be stored.
};

}  // namespace

std::unique_ptr<StatefulOperator> make_alert_operator(const Gate& gate, const StatefulContext& context) {
  return std::make_unique<AlertOperator>(gate, context);
}

}  // namespace rs::weighted
