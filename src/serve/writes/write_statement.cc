#include "serve/writes/write_statement.h"

#include <algorithm>
#include <utility>

#include "serve/writes/new_rows.h"
#include "serve/writes/row_changes.h"
#include "serve/writes/write_plan.h"

namespace rs::serve {
namespace {
void infer_type(size_t parameter, const DataType& type, std::vector<WireType>* types) {
  types->resize(std::max(types->size(), parameter));
  if ((*types)[parameter - 1].element == nullptr) (*types)[parameter - 1] = wire_type_of(type);
}

// Returns the columns of the query.
StatusOr<std::vector<DataType>> infer_from_query(const std::string& text, const InputRows* input, WriteQueries* queries,
                                                 std::vector<WireType>* types) {
  RS_ASSIGN_OR_RETURN(query, queries->describe(text, input, *types));
  for (const size_t parameter : parameters_in(text))
    if (parameter <= query.parameter_types.size()) infer_type(parameter, query.parameter_types[parameter - 1], types);
  return std::move(query.columns);
}

Status infer_from_values(const WriteCommand& write, const WritePlan& plan, WriteQueries* queries,
                         std::vector<WireType>* types) {
  RS_ASSIGN_OR_RETURN(filled, plan.filled_columns(write.values[0].size()));
  bool has_nested_parameter = false;
  for (const std::vector<WrittenValue>& row : write.values) {
    for (size_t i = 0; i < row.size(); ++i) {
      if (row[i].kind == WrittenValue::Kind::kParameter)
        infer_type(row[i].parameter, plan.table()->types()[filled[i]], types);
      has_nested_parameter |= row[i].kind == WrittenValue::Kind::kExpression && row[i].sql.contains('$');
    }
  }
  return has_nested_parameter ? infer_from_query(plan.values_query(filled), nullptr, queries, types).status() : Ok();
}

StatusOr<size_t> checked_bytes(const sql::Parameter& value) {
  RS_RETURN_IF_ERROR(check_encoding(value.text));
  size_t bytes = sizeof value + value.text.size();
  for (const sql::Parameter& element : value.elements) {
    RS_ASSIGN_OR_RETURN(more, checked_bytes(element));
    bytes += more;
  }
  return bytes;
}
}  // namespace

// A query without parameters is not compiled here, because a statement that runs once would pay twice for that.
StatusOr<std::vector<DataType>> describe_write(const Command& command, WriteQueries* queries,
                                               std::vector<WireType>* types) {
  const WriteCommand& write = *command.write;
  RS_RETURN_IF_ERROR(check_encoding(command.text));
  RS_ASSIGN_OR_RETURN(table, queries->table(write.table, write.verb()));
  RS_ASSIGN_OR_RETURN(plan, WritePlan::of(write, table));
  if (write.kind == WriteCommand::Kind::kCopy) return std::vector<DataType>(plan.listed_columns());
  const auto has_open_parameter = [types](const std::string& text) {
    return std::ranges::any_of(parameters_in(text), [types](size_t parameter) {
      return parameter > types->size() || (*types)[parameter - 1].element == nullptr;
    });
  };
  const InputRows conflicts = input_of_table(*table, true), changed = input_of_table(*table, false);
  const bool inserts = write.kind == WriteCommand::Kind::kInsert;
  if (!write.values.empty()) RS_RETURN_IF_ERROR(infer_from_values(write, plan, queries, types));
  if (has_open_parameter(write.query))
    RS_RETURN_IF_ERROR(infer_from_query(write.query, nullptr, queries, types).status());
  // Otherwise a mistake after ON CONFLICT would show only when a row conflicts.
  if (const std::string query = plan.change_query();
      has_open_parameter(query) || write.on_conflict == WriteCommand::OnConflict::kUpdate)
    RS_RETURN_IF_ERROR(infer_from_query(query, inserts ? &conflicts : nullptr, queries, types).status());
  if (write.returning.empty()) return std::vector<DataType>();
  return infer_from_query(plan.returning_query(), &changed, queries, types);
}

StatusOr<Write> bind_write(const Command& command, QueryParameters parameters, std::string copied,
                           WriteQueries* queries) {
  constexpr size_t kBytesOfCommand = 1000, kExpansionOfText = 8;  // These are estimates for its parsed form.
  const auto kept = std::make_shared<const Command>(Command{.copy = command.copy, .write = command.write});
  size_t bytes =
      copied.size() + (parameters.values.empty() ? kBytesOfCommand + kExpansionOfText * command.text.size() : 0);
  for (const sql::Parameter& value : parameters.values) {
    RS_ASSIGN_OR_RETURN(more, checked_bytes(value));
    bytes += more;
  }
  RS_ASSIGN_OR_RETURN(table, queries->table(kept->write->table, kept->write->verb()));
  auto run = [kept, parameters = std::move(parameters), copied = std::move(copied), queries, first = std::move(table),
              settings = queries->settings().version()](PendingRows* rows,
                                                        const PendingRows::Committed& views) -> StatusOr<WriteResult> {
    if (queries->settings().version() != settings) return write_conflict("this one has changed a setting since");
    RS_ASSIGN_OR_RETURN(current, queries->table(kept->write->table, kept->write->verb()));
    if (current->config() != first->config()) return write_conflict("that table now has other columns");
    return change_rows(*kept, parameters, copied, queries, rows, views);
  };
  return Write{std::move(run), bytes + sizeof(Command)};
}
}  // namespace rs::serve
