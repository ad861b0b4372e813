#include "serve/writes/new_rows.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "pgwire/replies.h"
#include "rows/formats/postgres_text.h"
#include "rows/value/characters.h"
#include "rows/value/convert.h"
#include "serve/parameters.h"
#include "serve/writes/copy_reader.h"

namespace rs::serve {
namespace {
// Returns the text that PostgreSQL has for the value.
CopiedCell text_of_parameter(const sql::Parameter& value) {
  using enum DataType::Kind;
  if (value.type.kind == kNull) return std::nullopt;
  if (value.type.kind == kBlob)
    return "\\x" + absl::BytesToHexString(rows::bytes_of_blob(rows::Value::of_text(value.text)));
  if (value.type.kind != kList) return value.text;
  std::string text;
  for (const sql::Parameter& element : value.elements) {
    const CopiedCell part = text_of_parameter(element);
    absl::StrAppend(&text, text.empty() ? "" : ",",
                    part ? '"' + absl::StrReplaceAll(*part, {{"\\", "\\\\"}, {"\"", "\\\""}}) + '"' : "NULL");
  }
  return "{" + text + "}";
}

bool spells_integer(std::string_view text) {
  const absl::string_view digits = absl::StripAsciiWhitespace({text.data(), text.size()});
  const size_t first = !digits.empty() && (digits[0] == '-' || digits[0] == '+') ? 1 : 0;
  return digits.size() > first && digits.find_first_not_of("0123456789", first) == absl::string_view::npos;
}

// A cast would round a fraction or a long number, and take a word such as NA for null, unlike PostgreSQL.
Status check_text(const DataType& type, const std::string& text) {
  constexpr std::ptrdiff_t kMostDigits = 38;
  RS_RETURN_IF_ERROR(check_encoding(text));
  const auto refused = [&](const char* state, const std::string& why, const char* next) {
    return pgwire::sql_error(ErrorId::kRowRefused, state,
                             absl::StrCat("the column ", type.name, " cannot hold '",
                                          text.substr(0, rows::bytes_of_characters(text, 60)), "', which ", why),
                             next);
  };
  if (type.is_numeric() && std::ranges::count_if(text, absl::ascii_isdigit) > kMostDigits)
    return refused("22003", absl::StrCat("has more than ", kMostDigits, " digits"), "round it, or store it as text");
  const bool is_scalar =
      type.kind != DataType::Kind::kText && type.kind != DataType::Kind::kBlob && type.kind != DataType::Kind::kJson;
  const bool is_nan = absl::EqualsIgnoreCase(text, "nan") && (type.is_floating() || type.is_numeric());
  if (type.is_integer() ? spells_integer(text) : !is_scalar || is_nan || !rows::is_missing_text(text)) return Ok();
  return refused("22P02", absl::StrCat("is not a ", wire_type_of(type).sql_name()),
                 "write NULL without quotes; in a COPY, name its spelling in the option NULL");
}

// True if the text of the value, read as the column's type, gives what a cast of the value would.
bool is_read_from_text(const WrittenValue& value, const DataType& column, const QueryParameters& parameters) {
  using enum WrittenValue::Kind;
  if (value.kind == kNumber) return column.is_integer() ? spells_integer(value.text) : column.is_number();
  if (value.kind == kBoolean) return column.kind == DataType::Kind::kBoolean;
  if (value.kind != kParameter) return value.kind == kNull || value.kind == kText;
  if (value.parameter > parameters.values.size()) return false;
  const WireType& type = parameters.types[value.parameter - 1];
  const DataType::Kind kind = parameters.values[value.parameter - 1].type.kind;
  return kind == DataType::Kind::kNull || kind == DataType::Kind::kText || type.oid() == wire_type_of(column).oid() ||
         (DataType{kind}.is_integer() && column.is_number());
}

// Collects texts, which one query then converts. Its plan serves all statements that fill the same columns.
class TextRows {
 public:
  TextRows(const WritePlan& plan, std::vector<size_t> filled) : plan_(plan), filled_(std::move(filled)) {
    for (size_t i = 0; i < std::max<size_t>(filled_.size(), 1); ++i)
      input_.columns.push_back({DataType::Kind::kText, WritePlan::input_name(i)});
  }

  Status add(std::span<const CopiedCell> cells) {
    values_.assign(input_.columns.size(), {});
    for (size_t i = 0; i < cells.size(); ++i) {
      if (!cells[i]) continue;
      const std::string& text = *cells[i];
      const DataType& type = plan_.table()->types()[filled_[i]];
      RS_RETURN_IF_ERROR(check_text(type, text));
      values_[i] = rows::Value::of_text(text);
      if (type.kind != DataType::Kind::kBoolean) continue;
      RS_ASSIGN_OR_RETURN(truth, read_parameter(wire_type_of(type), text, false));  // A cast lacks `on` and `off`.
      values_[i] = rows::Value::of_text(truth.text == "true" ? "true" : "false");
    }
    return input_.add(values_);
  }

  Status convert(WriteQueries* queries, const TakeNewRow& take) {
    RS_ASSIGN_OR_RETURN(rows, queries->run(plan_.conversion_query(filled_), &input_, {}));
    input_.lines = std::string();
    return rows.for_each(take);
  }

 private:
  const WritePlan& plan_;
  const std::vector<size_t> filled_;
  InputRows input_;
  std::vector<rows::Value> values_;
};

Status rows_of_query(const std::string& query, const WritePlan& plan, const QueryParameters& parameters,
                     WriteQueries* queries, const TakeNewRow& take) {
  RS_ASSIGN_OR_RETURN(given, queries->run(query, nullptr, parameters));
  RS_ASSIGN_OR_RETURN(filled, plan.filled_columns(given.columns.size()));
  InputRows input;
  for (const DataType& type : given.columns)
    input.columns.push_back(stored_type(type).named(WritePlan::input_name(input.columns.size())));
  RS_RETURN_IF_ERROR(given.for_each([&input](std::span<const rows::Value> values) { return input.add(values); }));
  RS_ASSIGN_OR_RETURN(rows, queries->run(plan.conversion_query(filled), &input, {}));
  return rows.for_each(take);
}
}  // namespace

Status check_encoding(std::string_view text) {
  if (rows::is_strict_utf8(text) && !text.contains('\0')) return Ok();
  return pgwire::sql_error(ErrorId::kRowRefused, "22021", "a value has a zero byte, or is not valid UTF-8",
                           "if it is in another encoding, send SET client_encoding = 'LATIN1' or 'WIN1252' first");
}

Status check_constant(const WrittenValue& value, const DataType& column) {
  using enum WrittenValue::Kind;
  return value.kind == kText || (value.kind == kNumber && column.is_numeric()) ? check_text(column, value.text) : Ok();
}

Status inserted_rows(const WriteCommand& command, const WritePlan& plan, const QueryParameters& parameters,
                     WriteQueries* queries, const TakeNewRow& take) {
  if (command.values.empty()) return rows_of_query(command.query, plan, parameters, queries, take);
  RS_ASSIGN_OR_RETURN(filled, plan.filled_columns(command.values[0].size()));
  bool needs_query = false;
  for (const std::vector<WrittenValue>& row : command.values) {
    for (size_t i = 0; i < row.size(); ++i) {
      RS_RETURN_IF_ERROR(check_constant(row[i], plan.table()->types()[filled[i]]));
      needs_query |= !is_read_from_text(row[i], plan.table()->types()[filled[i]], parameters);
    }
  }
  if (needs_query) return rows_of_query(plan.values_query(filled), plan, parameters, queries, take);
  TextRows rows(plan, std::move(filled));
  for (std::vector<CopiedCell> cells; const std::vector<WrittenValue>& row : command.values) {
    cells.clear();
    for (const WrittenValue& value : row)
      cells.push_back(value.kind == WrittenValue::Kind::kParameter
                          ? text_of_parameter(parameters.values[value.parameter - 1])
                      : value.kind == WrittenValue::Kind::kNull ? CopiedCell()
                                                                : value.text);
    RS_RETURN_IF_ERROR(rows.add(cells));
  }
  return rows.convert(queries, take);
}

Status copied_rows(std::string_view data, const CopyOptions& options, const WritePlan& plan, WriteQueries* queries,
                   const TakeNewRow& take) {
  RS_ASSIGN_OR_RETURN(filled, plan.filled_columns(plan.listed_columns()));
  std::vector<WireType> types;
  for (const size_t column : filled) types.push_back(wire_type_of(plan.table()->types()[column]));
  const ClientEncoding encoding = queries->settings().encoding();
  const bool is_binary = options.format == CopyOptions::Format::kBinary;
  TextRows rows(plan, filled);
  std::vector<CopiedCell> texts;
  RS_RETURN_IF_ERROR(read_copied_rows(data, options, types.size(), [&](std::span<const CopiedCell> cells) -> Status {
    if (!is_binary && encoding == ClientEncoding::kUtf8) return rows.add(cells);
    texts.clear();
    for (const CopiedCell& cell : cells) {
      RS_ASSIGN_OR_RETURN(value,
                          read_parameter(is_binary ? types[texts.size()] : WireType(), cell, is_binary, encoding));
      texts.push_back(text_of_parameter(value));
    }
    return rows.add(texts);
  }));
  return rows.convert(queries, take);
}
}  // namespace rs::serve
