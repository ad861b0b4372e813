#include "operators/planning/run_rows.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "format/text/buffer.h"
#include "rows/program/runner.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
bool selects_input(const RunRows& run) {
  const auto multiplies = [](const rows::Step& step) { return std::holds_alternative<rows::Unnest>(step); };
  return run.line == rows::kLineSlot && std::ranges::none_of(run.program.steps, multiplies);
}

class RunRowsOperator final : public Operator, private rows::RowReceiver {
 public:
  explicit RunRowsOperator(RunRows run) : run_(std::move(run)), selects_(selects_input(run_)), runner_(run_.program) {}

  Status process(const Batch& in, Emitter& out) override {
    in_ = &in;
    out_ = &out;
    selection_.runs.clear();
    text_.clear();
    runner_.read_from(in.typed);
    for (const Run& run : in.runs) RS_RETURN_IF_ERROR(runner_.add(text_of(in, run), *this));
    RS_RETURN_IF_ERROR(runner_.flush(*this));
    if (!selection_.runs.empty()) return out.emit(selection_.of(in));
    return text_.empty() ? Ok() : emit_text({});
  }

 private:
  // Keys are valid only during this call, so a batch with keys is emitted at once.
  Status take(const rows::RowBatch& batch) override {
    constexpr size_t kFullBytes = size_t{256} << 10;
    const rows::Column& lines = batch.slots[run_.line];
    keys_.clear();
    for (const uint32_t row : batch.rows) {
      if (run_.key) keys_.push_back(batch.slots[*run_.key][row].text());
      if (selects_) {
        select(lines[row].text());
        continue;
      }
      text_.append(lines[row].text()).push_back('\n');
      if (text_.size() >= kFullBytes) RS_RETURN_IF_ERROR(emit_text(keys_));
    }
    if (keys_.empty()) return Ok();
    if (!selects_) return emit_text(keys_);
    const Status status = out_->emit({in_->text, selection_.runs, true, keys_});
    selection_.runs.clear();
    return status;
  }

  Status refuse(std::string_view line, const Status& why) override { return out_->refuse(line, why); }
  PartitionClock* clock() override { return out_->clock(); }

  void select(std::string_view line) {
    const auto begin = static_cast<uint32_t>(line.data() - in_->text.data());
    add_run({begin, begin + static_cast<uint32_t>(line.size()) + 1}, &selection_.runs);
  }

  Status emit_text(std::span<const std::string_view> keys) {
    RS_CHECK(text_.size() < (size_t{1} << 31), "a batch is below 2 GiB");
    const Run all{0, static_cast<uint32_t>(text_.size())};
    const Status status = out_->emit({text_.view(), {&all, 1}, run_.key.has_value(), keys});
    text_.clear();
    keys_.clear();
    return status;
  }

  const RunRows run_;
  const bool selects_;
  rows::Runner runner_;
  const Batch* in_ = nullptr;  // These two are valid during process().
  Emitter* out_ = nullptr;
  Selection selection_;
  TextBuffer text_;
  std::vector<std::string_view> keys_;
};

class RunRowsVerb final : public VerbOf<RunRows> {
 public:
  using VerbOf::VerbOf;
  OperatorTraits traits() const override {
    const bool selects = selects_input(options());
    if (options().key) return {.keys = KeyEffect::kSets};
    return {.keys = selects ? KeyEffect::kKeeps : KeyEffect::kDrops, .keeps_lines = selects};
  }
  std::unique_ptr<Operator> make() const override { return std::make_unique<RunRowsOperator>(options()); }
};

struct KeysIntoLines {
  static constexpr StoredForm kForm = {.name = "keys-into-lines"};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kDrops};
};
template <class Fields>
void fields_of(KeysIntoLines&, Fields&) {}

class KeysIntoLinesOperator final : public Operator {
 public:
  Status process(const Batch& in, Emitter& out) override {
    if (!in.keyed) return make_error(ErrorId::kStateDamaged, "the plan reads keys that no stage has set");
    text_.clear();
    size_t next = 0;
    for (const Run& run : in.runs) {
      for_each_line(text_of(in, run), [&](std::string_view line) {
        text_.append(in.keys[next++]).push_back('\t');
        rows::put_typed(rows::Value::of_text(line), &text_);
        text_ += '\n';
      });
    }
    RS_CHECK(next == in.keys.size() && text_.size() < (size_t{1} << 31), "each line has a key, and a batch is small");
    const Run all{0, static_cast<uint32_t>(text_.size())};
    return text_.empty() ? Ok() : out.emit({text_, {&all, 1}});
  }

 private:
  std::string text_;
};

class KeysIntoLinesVerb final : public VerbOf<KeysIntoLines> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<KeysIntoLinesOperator>(); }
};
}  // namespace

VerbPtr run_rows_verb(RunRows run) { return make_verb<RunRowsVerb>(std::move(run)); }
VerbPtr keys_into_lines_verb() { return make_verb<KeysIntoLinesVerb>({}); }

std::vector<VerbDecoder> run_rows_decoders() { return {decoder_of<RunRowsVerb>(), decoder_of<KeysIntoLinesVerb>()}; }
}  // namespace rs
