#include "connectors/file_filter.h"

#include <utility>

#include "base/check.h"
#include "format/table/cells.h"
#include "format/table/directory_columns.h"

namespace rs {
namespace {
struct StoredFileFilter {
  std::string directories;
  bool is_csv = false;
  std::vector<rows::Expression> conditions;
};
template <class Fields>
void fields_of(StoredFileFilter& filter, Fields& f) {
  f(filter.directories, filter.is_csv, filter.conditions);
}

struct FileVerdict final : rows::RowReceiver {
  Status take(const rows::RowBatch&) override {
    passed = true;
    return Ok();
  }
  Status refuse(std::string_view, const Status& why) override { return why; }
  bool passed = false;
};
}  // namespace

std::string FileFilter::encode(const DataType& directories, bool is_csv, std::vector<rows::Expression> conditions) {
  RS_CHECK(!directories.children.empty(), "the conditions are about directories");
  return conditions.empty() ? ""
                            : write_fields(StoredFileFilter{schema_text(directories), is_csv, std::move(conditions)});
}

FileFilter::FileFilter(std::string_view stored) {
  StoredFileFilter filter;
  if (!read_fields(stored, &filter)) return;
  directories_ = parse_schema(filter.directories).value_or(DataType());
  is_csv_ = filter.is_csv;
  rows::Parse parse{.format = {.kind = is_csv_ ? rows::InputFormat::Kind::kCsv : rows::InputFormat::Kind::kJson}};
  for (const DataType& column : directories_.children) {
    parse.columns.push_back({.position = program_.slots, .slot = program_.slots});
    if (!is_csv_) parse.columns.back().path = {{.name = column.name}};
    ++program_.slots;
  }
  program_.steps.emplace_back(std::move(parse));
  for (rows::Expression& condition : filter.conditions) program_.steps.emplace_back(rows::Filter{std::move(condition)});
  if (!directories_.children.empty() && rows::check_program(program_, {}).ok()) runner_.emplace(program_);
}

bool FileFilter::keeps(std::string_view path) {
  if (!runner_) return true;
  std::string line = is_csv_ ? "0" : "{\"\":0";  // The first value keeps a row of nulls from being blank.
  for (const DirectoryColumn& column : directory_columns(path, directories_)) {
    if (is_csv_)
      put_cell(column.cell, {}, &line.append(","));
    else
      line += "," + json_key_of(column) + ":" + column.json;
  }
  RS_CHECK(line.find('\n') == line.npos, "the values are one row");
  line += is_csv_ ? "\n" : "}\n";
  FileVerdict verdict;
  return !runner_->add(line, verdict).ok() || !runner_->flush(verdict).ok() || verdict.passed;
}
}  // namespace rs
