// A program is cut into frames at its Unnest steps. Each frame has its own batch of rows, which the previous frame
// fills and runs as often as it needs to, so memory does not depend on the length of an array.
#include "rows/program/runner.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/failed_row.h"
#include "base/hash.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "rows/expr/evaluator.h"
#include "rows/program/event_time_step.h"
#include "rows/program/forced_batches.h"
#include "rows/program/lookup_table.h"
#include "rows/program/pushdown.h"
#include "rows/program/read_time_step.h"
#include "rows/program/time_columns.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
// A batch's lines and columns fit into the second-level cache.
constexpr size_t kMostBatchRows = 512, kFewestBatchRows = 8;
constexpr size_t kBatchValues = size_t{32} << 10;
constexpr size_t kBatchLineBytes = size_t{256} << 10;
// Each row of an Unnest counts with its whole line, because a later step may copy that line.
constexpr size_t kUnnestedLineBytes = size_t{16} << 20;

// These functions can make a text of kMaxAddedBytes from a short line.
bool inflates_text(const Node& node) {
  return node.kind == Node::Kind::kCall && (node.text == "repeat" || node.text == "lpad" || node.text == "rpad");
}

size_t batch_rows_of(const Program& program) {
  constexpr size_t kColumnsOfInflatedText = 1024;  // Leaves room for 32 such texts in a batch.
  size_t columns = 1;
  for (const Step& step : program.steps) {
    columns += slots_written(step).size();
    if (const Expression* expression = expression_of(step))
      for (const Node& node : expression->nodes)
        columns += inflates_text(node) ? kColumnsOfInflatedText : node.arguments.empty() ? 0 : 1;
  }
  return std::clamp(kBatchValues / columns, kFewestBatchRows, kMostBatchRows);
}

}  // namespace

// These types are members of Runner::State, so g++ does not allow them in an unnamed namespace.

// A step other than Unnest. The member for its kind is set.
struct ReadyStep {
  std::unique_ptr<FormatStep> format = {};
  std::unique_ptr<Evaluator> evaluator = {};
  std::optional<Slot> result = {};  // Of a Compute; a Filter has none.
  std::unique_ptr<LookupTable> table = {};
  std::unique_ptr<EventTimeStep> time = {};
  const ReadTime* read_time = nullptr;
  const Parse* of_line = nullptr;  // It is set beside `format` if the step parses the line or its weighted object.
  std::vector<Slot> time_columns = {};
  std::vector<Slot> reads = {}, writes = {};
};

static ReadyStep prepare_step(const Step& step, Slot object) {
  if (const auto* parse = std::get_if<Parse>(&step))
    return {.format = make_parser(*parse),
            .of_line = parse->from == kLineSlot || parse->from == object ? parse : nullptr,
            .time_columns = time_columns(*parse)};
  if (const auto* write = std::get_if<Write>(&step)) return {.format = make_writer(*write)};
  if (const auto* lookup = std::get_if<Lookup>(&step)) return {.table = std::make_unique<LookupTable>(*lookup)};
  if (const auto* time = std::get_if<EventTime>(&step)) return {.time = std::make_unique<EventTimeStep>(*time)};
  if (const auto* time = std::get_if<ReadTime>(&step)) return {.read_time = time};
  const Expression* expression = expression_of(step);
  RS_CHECK(expression != nullptr, "the remaining steps evaluate an expression");
  ReadyStep ready{.evaluator = std::make_unique<Evaluator>(*expression)};
  if (const auto* compute = std::get_if<Compute>(&step)) ready.result = compute->slot;
  return ready;
}

struct RowFrame {
  const Unnest* source = nullptr;  // Null in the first frame, whose rows are the lines.
  std::vector<Slot> inherited;     // The slots that a row copies from its parent.
  std::vector<ReadyStep> steps;

  Columns slots;
  std::vector<uint32_t> lines;  // For each row, its line's row in the first frame.
  size_t size = 0, line_bytes = 0;
  std::vector<uint32_t> selected;
  Arena arena;

  // The elements of one line that are on their way into this frame, each with its parent's row.
  std::vector<Value> elements;
  std::vector<uint32_t> parents;
  // The rows that `source` has made of a line so far, since one line may fill the previous frame several times.
  std::optional<uint32_t> counted_line;
  size_t counted_rows = 0;
};

// None of a refused line's rows may be passed on. A line whose rows do not fit into one batch therefore runs twice.
enum class RowPass : uint8_t {
  kWholeLines,  // The frame holds all rows of its lines.
  kTrial,       // It holds some rows of one line, only to find out whether the line is refused.
  kProven,      // It holds some rows of one line that has passed the trial.
};

class Runner::State {
 public:
  explicit State(const Program& program)
      : capacity_(batch_rows_of(program)), weight_(source_weight(program)), refused_(capacity_) {
    std::vector<Slot> written = {kLineSlot};
    frames_.emplace_back();
    for (const Step& step : program.steps) {
      if (const auto* parse = std::get_if<Parse>(&step))
        reads_typed_ |= parse->from == kLineSlot && parse->format.kind == InputFormat::Kind::kTyped;
      if (const auto* unnest = std::get_if<Unnest>(&step)) {
        allocate(&frames_.back(), program.slots, written);
        frames_.emplace_back().source = unnest;
        frames_.back().inherited = written;
      } else {
        frames_.back().steps.push_back(prepare_step(step, weighted_object(program)));
        frames_.back().steps.back().reads = slots_read(step);
        frames_.back().steps.back().writes = slots_written(step);
        if (EventTimeStep* time = frames_.back().steps.back().time.get()) {
          RS_CHECK(time_ == nullptr, "a program has one event time");
          time_ = time;
        }
      }
      for (const Slot slot : slots_written(step)) written.push_back(slot);
    }
    allocate(&frames_.back(), program.slots, written);
    std::iota(frames_.front().lines.begin(), frames_.front().lines.end(), 0);
  }

  void pass_null_times() {
    if (time_ != nullptr) time_->pass_null_times();
  }

  Status add(std::string_view lines, RowReceiver& to) {
    RS_CHECK(lines.empty() || lines.back() == '\n', "lines are complete");
    if (typed_ != nullptr) return add_typed(lines, to);
    RowFrame& first = frames_.front();
    Value* const column = first.slots.writable()[kLineSlot].data();
    Status status;
    for_each_line(lines, [&](std::string_view line) {
      if (!status.ok()) return;
      column[first.size++] = Value::of_text(line);
      first.line_bytes += line.size();
      if (first.size == batch_rows_ || first.line_bytes >= kBatchLineBytes) status = flush(to);
    });
    return status;
  }

  Status flush(RowReceiver& to) {
    const size_t lines = frames_.front().size;
    if (lines == 0) return Ok();
    RS_CHECK(to_ == nullptr, "a receiver does not call its runner");
    to_ = &to;
    Status status = run(0, RowPass::kWholeLines);
    if (status.ok()) status = report_refusals(lines);
    if (time_ != nullptr) status = report_late_rows(std::move(status));
    if (any_refused_) std::fill_n(refused_.begin(), lines, Ok());
    any_refused_ = false;
    reported_ = 0;
    for (RowFrame& frame : frames_) {
      frame.size = frame.line_bytes = 0;
      frame.counted_line.reset();
    }
    to_ = nullptr;
    if (forced_batches.kind == ForcedBatches::Kind::kRandom) batch_rows_ = 1 + (draw() % capacity_ >> draw() % 8);
    return status;
  }

  void read_from(const TypedRows* typed) {
    RS_CHECK(frames_.front().size == 0, "all rows of a batch come from the same block");
    typed_ = typed;
  }

 private:
  Status add_typed(std::string_view lines, RowReceiver& to) {
    RowFrame& first = frames_.front();
    while (!lines.empty()) {
      const size_t count = std::min(lines.size(), batch_rows_ - first.size);
      Value* const column = first.slots.writable()[kLineSlot].data() + first.size;
      for (size_t i = 0; i < count; ++i) {
        column[i].type = Type::kText;
        column[i].size = 0;
        column[i].data = lines.data() + i;
      }
      lines.remove_prefix(count);
      if ((first.size += count) == batch_rows_) RS_RETURN_IF_ERROR(flush(to));
    }
    return Ok();
  }

  // The vectors of a block serve as they are if the frame has consecutive rows of it.
  void read_typed_columns(const Parse& parse, RowFrame* frame) const {
    const Value* const lines = frame->slots[kLineSlot].data();
    const auto row_in_block = [lines, first = typed_->first_line()](uint32_t row) {
      return static_cast<uint32_t>(lines[row].data - first);
    };
    const uint32_t last = frame->selected.back();
    const bool are_consecutive = frame->source == nullptr && row_in_block(last) - row_in_block(0) == last;
    for (const ParsedColumn& column : parse.columns) {
      const bool is_weighted_line = parse.format.kind == InputFormat::Kind::kTyped;
      if (is_weighted_line && column.position == 0) continue;
      const Vector& from = is_weighted_line ? *typed_->weights() : typed_->column(column.path);
      if (are_consecutive) {
        frame->slots.set(column.slot, from.from_row(row_in_block(0)));
        continue;
      }
      Value* const to = frame->slots.writable()[column.slot].data();
      for (const uint32_t row : frame->selected) to[row] = value_at(from, row_in_block(row), &frame->arena);
    }
  }

  void allocate(RowFrame* frame, size_t slots, const std::vector<Slot>& written) const {
    std::vector<Column> columns(slots);
    frame->lines.resize(capacity_);
    for (const Slot slot : written) {
      RS_CHECK(slot < slots && columns[slot].empty(), "each slot is written by one step");
      columns[slot].resize(capacity_);
    }
    frame->slots = Columns(std::move(columns));
  }

  // Runs the frame's rows to the end of the program, and leaves the frame empty.
  Status run(size_t index, RowPass pass) {
    RowFrame& frame = frames_[index];
    RS_CHECK(frame.size <= capacity_, "a batch fits into its columns");
    frame.selected.resize(frame.size);
    std::iota(frame.selected.begin(), frame.selected.end(), 0);
    frame.size = frame.line_bytes = 0;
    frame.arena.clear();
    frame.slots.begin_batch(&frame.selected, &frame.arena);
    bool has_weights = weight_ && index > 0;
    for (ReadyStep& step : frame.steps) {
      if (frame.selected.empty()) break;
      run_step(step, &frame);
      if (!refusals_.empty()) drop_refused(&frame, has_weights);
      for (const Slot slot : step.time_columns) read_distant_times(slot, frame.selected, &frame.slots);
      has_weights |= step.result && step.result == weight_;
      if (forced_batches.kind != ForcedBatches::Kind::kNone) force_values(step, &frame);
      // A trial must leave the clock alone, because its rows come again.
      PartitionClock* const clock = step.time && pass != RowPass::kTrial ? to_->clock() : nullptr;
      if (clock != nullptr && clock->numbers_rows)
        step.time->remove_late(clock, frame.slots.writable(), frame.lines, &frame.selected);
    }
    if (frame.selected.empty()) return Ok();
    if (index + 1 < frames_.size()) return unnest(index + 1, pass);
    if (pass == RowPass::kTrial) return Ok();
    RS_RETURN_IF_ERROR(report_refusals(index == 0 ? capacity_ : frame.lines[frame.selected.back()]));
    return to_->take({.slots = frame.slots, .rows = frame.selected, .arena = &frame.arena});
  }

  void run_step(ReadyStep& step, RowFrame* frame) {
    if (typed_ != nullptr && step.of_line != nullptr) return read_typed_columns(*step.of_line, frame);
    if (step.evaluator) return evaluate(step, frame);
    if (step.table) return step.table->run(&frame->slots, frame->selected);
    if (step.format && step.format->run_on_vectors(&frame->slots, frame->selected, &frame->arena)) return;
    frame->slots.values_of(step.reads, frame->selected);
    const std::span<Column> slots = frame->slots.writable();
    if (step.format) {
      step.format->run(slots, frame->selected, &frame->arena, &refusals_);
      for (const auto& [slot, vector] : step.format->vectors())
        step.format->keeps_values() ? frame->slots.add_form(slot, vector) : frame->slots.set(slot, vector);
      return;
    }
    if (step.time) return step.time->read_times(slots, frame->selected, &refusals_);
    run_read_time(*step.read_time, to_->clock(), slots, frame->selected, &refusals_);
  }

  uint64_t draw() { return (draws_ = draws_ * 6364136223846793005 + 1442695040888963407) >> 33; }

  void force_values(const ReadyStep& last, RowFrame* frame) {
    if (forced_batches.kind == ForcedBatches::Kind::kRandom && draw() % 2 == 0) return;
    for (const ReadyStep& step : std::span(frame->steps.data(), static_cast<size_t>(&last - frame->steps.data()) + 1))
      frame->slots.values_of(step.writes, frame->selected);
    frame->slots.begin_batch(&frame->selected, &frame->arena);
  }

  void evaluate(ReadyStep& step, RowFrame* frame) {
    const Evaluator::Input input{.slots = &frame->slots, .arena = &frame->arena, .refusals = &refusals_};
    if (!step.result) return step.evaluator->filter(input, &frame->selected);
    Value* const space = frame->slots.writable()[*step.result].data();
    const Vector result = step.evaluator->compute(input, frame->selected, space);
    if (result.values != space) frame->slots.set(*step.result, result);
  }

  // Removes the rows that a parser has skipped, and all rows of the lines that a step has refused.
  void drop_refused(RowFrame* frame, bool has_weights) {
    skipped_.assign(capacity_, false);
    for (Refusal& refusal : refusals_) {
      RS_CHECK(refusal.row < capacity_, "a step refuses a row of its batch");
      if (refusal.why.ok())
        skipped_[refusal.row] = true;
      else if (has_weights)  // The line has the weight among its values, so it cannot identify the row.
        refuse(frame->lines[refusal.row], with_failed_row(refusal.why, {frame->slots[*weight_][refusal.row].integer}));
      else
        refuse(frame->lines[refusal.row], std::move(refusal.why));
    }
    refusals_.clear();
    std::erase_if(frame->selected, [&](uint32_t row) { return skipped_[row] || is_refused(frame->lines[row]); });
  }

  bool is_refused(uint32_t line) const { return !refused_[line].ok(); }
  void refuse(uint32_t line, Status why) {
    if (!is_refused(line)) refused_[line] = std::move(why);
    any_refused_ = true;
  }
  std::string_view line_text(size_t line) const { return frames_.front().slots[kLineSlot][line].text(); }

  // Reports in the order of the input, so that a job that stops at a bad line names the first one.
  Status report_refusals(size_t end) {
    for (; any_refused_ && reported_ < end; ++reported_) {
      if (refused_[reported_].ok()) continue;
      const std::string_view text = refused_text(reported_);
      RS_RETURN_IF_ERROR(to_->refuse(text, reads_typed_ ? error_of_typed_row(reported_, text) : refused_[reported_]));
    }
    return Ok();
  }

  // If the rows have weights, the last value is one, or after a verb on lines the value before that line. Only the plan
  // knows whether they do.
  Status error_of_typed_row(size_t line, std::string_view text) const {
    Status error = with_tuple(refused_[line], text);
    for (const std::string_view values : {text, text.substr(0, text.rfind('\t'))}) {
      const size_t last = values.rfind('\t') + 1;
      FailedRow row{.hash = hash64(text.substr(values.size()), hash64(values.substr(0, last)))};
      const auto [end, failure] = std::from_chars(values.data() + last, values.data() + values.size(), row.weight);
      if (failure == std::errc() && end == values.data() + values.size()) return with_failed_row(error, row);
    }
    return error;
  }

  static Status with_tuple(const Status& why, std::string_view text) {
    if (!error_id(why)) return why;
    ErrorReport report = report_of(why);
    for (auto& [name, value] : report.details)
      if (name == "tuple") value = shown_line(text);
    return make_error(report.row->id, report.message, report.details);
  }

  Status report_late_rows(Status status) {
    for (const LateRecord& late : time_->end_batch())
      if (status.ok()) status = to_->refuse(refused_text(late.line), late.reason());
    return status;
  }

  // Users never see typed lines, so such a row is reported as its values, separated by tabs.
  std::string_view refused_text(size_t line) {
    if (!reads_typed_) return line_text(line);
    Arena arena;
    refused_text_.clear();
    const std::string of_block =
        typed_ != nullptr ? typed_->json(static_cast<size_t>(line_text(line).data() - typed_->first_line())) : "";
    const std::string_view text = typed_ != nullptr ? of_block : line_text(line);
    for (size_t begin = 0; begin <= text.size();) {
      const std::string_view cell = text.substr(begin, text.find('\t', begin) - begin);
      begin += cell.size() + 1;
      const std::optional<Value> value = read_typed(cell, &arena);
      refused_text_.append(value ? to_text(*value, &arena) : cell).push_back('\t');
    }
    refused_text_.pop_back();
    std::ranges::replace(refused_text_, '\n', kCellBreak);
    return refused_text_;
  }

  // Turns the selected rows of the previous frame into rows of this one, a line at a time.
  Status unnest(size_t index, RowPass pass) {
    const RowFrame& parent = frames_[index - 1];
    RowFrame& frame = frames_[index];
    for (size_t begin = 0, end = 0; begin < parent.selected.size(); begin = end) {
      const uint32_t line = parent.lines[parent.selected[begin]];
      while (end < parent.selected.size() && parent.lines[parent.selected[end]] == line) ++end;
      if (!read_elements(index, Selected(parent.selected).subspan(begin, end - begin), pass)) continue;
      const size_t count = frame.elements.size(), bytes = count * line_text(line).size();
      if (frame.size + count > capacity_ || frame.line_bytes + bytes > kUnnestedLineBytes)
        RS_RETURN_IF_ERROR(run(index, pass));
      if (count <= capacity_ && bytes <= kUnnestedLineBytes) {
        append_rows(index, 0, count);
        continue;
      }
      if (pass != RowPass::kProven) RS_RETURN_IF_ERROR(run_in_parts(index, line, RowPass::kTrial));
      if (pass != RowPass::kTrial) RS_RETURN_IF_ERROR(run_in_parts(index, line, RowPass::kProven));
    }
    return run(index, pass);
  }

  // Reads the arrays of `rows`, which belong to one line. Returns false if that line is refused.
  bool read_elements(size_t index, Selected rows, RowPass pass) {
    RowFrame& parent = frames_[index - 1];
    RowFrame& frame = frames_[index];
    const uint32_t line = parent.lines[rows.front()];
    if (frame.counted_line != line || pass == RowPass::kProven) frame.counted_rows = 0;
    frame.counted_line = line;
    frame.elements.clear();
    frame.parents.clear();
    for (const uint32_t row : rows) {
      const Value& array = parent.slots[frame.source->array][row];
      if (is_missing(array)) continue;
      const bool is_array = arrays_.elements(array, &parent.arena, &frame.elements);
      if (!is_array || frame.counted_rows + frame.elements.size() > kMaxRowsPerLine) {
        refuse(line, unnest_error(*frame.source, array, is_array, line_text(line)));
        return false;
      }
      frame.parents.resize(frame.elements.size(), row);
    }
    frame.counted_rows += frame.elements.size();
    return true;
  }

  static Status unnest_error(const Unnest& step, const Value& array, bool is_array, std::string_view line) {
    const std::string subject = "column " + step.name;
    if (!is_array)
      return value_error(
          {subject, array, "is not an array",
           "split a text first, as in set tags = string_split(tags, ','), or filter out such rows with `where`"},
          line);
    const std::string problem = "would make more than " + std::to_string(kMaxRowsPerLine) + " rows of one record";
    return value_error({subject, array, problem, "turn the elements into records first: jq -c '.NAME[]'"}, line);
  }

  Status run_in_parts(size_t index, uint32_t line, RowPass pass) {
    const RowFrame& frame = frames_[index];
    RS_CHECK(frame.size == 0, "the parts of a line do not depend on its neighbours");
    const size_t part = std::clamp<size_t>(kUnnestedLineBytes / (line_text(line).size() + 1), 1, capacity_);
    for (size_t begin = 0; begin < frame.elements.size() && !is_refused(line); begin += part) {
      append_rows(index, begin, std::min(begin + part, frame.elements.size()));
      RS_RETURN_IF_ERROR(run(index, pass));
    }
    return Ok();
  }

  void append_rows(size_t index, size_t begin, size_t end) {
    const RowFrame& parent = frames_[index - 1];
    RowFrame& frame = frames_[index];
    RS_CHECK(frame.size + (end - begin) <= capacity_, "the caller has made room");
    const std::span<Column> slots = frame.slots.writable();
    for (size_t i = begin; i < end; ++i) {
      const size_t row = frame.size++;
      const uint32_t from = frame.parents[i];
      for (const Slot slot : frame.inherited) slots[slot][row] = parent.slots[slot][from];
      slots[frame.source->slot][row] = frame.elements[i];
      frame.lines[row] = parent.lines[from];
      frame.line_bytes += parent.slots[kLineSlot][from].size;
    }
  }

  const size_t capacity_;          // Rows in a batch.
  size_t batch_rows_ = capacity_;  // These two are for ForcedBatches.
  uint64_t draws_ = forced_batches.seed;
  std::deque<RowFrame> frames_;
  EventTimeStep* time_ = nullptr;  // One of the steps of the frames, if the program has it.
  JsonReader arrays_;
  Refusals refusals_;  // Of the step that has just run.
  std::vector<bool> skipped_;
  const TypedRows* typed_ = nullptr;
  bool reads_typed_ = false;
  const std::optional<Slot> weight_;  // See source_weight().
  std::string refused_text_;

  RowReceiver* to_ = nullptr;    // During flush().
  std::vector<Status> refused_;  // By line: the first reason, or OK.
  bool any_refused_ = false;
  size_t reported_ = 0;  // The refusals of all earlier lines have been reported.
};

Runner::Runner(const Program& program) : state_(std::make_unique<State>(program)) {}
Runner::~Runner() = default;
Status Runner::add(std::string_view lines, RowReceiver& to) { return state_->add(lines, to); }
void Runner::pass_null_times() { state_->pass_null_times(); }
void Runner::read_from(const TypedRows* typed) { state_->read_from(typed); }
Status Runner::flush(RowReceiver& to) { return state_->flush(to); }
}  // namespace rs::rows
