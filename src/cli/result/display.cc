#include "cli/result/display.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/format.h"
#include "cli/result/changing_result.h"
#include "cli/result/final_stages.h"
#include "cli/result/layout.h"
#include "cli/result/records.h"
#include "format/table/cells.h"
#include "plan/bind/bind.h"
#include "plan/bind/current_rows.h"
#include "plan/bind/stage_output.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
constexpr size_t kMeasuredRows = 10'000, kMeasuredBytes = size_t{4} << 20;  // Of a finite result, before it is printed.
constexpr size_t kFinalRows = 1'000;                                        // Of the table that a live job leaves.
constexpr uint64_t kMostCurrentRows = 1'000'000, kMostCurrentMiB = 512;     // Of a result with weights.
constexpr int64_t kRefreshMs = 200;
constexpr int64_t kRefreshShare = 5;  // A large table is drawn less often, so that it takes a fifth of the time.

RowShape row_shape_of(const ResultShape& result) {
  RowShape shape{.format = RowShape::Format::kCells, .columns = result.columns};
  if (!result.quoted) shape.dialect.quote = '\0';
  if (result.has_weights) shape.columns.pop_back();
  return shape;
}

std::string result_row(const Cells& cells) {
  std::string row;
  for (const std::string& cell : cells) {
    if (&cell != &cells.front()) row += kResultDialect.separator;
    put_cell(cell, kResultDialect, &row);
  }
  return row;
}

// Rewrites lines of any shape in kResultDialect. A line that cannot be split becomes one cell.
class RowRewriter {
 public:
  RowRewriter() = default;
  explicit RowRewriter(RowShape shape, bool marks_nulls = false) : shape_(std::move(shape)), marks_nulls_(marks_nulls) {
    if (shape_.format == RowShape::Format::kJson) records_ = std::make_unique<RecordReader>();
  }
  bool has_records() const { return records_ != nullptr; }
  // A key that no earlier record had adds one.
  const Cells& columns() const { return records_ ? records_->columns() : shape_.columns; }

  std::string row_of(std::string line) {
    if (!has_records() && shape_.dialect.separator == kResultDialect.separator) {
      if (shape_.dialect.quote == kResultDialect.quote) return line;
      if (shape_.dialect.quote == '\0') return quoted_row(line, shape_.columns.size());
    }
    const Cells cells = has_records() ? cells_of_record(line) : split_cells(line, shape_.dialect);
    return result_row(cells.empty() ? Cells{line} : cells);
  }

 private:
  Cells cells_of_record(const std::string& line) {
    Cells cells;
    for (const std::string_view value : records_->values_of(line))
      cells.push_back(marks_nulls_ ? marked_value(value) : text_of_value(value));
    if (records_->columns().empty()) records_->column_named("");
    return cells;
  }

  RowShape shape_;
  bool marks_nulls_ = false;
  std::unique_ptr<RecordReader> records_;
};

std::string styled_header(const TableLayout& layout, const Console& console) {
  return console.may_colour() ? "\x1b[1m" + layout.header() + "\x1b[0m" : layout.header();
}

// Measures the first rows, and prints later ones as they come. Those can only widen the columns. The results of live
// windows are all printed at once. Only a new column brings a new header.
class GrowingDisplay : public ResultDisplay {
 public:
  GrowingDisplay(const Console& console, bool is_live, bool is_script)
      : console_(console), is_live_(is_live), is_script_(is_script) {}

  StatusOr<std::vector<std::string>> open(const ResultShape& shape) override {
    layout_.emplace(shape.columns);
    rows_ = RowRewriter(row_shape_of(shape));
    keys_ = shape.keys;
    return std::vector<std::string>();
  }

  bool open_other(const JobSpec& job) override {
    const RowShape shape = is_script_ ? result_shape(job) : RowShape();
    if (shape.format != RowShape::Format::kCells && shape.format != RowShape::Format::kJson) return false;
    rows_ = RowRewriter(shape);
    layout_.emplace(rows_.has_records() ? Cells(1) : shape.columns);  // For records, print() replaces it.
    return true;
  }

  Status take(std::string_view bytes) override {
    for_each_complete_line(bytes, &partial_, [this](std::string line) {
      held_bytes_ += line.size();
      held_.push_back(rows_.row_of(std::move(line)));
      if (held_.size() > kMeasuredRows || held_bytes_ > kMeasuredBytes) print();
    });
    if (is_live_ && !held_.empty()) print();
    return Ok();
  }

  void show_progress(const Progress& now, ProgressLine* line) override {
    if (layout_) line->show(now);
  }

  Status finish(bool complete) override {
    if (!layout_) return Ok();
    if (!has_header_ && keys_ > 0) sort_by_key();
    if (complete || !held_.empty()) print();
    return Ok();
  }

 private:
  void sort_by_key() {
    std::multimap<std::string, std::string> sorted;
    for (const std::string& line : held_) sorted.emplace(row_order_key(line, keys_), line);
    held_.clear();
    for (auto& [key, line] : sorted) held_.push_back(std::move(line));
  }

  void print() {
    RS_CHECK(layout_.has_value(), "the display is open");
    if (rows_.columns().empty()) return;  // There was no record.
    if (rows_.has_records() && (!has_header_ || layout_->size() < rows_.columns().size())) {
      layout_.emplace(rows_.columns());
      has_header_ = false;
    }
    std::vector<Cells> rows;
    for (const std::string& line : held_) layout_->measure(rows.emplace_back(printable_cells(line, layout_->size())));
    std::string text = std::exchange(has_header_, true) ? "" : styled_header(*layout_, console_) + "\n";
    for (const Cells& row : rows) absl::StrAppend(&text, layout_->line(row), "\n");
    console_.out(text);
    held_.clear();
    held_bytes_ = 0;
  }

  const Console& console_;
  const bool is_live_, is_script_;
  RowRewriter rows_;
  size_t keys_ = 0;  // See ResultShape.
  std::optional<TableLayout> layout_;
  std::string partial_;
  std::vector<std::string> held_;
  size_t held_bytes_ = 0;
  bool has_header_ = false;  // It has been printed.
};

// Keeps the latest row of each key, or the sum of changes with weights. Between two frames the cursor rests at the top
// of the table. Drawing therefore needs no count of the lines on the screen, which a terminal changes when it is
// resized.
class LiveDisplay : public ResultDisplay {
 public:
  LiveDisplay(std::vector<StageSpec> stages, const Console& console, const ClientBackend& backend,
              bool marks_nulls = false)
      : stages_(std::move(stages)), console_(console), backend_(backend), marks_nulls_(marks_nulls) {}

  std::vector<StageSpec> final_stages() const override { return stages_; }

  StatusOr<std::vector<std::string>> open(const ResultShape& shape) override {
    RS_CHECK(shape.keys < shape.columns.size(), "the last column is an aggregate or the weight");
    keys_ = shape.keys;
    RS_RETURN_IF_ERROR(open_rows(row_shape_of(shape), shape.has_weights));
    return final_stages_ ? final_stages_->warnings() : std::vector<std::string>();
  }

  bool open_other(const JobSpec& job) override {
    const RowShape shape = result_shape(job);
    if (!writes_weights(job.sink, shape)) return false;
    failure_ = open_rows(shape, true);
    return true;
  }

  Status take(std::string_view bytes) override {
    RS_RETURN_IF_ERROR(failure_);
    RS_RETURN_IF_ERROR(add(bytes));
    const int64_t begin_ms = backend_.now_ms();
    if (begin_ms < due_ms_ || is_within_epoch_) return Ok();
    RS_RETURN_IF_ERROR(select_rows());
    const int64_t end_ms = backend_.now_ms();
    due_ms_ = end_ms + std::max(kRefreshMs, (end_ms - begin_ms) * (kRefreshShare - 1));
    draw();
    return Ok();
  }

  void show_progress(const Progress& now, ProgressLine* line) override { progress_ = line->text(now); }

  // The erasure starts after a space: from the top left corner, some terminals would move the table to the scrollback.
  void clear() override {
    if (!std::exchange(frame_, {}).empty()) console_.out("\r \x1b[J\r");
  }

  Status finish(bool /*complete*/) override {
    const bool was_shown = !frame_.empty();
    const Status selected = is_within_epoch_ ? Ok() : select_rows();
    clear();
    RS_RETURN_IF_ERROR(selected);
    if (!was_shown && rows_.empty() && row_count_ == 0) return Ok();
    std::string text;
    for (const std::string& line : table_lines(shown_.size(), 0)) absl::StrAppend(&text, line, "\n");
    if (row_count_ > shown_.size()) absl::StrAppend(&text, hidden_text(shown_.size()), "\n");
    console_.out(text);
    return Ok();
  }

 private:
  Status open_rows(const RowShape& shape, bool has_weights) {
    RS_CHECK(rows_.empty() && !changes_, "a display is opened once, before its first row");
    if (has_weights) changes_.emplace(shape, false);
    input_ = RowRewriter(shape);
    output_ = {.format = input_.has_records() ? shape.format : RowShape::Format::kCells, .columns = input_.columns()};
    if (!stages_.empty()) {
      RS_ASSIGN_OR_RETURN(planned, FinalStages::plan(stages_, output_, backend_.directory));
      output_ = final_stages_.emplace(std::move(planned)).shape();
    }
    columns_ = marks_nulls_ ? shape.columns : RowRewriter(output_).columns();
    return Ok();
  }

  Status add(std::string_view bytes) {
    changed_ |= !bytes.empty();
    if (!changes_) {
      for_each_complete_line(bytes, &partial_, [this](std::string line) {
        line = input_.row_of(std::move(line));
        std::string& row = rows_[row_order_key(line, keys_)];
        row = std::move(line);
      });
      return Ok();
    }
    is_within_epoch_ = !bytes.empty();
    changes_->add(bytes);
    if (changes_->bytes() <= kMostCurrentMiB << 20 && (is_within_epoch_ || changes_->size() <= kMostCurrentRows))
      return Ok();
    return make_error(
        ErrorId::kMemory,
        absl::StrCat("a live table can have ", grouped(kMostCurrentRows), " rows and ", kMostCurrentMiB, " MiB"),
        {{"next", "select fewer rows, or print the changes with > stdout: changes=weights"}});
  }

  // The first rows before the final stages, as records or in kResultDialect.
  std::string current_lines(uint64_t most) {
    std::string lines, partial;
    for (auto row = rows_.begin(); row != rows_.end() && most > 0; ++row, --most)
      absl::StrAppend(&lines, row->second, "\n");
    if (!changes_) return lines;
    if (input_.has_records()) return changes_->lines(most);
    for_each_complete_line(changes_->lines(most), &partial,
                           [&](std::string line) { absl::StrAppend(&lines, input_.row_of(std::move(line)), "\n"); });
    return lines;
  }

  // Sets shown_ to the first rows of the result.
  Status select_rows() {
    if (!std::exchange(changed_, false)) return Ok();
    std::string partial;
    RS_ASSIGN_OR_RETURN(lines, final_stages_ ? final_stages_->run(current_lines(UINT64_MAX))
                                             : StatusOr<std::string>(current_lines(kFinalRows)));
    shown_.clear();
    row_count_ = 0;
    RowRewriter rows(output_, marks_nulls_);
    for_each_complete_line(lines, &partial, [&](std::string line) {
      if (++row_count_ <= kFinalRows) shown_.push_back(rows.row_of(std::move(line)));
    });
    if (!final_stages_) row_count_ = changes_ ? changes_->size() : rows_.size();
    if (!rows.columns().empty()) columns_ = rows.columns();
    return Ok();
  }

  // The header and the first `count` rows. They are cut to `width` unless that is 0.
  std::vector<std::string> table_lines(size_t count, size_t width) const {
    RS_CHECK(count <= shown_.size(), "only selected rows are shown");
    TableLayout layout(columns_.empty() ? Cells(1) : columns_);  // No record has come yet.
    std::vector<Cells> rows;
    for (size_t i = 0; i < count; ++i) layout.measure(rows.emplace_back(printable_cells(shown_[i], layout.size())));
    if (width > 0) layout.fit(width);
    std::vector<std::string> lines = {styled_header(layout, console_)};
    for (const Cells& row : rows) lines.push_back(layout.line(row));
    return lines;
  }

  std::string hidden_text(size_t visible) const {
    RS_CHECK(row_count_ > visible, "some rows are hidden");
    return "… " + count_of(row_count_ - visible, "more row", "more rows");
  }

  // The last column stays empty, because terminals differ in what follows a full line.
  void draw() {
    const io::ScreenSize size = console_.screen_size();
    const auto width = static_cast<size_t>(std::max(size.columns - 1, 1));
    const size_t visible = std::min(shown_.size(), static_cast<size_t>(std::max(size.rows - 2, 0)));
    std::vector<std::string> lines = table_lines(visible, width);
    std::string footer = row_count_ > visible ? hidden_text(visible) : "";
    absl::StrAppend(&footer, footer.empty() || progress_.empty() ? "" : "  ", progress_);
    if (!footer.empty() && size.rows > 1) lines.push_back(abbreviated(footer, width));
    std::string frame = "\r";
    for (const std::string& line : lines) absl::StrAppend(&frame, line, &line == &lines.back() ? "\x1b[J" : "\x1b[K\n");
    absl::StrAppend(&frame, "\r", lines.size() > 1 ? absl::StrCat("\x1b[", lines.size() - 1, "A") : "");
    if (frame != frame_ || size.rows != size_.rows || size.columns != size_.columns) console_.out(frame);
    frame_ = std::move(frame);
    size_ = size;
  }

  const std::vector<StageSpec> stages_;
  const Console& console_;
  const ClientBackend& backend_;
  const bool marks_nulls_;
  Status failure_;  // A mistake in the final stages, which open_other() could not return.
  RowRewriter input_;
  size_t keys_ = 0;  // See ResultShape.
  std::optional<FinalStages> final_stages_;
  RowShape output_;                   // Of the final stages, or of their input if there are none.
  std::vector<std::string> columns_;  // After the final stages.
  std::string partial_;
  std::map<std::string, std::string> rows_;  // By row_order_key().
  std::optional<CurrentRows> changes_;       // In place of those, if the lines have weights.
  bool is_within_epoch_ = false;             // Only a part of its changes may have come.
  bool changed_ = false;                     // Since shown_ was selected.
  std::vector<std::string> shown_;
  size_t row_count_ = 0;  // After the final stages, including those beyond shown_.
  std::string progress_;
  std::string frame_;  // What is on the screen, if anything is.
  io::ScreenSize size_;
  int64_t due_ms_ = INT64_MIN;
};

std::unique_ptr<ResultDisplay> display_without_weights(JobSpec* job, const Console& console,
                                                       const ClientBackend& backend, bool is_script) {
  std::vector<StageSpec>& stages = job->stages;
  // A pipe may deliver its rows slowly, so they are not held back to be measured.
  const auto for_other_rows = [&]() -> std::unique_ptr<ResultDisplay> {
    if (!is_script) return nullptr;
    return std::make_unique<GrowingDisplay>(console, job->unbounded() || job->reads_stdin(), true);
  };
  if (const StatusOr<LogicalPlan> plan = bind_job(*job); plan.ok() && plan->sink().output.windowed)
    return std::make_unique<GrowingDisplay>(console, job->unbounded(), is_script);
  const auto is_stats = [](const StageSpec& stage) {
    return (stage.type() == VerbType::kAggregate || stage.type() == VerbType::kPivot) && is_new_stage(stage);
  };
  const auto is_own_stats = [&](const StageSpec& stage) { return stage.branch == 0 && is_stats(stage); };
  const auto after_stats = std::find_if(stages.rbegin(), stages.rend(), is_own_stats).base();
  if (after_stats == stages.begin()) return for_other_rows();
  if (!job->unbounded()) return std::make_unique<GrowingDisplay>(console, false, is_script);
  if (!can_redraw(console) || std::ranges::any_of(after_stats, stages.end(), &StageSpec::is_tee) ||
      !std::all_of(after_stats, stages.end(), can_be_final_stage))
    return for_other_rows();
  std::vector<StageSpec> moved(after_stats, stages.end());
  stages.erase(after_stats, stages.end());
  return std::make_unique<LiveDisplay>(std::move(moved), console, backend);
}
}  // namespace

std::unique_ptr<ResultDisplay> ResultDisplay::for_current_records(std::vector<StageSpec> stages, const Console& console,
                                                                  const ClientBackend& backend) {
  return std::make_unique<LiveDisplay>(std::move(stages), console, backend, true);
}

std::unique_ptr<ResultDisplay> ResultDisplay::for_job(JobSpec* job, const Console& console,
                                                      const ClientBackend& backend, bool is_script,
                                                      bool may_add_weights) {
  if (!console.stdout_is_terminal || !job->sink.is_stdout() || job->sink.is_table() ||
      job->sink.settings.contains("changes"))
    return nullptr;
  JobSpec plain = *job;
  std::unique_ptr<ResultDisplay> display = display_without_weights(&plain, console, backend, is_script);
  if (!may_add_weights || !needs_weights_on_terminal(plain)) {
    *job = std::move(plain);
    return display;
  }
  job->sink.settings["changes"] = "weights";
  if (!can_redraw(console)) return nullptr;  // The changes are then printed as they are.
  return std::make_unique<LiveDisplay>(take_ordering_stages(job), console, backend);
}
}  // namespace rs
