#include "spark/stages/tables.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "connectors/table_shape.h"
#include "format/parquet/options.h"
#include "format/table/marks.h"
#include "format/text/python_text.h"
#include "spark/stages/steps.h"

namespace rs::spark {
namespace {
void reorder_files(const ReadTable& table, Frame* frame) {
  std::vector<std::string> orders;
  for (size_t file = 0; file < table.syntax.orders.size(); ++file)
    if (const std::vector<uint32_t>& order = table.syntax.orders[file]; !order.empty())
      orders.push_back(absl::StrCat(file, ": [", absl::StrJoin(order, ", "), "]"));
  if (!orders.empty())
    frame->assign("reordered",
                  {frame->variable, "{" + absl::StrJoin(orders, ", ") + "}" + dialect_arguments(table.rows.dialect)});
}

class ResultTranslator {
 public:
  ResultTranslator(const JobSpec& job, const LogicalNode& sink, Frame* frame)
      : job_(job), sink_(sink), frame_(*frame), stages_(frame->stages), line_(frame->line) {}

  Status translate() {
    put_order();
    if (!job_.sink.partitions.empty()) take_partition();
    if (job_.sink.csv) RS_RETURN_IF_ERROR(take_cells());
    if (job_.sink.scheme == "kafka") RS_RETURN_IF_ERROR(add_message_key());
    if (job_.sink.is_container() && job_.rules().has_final_types) {
      RS_ASSIGN_OR_RETURN(options, decode_parquet_options(sink_.layout.parquet));
      stages_.planned_types = options.preferred;
    }
    if (job_.sink.is_container() && line_.has_known_members()) {
      add_columns();
    } else {
      if (job_.sink.is_container()) stages_.form = ResultForm::kRecords;
      selected_.insert(selected_.begin(), aliased(job_.sink.csv ? csv_line() : line_of(line_), "line"));
    }
    if (selected_ != std::vector<std::string>{"\"line\""} || frame_.has_other_columns())
      frame_.apply("select", selected_);
    stages_.keeps_order = frame_.in_input_order;
    stages_.is_sorted = frame_.is_sorted;
    return Ok();
  }

 private:
  // The order of many files or of a topic's partitions cannot be seen.
  void put_order() {
    const bool is_one_output = job_.sink.is_stdout() || (job_.sink.is_local_file() && job_.sink.partitions.empty() &&
                                                         !job_.sink.path.ends_with('/'));
    if (frame_.pending_order.empty() || !is_one_output) return;
    if (frame_.phase == Frame::Phase::kStream) frame_.phase = Frame::Phase::kMicroBatch;
    if (frame_.phase == Frame::Phase::kFinite) frame_.drop_unused_columns(frame_.pending_order);
    frame_.depend_on_order();
  }

  void take_partition() {
    RS_CHECK(line_.parts.size() >= 2, "the partition precedes the row");
    const Value directory = value_of(line_.parts[0]);  // It begins with a slash.
    selected_.push_back(aliased(call(Type::kText, "F.substr", {directory.code, "F.lit(2)"}), kPartitionColumn));
    line_.parts.erase(line_.parts.begin());
    if (!job_.sink.csv) line_ = Datum(line_.parts[0]);
  }

  // A record of the source reaches the sink as one text.
  Status take_cells() {
    const auto* const table = options_of<WriteTable>(*sink_.verb);
    RS_CHECK(table != nullptr, "a csv: sink has its writer");
    writer_ = table->rows;
    stages_.header = exact_header(table->names, writer_.separator, writer_.guards_formulas);
    if (line_.kind == Datum::Kind::kRow) return Ok();
    const size_t width = sink_.layout.columns.size();
    rows::Parse parse{.format = {.kind = rows::InputFormat::Kind::kCsv, .dialect = writer_.dialect}};
    StepOptions options;
    for (uint32_t position = 0; position < width; ++position) {
      parse.columns.push_back({.position = position, .slot = position + 1});
      options.names[position + 1] = sink_.layout.columns[position];
    }
    if (job_.source.table && job_.source.table->ragged) ragged_line_ = line_of(line_);
    std::vector<Datum> slots(width + 1, line_);
    RS_RETURN_IF_ERROR(translate_parse(parse, options, &frame_, slots));
    line_ = {.kind = Datum::Kind::kRow, .parts = {slots.begin() + 1, slots.end()}};
    return Ok();
  }

  Value csv_line() const {
    std::vector<std::string> arguments = {python_strs(sink_.layout.columns), python_str({&writer_.separator, 1})};
    for (const Datum& part : line_.parts) {
      const Value value = value_of(part);
      const bool is_number =
          value.type == Type::kInteger || value.type == Type::kDecimal || value.type == Type::kNumber;
      const std::string text = as_text(value).argument();
      arguments.push_back(is_number
                              ? text
                              : absl::StrCat("file_cell(", text, dialect_arguments({.separator = writer_.separator}),
                                             writer_.guards_formulas ? ")" : ", guard=False)"));
    }
    Value row = call(Type::kText, "marked_row", arguments);
    if (!ragged_line_) return row;
    return call(Type::kText, "with_extra_cells",
                {row.code, ragged_line_->argument(), absl::StrCat(line_.parts.size()), arguments[1],
                 (writer_.guards_formulas ? "True" : "False") + dialect_arguments(writer_.dialect)});
  }

  void add_columns() {
    stages_.form = ResultForm::kColumns;
    std::vector<std::string> columns;
    for (size_t i = 0; i < line_.parts.size(); ++i) {
      const bool is_nested = line_.parts[i].kind == Datum::Kind::kNested;
      Value value = is_nested ? line_.parts[i].value : storable(value_of(line_.parts[i]));
      if (value.type == Type::kCell && value.mark == DecimalMark::kComma)
        value = call(Type::kCell, "with_point_in_numbers", {value.argument()});
      stages_.columns.push_back({line_.names[i], value.type, is_nested});
      columns.push_back(aliased(value, line_.names[i]));
    }
    selected_.insert(selected_.begin(), columns.begin(), columns.end());
  }

  // The rules are those of KafkaMessageMaker::for_sink().
  Status add_message_key() {
    const Settings& settings = job_.sink.settings;
    const std::string given = settings.contains("key") ? settings.at("key") : "";
    if (given == "none" || (settings.contains("format") && settings.at("format") == "envelope")) return Ok();
    std::vector<std::string> names = absl::StrSplit(given, ',', absl::SkipEmpty());
    if (given.empty()) {
      RS_ASSIGN_OR_RETURN(shape, decode_table_shape(sink_.layout.table_shape));
      names = std::move(shape.key);
      std::erase_if(names, [](const std::string& name) { return name == "window_start" || name == "window_end"; });
    }
    if (names.empty()) return Ok();
    std::vector<std::string> parts;
    Value key;
    for (const std::string& name : names) {
      RS_ASSIGN_OR_RETURN(part, key_part(name));
      key = as_text(part);
      parts.push_back(key.argument());
    }
    selected_.push_back(aliased(names.size() == 1 ? key : call(Type::kText, "message_key", parts), kKeyColumn));
    stages_.has_key = true;
    return Ok();
  }

  StatusOr<Value> key_part(const std::string& name) {
    if (job_.sink.json) {
      rows::Parse parse{.from = 1, .columns = {{.slot = 2}}};
      for (const absl::string_view step : absl::StrSplit(name, '.'))
        parse.columns[0].path.push_back({std::string(step)});
      std::vector<Datum> slots(3, line_);
      RS_RETURN_IF_ERROR(translate_parse(parse, {}, &frame_, slots));
      return value_of(slots[2]);
    }
    size_t number = 0;
    if (const auto found = std::ranges::find(sink_.layout.columns, name); found != sink_.layout.columns.end())
      number = static_cast<size_t>(found - sink_.layout.columns.begin()) + 1;
    else if (!absl::SimpleAtoi(name, &number) || number == 0)
      return make_error(ErrorId::kNoColumn, "key=" + name + ": the result has no such column",
                        {{"next", "name a column of a json: or csv: result, or number a field between tabs: key=1"}});
    if (job_.sink.csv) return number <= line_.parts.size() ? value_of(line_.parts[number - 1]) : Value();
    const std::string line = "byte_view(" + line_of(line_).code + ")";
    return computed(Type::kText,
                    absl::StrCat("from_byte_view(F.split_part(", line, ", F.lit(\"\\t\"), F.lit(", number, ")))"));
  }

  const JobSpec& job_;
  const LogicalNode& sink_;
  Frame& frame_;
  Stages& stages_;
  Datum line_;
  WriteRows writer_;
  std::optional<Value> ragged_line_;  // A whole row of the source, which may have more cells than the header.
  std::vector<std::string> selected_;
};
}  // namespace

Status translate_table_reader(const ReadTable& table, bool refuses_long_rows, Frame* frame) {
  const ReadRows& rows = table.rows;
  const RowSyntax& syntax = table.syntax;
  if (syntax.backslashes)
    return cannot_translate("its CSV has backslash escapes",
                            "if a backslash is ordinary text, add escape=none; or convert the file with `> csv:FILE`");
  std::vector<std::string> arguments = {frame->variable};
  if (rows.encoding != Encoding::kAuto)
    arguments.emplace_back(rows.encoding == Encoding::kUtf8 ? "\"utf-8\"" : "\"windows-1252\"");
  frame->assign("decoded", arguments);
  if (!syntax.skipped.empty()) frame->apply("where", {"~F.col(\"line\").isin(" + python_strs(syntax.skipped) + ")"});
  const std::string comment = syntax.comment == '\0' ? "" : python_str({&syntax.comment, 1});
  if (syntax.has_fields) frame->assign("without_directives", {frame->variable, python_strs(rows.names)});
  if (syntax.spaces) frame->assign("separated_by_tabs", {frame->variable, absl::StrCat(rows.names.size())});
  if (!comment.empty() && !syntax.guessed_comment && !syntax.has_fields)
    frame->apply("where", {"~F.col(\"line\").startswith(" + comment + ")"});
  if (rows.names.empty()) {
    frame->assign("json_records", {frame->variable});
    frame->has_records = true;
    return Ok();
  }
  reorder_files(table, frame);
  frame->cells = frame->new_column("cells");
  frame->cell_dialect = rows.dialect;
  frame->cell_count = rows.ragged ? 0 : rows.names.size();
  RS_CHECK(frame->cells == "cells", "csv_records() names the column");
  frame->assign(
      "csv_records",
      {frame->variable, absl::StrCat(python_strs(rows.names), dialect_arguments(rows.dialect),
                                     rows.has_header ? "" : ", header=False", rows.ragged ? ", ragged=True" : "",
                                     !comment.empty() && syntax.guessed_comment ? ", comment=" + comment : "")});
  if (refuses_long_rows) frame->assign("without_long_rows", {frame->variable, absl::StrCat(rows.names.size())});
  if (rows.encoding == Encoding::kUtf8) frame->cells.reset();  // These cells have lost any bytes that are not UTF-8.
  return Ok();
}

void translate_row_check(const ReadRows& check, Frame* frame) {
  RS_CHECK(check.only_checks, "it follows a stage that edits rows");
  frame->assign("with_cells", {frame->variable, "\"line\"",
                               absl::StrCat(python_str(frame->new_column("edited")), ", width=",
                                            check.ragged ? 0 : check.names.size(), dialect_arguments(check.dialect))});
}

Status translate_result(const JobSpec& job, const LogicalNode& sink, Frame* frame) {
  return ResultTranslator(job, sink, frame).translate();
}
}  // namespace rs::spark
