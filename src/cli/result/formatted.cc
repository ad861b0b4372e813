#include "cli/result/formatted.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "cli/client/screen.h"
#include "cli/format.h"
#include "cli/json.h"
#include "cli/notes.h"
#include "cli/result/changing_result.h"
#include "cli/result/layout.h"
#include "cli/result/records.h"
#include "embedded/run_advice.h"
#include "embedded/sole_path.h"
#include "format/json/text.h"
#include "format/table/cells.h"
#include "operators/verb.h"
#include "plan/bind/markdown_table.h"
#include "plan/bind/stage_output.h"
#include "plan/plan.h"
#include "plan/syntax/compiled_stage.h"
#include "plan/syntax/job_text.h"
#include "rows/expr/printer.h"

namespace rs {
namespace {
constexpr size_t kHeldRecords = 10'000, kHeldRecordBytes = size_t{4} << 20;  // They decide the columns and the widths.
constexpr size_t kRowsAtEachEnd = 20, kWidestTypeName = 30;

struct ResultFacts {
  std::vector<DataType> columns;  // It is empty if only the input can tell.
  bool is_live = false;           // Rows are printed as they come.
  bool may_end = true;
  bool has_weights = false;
};

// A limit ends a live job only if all results pass through it. On rows that change, it is planned as a ranking instead.
bool ends_at_limit(const JobSpec& job) {
  const StatusOr<JobPlan> plan = plan_job(job, {}, {});
  if (!plan.ok()) return false;
  const Graph& graph = plan->segments.front();
  for (uint32_t task = 0; task < graph.tasks.size(); ++task)
    if (facts_of(graph.tasks[task].fold).can_complete && is_on_every_path(graph, TaskId(task))) return true;
  return false;
}

// Splits the output into records, and knows their columns.
class RecordDisplay : public ResultDisplay {
 public:
  RecordDisplay(ResultFacts facts, const ResultStyle& style, const Console& console)
      : facts_(std::move(facts)), style_(style), console_(console) {}

  StatusOr<std::vector<std::string>> open(const ResultShape& shape) final {
    begin({shape.columns.begin(), shape.columns.end() - (shape.has_weights ? 1 : 0)});
    return std::vector<std::string>();
  }

  bool open_other(const JobSpec& job) final {
    if (style_.format == ResultFormat::kPython) facts_.may_end = !never_ends(job) || ends_at_limit(job);
    begin(facts_.columns.empty() ? result_shape(job).columns : Cells());
    return true;
  }

  // `names` are used if the compiler knew none.
  void begin(const Cells& names) {
    if (std::exchange(is_open_, true)) return;
    if (facts_.columns.empty())
      for (const std::string& name : names) facts_.columns.push_back({.name = name});
    if (facts_.has_weights && !facts_.columns.empty()) facts_.columns.push_back({DataType::Kind::kInt64, "weight"});
    for (const DataType& column : facts_.columns) reader_.column_named(column.name);
    // On a terminal, the first rows decide the widths of a table's header.
    if (facts_.is_live && !(style_.format == ResultFormat::kTable && console_.stdout_is_terminal)) print();
  }

  Status take(std::string_view bytes) final {
    for_each_complete_line(bytes, &partial_, [this](std::string record) { hold(std::move(record)); });
    if (facts_.is_live && !held_.empty()) print();
    const std::error_code fault = console_.out_fault();
    if (!fault) return Ok();
    return make_error(ErrorId::kUnsaid, "could not write to standard output: " + fault.message(),
                      {{"next", "free space on that device, or redirect the output elsewhere"}});
  }

  void show_progress(const Progress& now, ProgressLine* line) final { line->show(now); }

  Status finish(bool complete) final {
    if (!is_open_ || (!complete && count_ == 0)) return Ok();
    print();
    if (style_.has_summary) {
      const std::string shown = omitted_ > 0 ? ", " + grouped(count_ - omitted_) + " shown" : "";
      console_.out(absl::StrCat("(", count_of(count_, "row", "rows"), complete ? "" : " so far", shown, ")\n"));
    }
    return Ok();
  }

 protected:
  // Returns the text for the records in held_, after a header if one is due.
  virtual std::string held_text() = 0;

  void find_columns() {
    for (const std::string& record : held_) reader_.values_of(record);
  }
  // The place of a held record in the whole result, from 1.
  uint64_t number_of(size_t held) const {
    return count_ - held_.size() + held + 1 - (held < kRowsAtEachEnd ? omitted_ : 0);
  }
  bool follows_gap(size_t held) const { return omitted_ > 0 && held == kRowsAtEachEnd; }

  ResultFacts facts_;
  const ResultStyle style_;
  const Console& console_;
  RecordReader reader_;
  std::deque<std::string> held_;

 private:
  void hold(std::string record) {
    ++count_;
    held_bytes_ += record.size();
    held_.push_back(std::move(record));
    if (!style_.elides || facts_.is_live) {
      if (held_.size() >= kHeldRecords || held_bytes_ >= kHeldRecordBytes) print();
    } else if (held_.size() > 2 * kRowsAtEachEnd) {
      held_.erase(held_.begin() + kRowsAtEachEnd);
      ++omitted_;
    }
  }

  void print() {
    console_.out(held_text());
    held_.clear();
    held_bytes_ = 0;
  }

  bool is_open_ = false;
  std::string partial_;
  size_t held_bytes_ = 0;
  uint64_t count_ = 0, omitted_ = 0;
};

class TableOfRecords final : public RecordDisplay {
 public:
  using RecordDisplay::RecordDisplay;

 private:
  std::string held_text() override {
    std::vector<Cells> rows;
    for (const std::string& record : held_) {
      Cells& row = rows.emplace_back();
      for (const std::string_view value : reader_.values_of(record)) row.push_back(printable(marked_value(value)));
    }
    if (reader_.columns().empty()) return "";
    for (Cells& row : rows) row.resize(reader_.columns().size(), "NULL");
    return style_.is_expanded ? expanded_text(rows) : aligned_text(rows);
  }

  Cells type_names() const {
    Cells names(reader_.columns().size(), "any");
    for (size_t i = 0; i < std::min(names.size(), facts_.columns.size()); ++i) {
      const DataType& type = facts_.columns[i];
      const std::string name =
          type.is_timestamp() || type.is_time_of_day() ? data_type_text({type.kind}) : printable(sql_type_name(type));
      names[i] = abbreviated(absl::AsciiStrToLower(name), kWidestTypeName);
    }
    return names;
  }

  // Only a new column brings a new header.
  std::string aligned_text(const std::vector<Cells>& rows) {
    const bool has_new_columns = !layout_ || layout_->size() < reader_.columns().size();
    if (has_new_columns) layout_.emplace(reader_.columns());
    if (style_.has_summary) layout_->widen(type_names());
    for (const Cells& row : rows) layout_->measure(row);
    const bool is_bold = console_.stdout_is_terminal && console_.may_colour();
    std::string header = absl::StrCat(is_bold ? "\x1b[1m" : "", layout_->header(), is_bold ? "\x1b[0m\n" : "\n");
    if (style_.has_summary) absl::StrAppend(&header, layout_->line(type_names()), "\n", layout_->rule(), "\n");
    std::string text = has_new_columns ? header : "";
    for (size_t i = 0; i < rows.size(); ++i) {
      if (follows_gap(i)) absl::StrAppend(&text, layout_->line(Cells(layout_->size(), "…")), "\n");
      absl::StrAppend(&text, layout_->line(rows[i]), "\n");
    }
    return text;
  }

  std::string expanded_text(const std::vector<Cells>& rows) const {
    const Cells types = type_names();
    Cells names;
    TableLayout layout(Cells(3));
    for (const std::string& name : reader_.columns()) names.push_back(printable(name));
    for (size_t column = 0; column < names.size(); ++column) layout.widen({names[column], types[column], ""});
    std::string text;
    for (size_t i = 0; i < rows.size(); ++i) {
      absl::StrAppend(&text, follows_gap(i) ? "…\n" : "", "-- row ", grouped(number_of(i)), "\n");
      for (size_t column = 0; column < names.size(); ++column)
        absl::StrAppend(&text, layout.line({names[column], types[column], rows[i][column]}), "\n");
    }
    return text;
  }

  std::optional<TableLayout> layout_;
};

// CSV, TSV and Markdown, which have one header.
class LinesOfRecords final : public RecordDisplay {
 public:
  using RecordDisplay::RecordDisplay;

 private:
  std::string held_text() override {
    std::string text;
    if (width_ == 0) {
      find_columns();
      width_ = reader_.columns().size();
      if (width_ == 0) return text;
      put_header(&text);
    }
    for (const std::string& record : held_) put_row(reader_.values_of(record), &text);
    if (reader_.columns().size() > width_ && !std::exchange(has_warned_, true))
      console_.err(warning_line("only later records have the column `" + printable(reader_.columns()[width_]) +
                                    "`, so it is not printed; list the columns in SELECT, or use --format json",
                                style_.warns_in_json));
    return text;
  }

  void put_header(std::string* text) const {
    Cells names;
    for (const std::string& name : reader_.columns()) names.push_back(json_text(name));
    put_row({names.begin(), names.end()}, text);
    if (style_.format != ResultFormat::kMarkdown) return;
    for (size_t i = 0; i < width_; ++i)
      *text += i < facts_.columns.size() && facts_.columns[i].is_number() ? "|--:" : "|---";
    *text += "|\n";
  }

  // As in a csv: sink, text that a spreadsheet would evaluate gets an apostrophe.
  void put_row(const std::vector<std::string_view>& values, std::string* text) const {
    const char separator = style_.format == ResultFormat::kCsv ? ',' : '\t';
    for (size_t i = 0; i < width_; ++i) {
      const std::string_view value = i < values.size() ? values[i] : "null";
      if (style_.format == ResultFormat::kMarkdown) {
        absl::StrAppend(text, "| ", printable(markdown_cell(marked_value(value))), i + 1 < width_ ? " " : " |");
        continue;
      }
      if (i > 0) *text += separator;
      const size_t begin = text->size();
      put_file_cell(text_of_value(value), separator, value.starts_with('"'), text);
      // That function knows no line feeds. Most readers skip an empty line, so a lone null is quoted too.
      const bool has_bare_break = text->find('\n', begin) != text->npos && (*text)[begin] != '"';
      if (has_bare_break || value == "\"\"" || (width_ == 1 && value == "null")) text->insert(begin, "\"") += '"';
    }
    *text += '\n';
  }

  size_t width_ = 0;  // Zero until the header has been printed.
  bool has_warned_ = false;
};

// Each object has all columns that are known so far, in their order.
class JsonOfRecords final : public RecordDisplay {
 public:
  using RecordDisplay::RecordDisplay;

 private:
  std::string held_text() override {
    std::string text;
    for (const std::string& record : held_) {
      const std::vector<std::string_view>& values = reader_.values_of(record);
      while (keys_.size() < values.size()) keys_.push_back(json_text(reader_.columns()[keys_.size()]) + ":");
      text += '{';
      for (size_t i = 0; i < values.size(); ++i) {
        text.append(i > 0 ? "," : "").append(keys_[i]);
        put_strict_json(values[i], &text);
      }
      text += "}\n";
    }
    return text;
  }

  Cells keys_;
};

std::string type_json(const DataType& type) {
  const std::string notation = data_type_text(type);
  Cells children;
  for (const DataType& child : type.children) children.push_back(type_json(child));
  JsonObject object;
  object.text("name", type.name).text("sql", sql_type_name(type));
  object.text("kind", notation.substr(0, notation.find_first_of("(?")));
  object.number("precision", static_cast<uint64_t>(type.precision)).number("scale", static_cast<uint64_t>(type.scale));
  return object.array("children", absl::StrJoin(children, ",")).str();
}

class RecordsForPython final : public RecordDisplay {
 public:
  using RecordDisplay::RecordDisplay;

 private:
  std::string held_text() override {
    std::string text;
    if (!std::exchange(has_header_, true)) {
      Cells columns;
      for (const DataType& column : facts_.columns) columns.push_back(type_json(column));
      JsonObject header;
      header.array("columns", absl::StrJoin(columns, ",")).boolean("live", facts_.is_live);
      text = header.boolean("ends", facts_.may_end).boolean("changes", facts_.has_weights).str() + "\n";
    }
    for (const std::string& record : held_) absl::StrAppend(&text, record, "\n");
    return text;
  }

  bool has_header_ = false;
};

std::unique_ptr<RecordDisplay> display_of_records(ResultFacts facts, const ResultStyle& style, const Console& console) {
  RS_CHECK(style.has_format(), "the default form needs no records");
  if (style.format == ResultFormat::kTable) return std::make_unique<TableOfRecords>(std::move(facts), style, console);
  if (style.format == ResultFormat::kJson) return std::make_unique<JsonOfRecords>(std::move(facts), style, console);
  if (style.format == ResultFormat::kPython)
    return std::make_unique<RecordsForPython>(std::move(facts), style, console);
  return std::make_unique<LinesOfRecords>(std::move(facts), style, console);
}

// The `sort` that gives the current rows the order of the last ORDER BY, if there is one.
std::vector<StageSpec> stages_for_order(const sql::CompiledQuery& compiled) {
  if (compiled.display_order.empty()) return {};
  ListArguments keys;
  for (const sql::DisplayKey& key : compiled.display_order)
    keys.items.push_back({.value = rows::column_syntax({compiled.columns.at(key.column).name}, true),
                          .descending = key.descending ? std::optional(true) : std::nullopt});
  return {compiled_stage("sort", std::move(keys))};
}
}  // namespace

// With types=, the sink keeps NaN and the infinities.
void write_records(const Rules& rules, JobSpec* job) {
  RS_CHECK(job->sink.is_stdout() && !job->sink.is_table(), "the script has not chosen a format");
  job->sink.json = true;
  job->sink.options.emplace("types", "");
  if (rules.shows_all_values) job->sink.options.emplace("limits", "none");
  job->text = one_line(*job);
}

bool writes_records(const JobSpec& job) {
  return job.sink.is_stdout() && job.sink.json && job.sink.options.contains("types");
}

std::unique_ptr<ResultDisplay> formatted_display(const JobSpec& job, const sql::CompiledQuery& compiled,
                                                 const ResultStyle& style, const Console& console,
                                                 const ClientBackend& backend) {
  RS_CHECK(writes_records(job), "the job was compiled for a format");
  const bool has_weights = job.sink.settings.contains("changes"), is_table = style.format == ResultFormat::kTable;
  if (has_weights && is_table && can_redraw(console))
    return ResultDisplay::for_current_records(stages_for_order(compiled), console, backend);
  // A pipe may deliver its rows slowly, so they are held back only where nobody watches a table.
  const bool follows_pipe = job.reads_stdin() && (!is_table || console.stdout_is_terminal);
  return display_of_records(
      {.columns = compiled.columns, .is_live = job.unbounded() || follows_pipe, .has_weights = has_weights}, style,
      console);
}

std::unique_ptr<ResultDisplay> open_record_display(std::vector<DataType> columns, const ResultStyle& style,
                                                   const Console& console) {
  std::unique_ptr<RecordDisplay> display = display_of_records({std::move(columns)}, style, console);
  display->begin({});
  return display;
}

Status print_records(std::vector<DataType> columns, std::string_view records, const ResultStyle& style,
                     const Console& console) {
  const std::unique_ptr<ResultDisplay> display = open_record_display(std::move(columns), style, console);
  RS_RETURN_IF_ERROR(display->take(records));
  return display->finish(true);
}
}  // namespace rs
