// An entry for a gate has the empty key, so the lines keep their order. Its row is the place of the sink, and the line.
//
// The ordered and the weighted lines of a sink are held as the rows of one group. Signed lines are held values. The
// current values are flags.
#include "operators/ends/gate/gate.h"

#include <charconv>
#include <deque>

#include "absl/strings/str_format.h"
#include "base/variants.h"
#include "engine/log/entries.h"
#include "format/text/scan.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/big_number.h"
#include "operators/ends/gate/gate_operator.h"
#include "operators/weighted/net_changes.h"
#include "operators/weighted/sender.h"
#include "rows/formats/format.h"
#include "rows/value/convert.h"

namespace rs::weighted {
namespace {

constexpr std::string_view kHasLinesFlag = "lines", kAwaitsInputFlag = "input";
constexpr size_t kLineHashBytes = 16;

class GateSender final : public Combiner {
 public:
  explicit GateSender(const GateInput& input) {
    put_varint(&head_, stats::zigzag(input.takes_back ? -1 : 1));
    put_varint(&head_, input.place);
  }

  Status add(const Batch& in, Emitter&) override {
    for (const Run& run : in.runs) {
      for_each_line(in.text.substr(run.begin, run.end - run.begin), [this](std::string_view line) {
        entries_.push_back('\0');
        put_varint(&entries_, head_.size() + line.size());
        entries_.append(head_).append(line);
      });
    }
    return Ok();
  }

  void flush(const std::vector<uint32_t>&, std::vector<std::string>* payloads) override {
    RS_CHECK(payloads->size() == 1, "a gate is one task");
    payloads->front() += std::exchange(entries_, {});
  }
  size_t bytes() const override { return entries_.size(); }
  bool combines() const override { return false; }
  size_t entry_bytes(std::string_view payload) const override { return aggregate::sized_entry_bytes(payload); }

 private:
  std::string head_, entries_;
};

// The weight is the last cell of CSV, or the last member of JSON.
struct WeightedLine {
  std::string_view before, after;
  int64_t weight = 0;
};

std::optional<WeightedLine> split_at_weight(std::string_view line) {
  const size_t end = line.size() - (line.ends_with('}') ? 1 : 0);
  size_t begin = line.substr(0, end).find_last_not_of("0123456789") + 1;
  if (begin > 0 && line[begin - 1] == '-') --begin;
  WeightedLine split{line.substr(0, begin), line.substr(end)};
  if (std::from_chars(line.data() + begin, line.data() + end, split.weight).ec != std::errc()) return std::nullopt;
  return split;
}

std::string hash_of_row(std::string_view signed_line) {
  std::string hash;
  for (const uint64_t seed : {0, 1}) put_fixed(&hash, hash64(signed_line.substr(1), seed));
  return hash;
}

class PassingGate final : public GateOperator {
 public:
  PassingGate(const Gate& gate, const StatefulContext& context)
      : GateOperator(gate, context),
        omits_unchanged_rows_(gate.omits_unchanged_rows),
        cursor_(&state_.rows()),
        net_(context.scratch) {
    for (const GatedSink& spec : gate.sinks) {
      Sink& sink = sinks_.emplace_back(spec);
      put_fixed(&sink.group, spec.id);
      for (const std::string& name : spec.key) sink.key.emplace_back(JsonPath{{name}});
    }
  }

 private:
  struct Sink {
    const GatedSink& spec;
    std::string group = {};  // It is also the flag that says that the table has been cleared.
    std::deque<rows::JsonReader> key = {};
  };

  bool must_clear(const Sink& sink) { return sink.spec.clears && !has_flag(sink.group); }

  Steps apply_epoch() override {
    const Status error = broken(Variant::kGateIgnoresErrors) ? Ok() : first_error();
    if (closed_.final) fail(error);
    if ((input_.controls() & kAwaitInput) != 0) set_flag(kAwaitsInputFlag, true);
    const bool awaits_input = has_flag(kAwaitsInputFlag) ||
                              std::ranges::any_of(sinks_, [this](const Sink& sink) { return must_clear(sink); });
    const bool holds = !error.ok() || (input_.controls() & kHold) != 0 ||
                       (awaits_input && (closed_.is_filling || closed_.lacks_input()));
    passes_ = !holds && !awaits_input && !has_flag(kHasLinesFlag);
    number_ = 0;
    co_await update_groups();
    co_await pass_net_changes();
    if (holds) set_flag(kHasLinesFlag, true);
    if (!holds && !passes_) co_await release();
  }

  Steps update(Group) override {
    for (; !input_.empty(); input_.pop()) {
      ByteReader in(input_.front().row);
      const uint64_t place = in.varint();
      if (!in.ok() || place >= sinks_.size())
        fail(aggregate::malformed_payload());
      else if (passes_)
        pass(in.raw(in.remaining()), place);
      else
        hold(in.raw(in.remaining()), input_.front().weight, &sinks_[place]);
      co_await pause();
    }
  }

  // A record that had a member `weight` of its own has the weight in that place, and is passed as it is.
  void pass(std::string_view line, uint64_t place) {
    const GatedSink& sink = sinks_[place].spec;
    const bool may_cancel = omits_unchanged_rows_ && sink.lines == GatedSink::Lines::kWeights;
    const std::optional<WeightedLine> split = may_cancel ? split_at_weight(line) : std::nullopt;
    if (!split || (!split->after.empty() && !split->before.ends_with(R"("weight":)")))
      return emit_line(sink.prefix, line);
    row_.clear();
    put_varint(&row_, place);
    put_string(&row_, split->after);
    net_.add(row_.append(split->before), split->weight);
  }

  Steps pass_net_changes() {
    while (!net_.empty()) {
      if (const NetChanges::Change change = net_.take(); change.weight != 0) {
        ByteReader in(change.row);
        const GatedSink& sink = sinks_[in.varint()].spec;
        emit_row(sink, in.raw(in.remaining()), change.weight);
      }
      co_await pause();
    }
    fail(net_.status());
  }

  void hold(std::string_view line, int64_t sign, Sink* sink) {
    if (sink->spec.lines == GatedSink::Lines::kSigned) return hold_signed(line, sink);
    row_.clear();
    if (sink->spec.lines == GatedSink::Lines::kOrdered) {
      put_sortable(static_cast<int64_t>(closed_.epoch.value), &row_);
      put_sortable(number_++, &row_);
      return void(add_row_unchecked(Group(sink->group), row_.append(line), 1));
    }
    const std::optional<WeightedLine> split = split_at_weight(line);
    if (!split) return fail(make_error(ErrorId::kInternal, "a line for a sink with changes=weights has no weight"));
    put_string(&row_, split->after);
    if (split->weight != 0) add_row_unchecked(Group(sink->group), row_.append(split->before), sign * split->weight);
  }

  // The value is the hash of the row that the first line has deleted, or zeros, and then the last line. A row that is
  // deleted and comes back unchanged can then be left out.
  void hold_signed(std::string_view line, Sink* sink) {
    key_ = sink->group;
    arena_.clear();
    for (rows::JsonReader& reader : sink->key) {
      rows::Value value;
      reader.member(rows::Value::of_json(line.substr(1)), &arena_, &value);
      key_.push_back(value.is_null() ? '0' : '1');
      if (!value.is_null()) put_string(&key_, rows::to_text(value, &arena_));
    }
    const Group key(key_);
    const std::optional<StateStore::Entry> held = state_.values(Values::kHeld).get(key);
    row_ = held                    ? std::string(held->value.substr(0, kLineHashBytes))
           : line.starts_with('-') ? hash_of_row(line)
                                   : std::string(kLineHashBytes, '\0');
    put_value(Values::kHeld, {key, row_.append(line)});
  }

  Steps release() {
    for (const Sink& sink : sinks_) {
      if (must_clear(sink)) emit_line(sink.spec.prefix, sink.spec.clear_line);
      if (must_clear(sink)) set_flag(sink.group, true);
      co_await release_rows(&sink, -1);
      co_await release_rows(&sink, 1);
    }
    StateStore& held = state_.values(Values::kHeld);
    for (bool is_done = held.keys() == 0; !is_done;) {
      const StatusOr<bool> step = held.scan_step([this](const StateStore::Entry& entry) { release_signed(entry); });
      fail(step.status());
      is_done = step.value_or(true);
      co_await pause_after_scan_step();
    }
    held.clear();
    set_flag(kHasLinesFlag, false);
    set_flag(kAwaitsInputFlag, false);
  }

  // Releases the rows whose counts have this sign.
  Steps release_rows(const Sink* sink, int sign) {
    const Group group(sink->group);
    for (cursor_.seek(group, ""); cursor_.is_valid(); cursor_.next()) {
      if ((cursor_.count() < 0) == (sign < 0)) {
        emit_row(sink->spec, cursor_.row(), cursor_.count());
        add_row_unchecked(group, cursor_.row(), -cursor_.count());
      }
      co_await pause();
    }
  }

  void emit_row(const GatedSink& sink, std::string_view row, int64_t count) {
    if (sink.lines == GatedSink::Lines::kOrdered) return emit_line(sink.prefix, row.substr(2 * sizeof(int64_t)));
    ByteReader in(row);
    const std::string_view after = in.string();
    emit_line(sink.prefix, row_.assign(in.raw(in.remaining())).append(std::to_string(count)).append(after));
  }

  void release_signed(const StateStore::Entry& entry) {
    log_erasure(Values::kHeld, entry.key.bytes);
    const std::string_view line = entry.value.substr(kLineHashBytes);
    if (line.starts_with('+') && entry.value.starts_with(hash_of_row(line))) return;
    for (const Sink& sink : sinks_)
      if (entry.key.bytes.starts_with(sink.group)) emit_line(sink.spec.prefix, line);
  }

  const bool omits_unchanged_rows_;
  std::deque<Sink> sinks_;
  Cursor cursor_;
  NetChanges net_;  // Each row is the place of a sink, and a line in the form in which it would be held.
  rows::Arena arena_;
  bool passes_ = false;  // The lines of this epoch need not be held.
  int64_t number_ = 0;   // Of the next ordered line in the epoch.
  std::string key_, row_;
};

class GateVerb final : public VerbOf<Gate> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<WeightedState>(nullptr); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    if (options().alert) return make_alert_operator(options(), context);
    return std::make_unique<PassingGate>(options(), context);
  }
};

class GateInputVerb final : public VerbOf<GateInput> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<GateSender>(options()); }
};

}  // namespace

std::string GateOperator::row_error() const {
  const Status error = first_error();
  if (error.ok()) return "";
  const ErrorReport report = report_of(error);
  return absl::StrFormat("the output is held back by RS%04d: %s", report.row->number, report.message);
}

std::vector<ResultSymptoms> GateOperator::results() const {
  std::vector<ResultSymptoms> results;
  for (const GatedSink& sink : gate_.sinks) {
    const Status error = state_.errors().of_owner(sink.id).first();
    results.push_back({.error = error.ok() ? "" : report_of(error).message});
  }
  return results;
}

RowErrors GateOperator::with_own_owners(const RowErrors& errors) const {
  RowErrors own;
  for (uint32_t place = 0; place < gate_.sinks.size(); ++place)
    own.add(errors.of_owner(place).given_to(gate_.sinks[place].id));
  return own;
}

// The state may still have the errors of a sink that an update has removed.
Status GateOperator::first_error() const {
  Status error;
  for (const GatedSink& sink : gate_.sinks) error.Update(state_.errors().of_owner(sink.id).first());
  return error;
}

void GateOperator::set_flag(std::string_view flag, bool is_set) {
  if (has_flag(flag) != is_set) is_set ? put_value(Values::kCurrent, {flag, "1"}) : erase_value(Values::kCurrent, flag);
}

VerbPtr gate_verb(Gate gate) { return make_verb<GateVerb>(std::move(gate)); }
VerbPtr gate_input_verb(GateInput input) { return make_verb<GateInputVerb>(input); }
VerbDecoder gate_decoder() { return decoder_of<GateVerb>(); }
VerbDecoder gate_input_decoder() { return decoder_of<GateInputVerb>(); }

std::string hold_entry(bool awaits_input) {
  return {'\0', '\2', '\0', static_cast<char>(kHold | (awaits_input ? kAwaitInput : 0))};
}

}  // namespace rs::weighted
