#include "serve/api_query.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "api/inspection_service.h"
#include "api/json.h"
#include "api/problem.h"
#include "base/error.h"
#include "format/table/marks.h"
#include "pgwire/replies.h"
#include "plan/served_script.h"
#include "rows/expr/caret.h"
#include "serve/script_graph.h"
#include "serve/writes/write_statement.h"

namespace rs::serve {
namespace {
constexpr size_t kApiSentBytes = 64u << 10;

std::string json_line(const Json& object) { return object.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"; }

// The result is null if the value is.
Json cell_of_table(const DataType& column, const rows::Value& value, ValueWriter* writer) {
  if (value.is_null()) return {};
  std::string text;
  if (!writer->write(wire_type_of(column), value, false, &text)) text = value.text();
  return text;
}

Status send_table(const std::vector<DataType>& columns, SpooledRows* rows, uint64_t most_rows, Client* client) {
  const Settings settings(false);
  ValueWriter writer(&settings);
  Json table = {{"format", "columns"}, {"columns", Json::array()}, {"rows", Json::array()}, {"more", false}};
  for (const DataType& column : columns) table["columns"].push_back(column_json(column));
  for (std::vector<rows::Value> row; table["more"] == false;) {
    RS_ASSIGN_OR_RETURN(next, rows->next(&row));
    if (next != ResultRows::Next::kRow) break;
    table["more"] = table["rows"].size() == most_rows;
    Json cells = Json::array();
    for (size_t i = 0; i < row.size() && i < columns.size(); ++i)
      cells.push_back(cell_of_table(columns[i], row[i], &writer));
    if (table["more"] == false) table["rows"].push_back(std::move(cells));
  }
  return client->send("200\n" + json_line(table));
}

// The last line tells the reader that it has got all rows.
Status send_all_rows(const std::vector<DataType>& columns, SpooledRows* rows, Client* client) {
  Json described = Json::array();
  for (const DataType& column : columns) described.push_back({{"name", column.name}, {"type", data_type_text(column)}});
  std::string out = "200\n" + json_line({{"columns", described}});
  for (uint64_t count = 0;; ++count) {
    RS_ASSIGN_OR_RETURN(line, rows->next_line());
    if (line.empty()) return client->send(out + json_line({{"rows", count}}));
    out.append(R"({"row":)").append(line).append("}\n");
    if (out.size() >= kApiSentBytes) RS_RETURN_IF_ERROR(client->send(std::exchange(out, {})));
  }
}

// The cells are those of a table, guarded and quoted as a csv: sink does it. Only an empty text differs from null.
Status send_csv(const std::vector<DataType>& columns, SpooledRows* rows, Client* client) {
  const Settings settings(false);
  ValueWriter writer(&settings);
  std::vector<std::string> names;
  names.reserve(columns.size());
  for (const DataType& column : columns) names.push_back(column.name);
  std::string out = "200\n" + exact_header(names, ',', true);
  for (std::vector<rows::Value> row;; out += '\n') {
    if (out.size() >= kApiSentBytes) RS_RETURN_IF_ERROR(client->send(std::exchange(out, {})));
    RS_ASSIGN_OR_RETURN(next, rows->next(&row));
    if (next != ResultRows::Next::kRow) return client->send(out + kEndOfCsv);
    for (size_t i = 0; i < row.size() && i < columns.size(); ++i) {
      const Json cell = cell_of_table(columns[i], row[i], &writer);
      const std::string text = cell.is_null() ? "" : cell.get<std::string>();
      const CellPlace place = i > 0 ? CellPlace::kLater : columns.size() == 1 ? CellPlace::kOnly : CellPlace::kFirst;
      if (i > 0) out += ',';
      put_exact_cell(text, place, ',', true, (text.empty() && !cell.is_null()) || text.contains('\n'), &out);
    }
  }
}

Status send_graph(Database* database, Client* client) {
  RS_ASSIGN_OR_RETURN(snapshot, database->snapshot());
  RS_ASSIGN_OR_RETURN(catalog, Catalog::of(database->catalog().database, snapshot.get()));
  const Json graph = script_graph(read_description(snapshot->description()).script, catalog, snapshot->header(),
                                  database->read_status());
  snapshot.reset();  // A slow client must not hold it.
  return client->send("200\n" + json_line(graph));
}

Status send_result(const pgwire::BackendStart& start, const std::vector<DataType>& columns, SpooledRows* rows,
                   Client* client) {
  if (start.kind == pgwire::BackendStart::Kind::kTable) return send_table(columns, rows, start.most_rows, client);
  if (start.kind == pgwire::BackendStart::Kind::kCsv) return send_csv(columns, rows, client);
  return send_all_rows(columns, rows, client);
}

// The statements are one transaction. The result has the rows of the last one, or else a tag for each.
Status send_writes(const pgwire::BackendStart& start, std::string_view text, Database* database, Client* client) {
  const Settings settings(start.may_change);
  PlanCache plans(database, &settings);
  WriteQueries queries(database, &settings, &plans);
  WriteTransaction transaction(database);
  std::vector<std::vector<std::string>> tags;
  std::vector<DataType> columns;
  Spool returned = database->new_spool();
  RS_RETURN_IF_ERROR(database->compute(kMaxStatementNs, [&]() -> Status {
    size_t at = 0;
    for (StatusOr<Command> next = next_command(text, &at); !next.ok() || next->kind != Command::Kind::kEmpty;) {
      RS_ASSIGN_OR_RETURN(command, std::exchange(next, next_command(text, &at)));
      if (!command.write || command.copy)
        return make_error(ErrorId::kReadOnlyViews, "only INSERT, UPDATE and DELETE can be sent together here",
                          {{"next", "send other statements by themselves, and use psql for COPY FROM"}});
      std::vector<WireType> types;
      RS_ASSIGN_OR_RETURN(described, describe_write(command, &queries, &types));
      RS_ASSIGN_OR_RETURN(write, bind_write(command, {}, "", &queries));
      const bool is_last = next.ok() && next->kind == Command::Kind::kEmpty;
      RS_ASSIGN_OR_RETURN(result, is_last && tags.empty() ? transaction.add_and_commit(std::move(write))
                                                          : transaction.add(std::move(write)));
      tags.push_back({result.tag});
      columns = std::move(described);
      if (is_last) RS_RETURN_IF_ERROR(returned.append(result.returned.value_or("")));
    }
    return transaction.commit();
  }));
  SpooledRows rows(std::move(returned));
  if (!columns.empty()) return send_result(start, columns, &rows, client);
  if (const std::string warning = transaction.take_warning(); !warning.empty()) tags.push_back({"warning: " + warning});
  return send_result(start, {{DataType::Kind::kText, "change"}}, rows_of_texts(*database, tags, "change").get(),
                     client);
}

Status with_column(const Status& error, std::string_view text, size_t begin) {
  const std::optional<rows::PlacedError> placed = rows::placed_error(error);
  if (!placed) return error;
  return make_error(
      placed->id, placed->message,
      {{"where", absl::StrCat("character ", position_in(text, begin + placed->offset))}, {"next", placed->next}});
}
}  // namespace

Status answer_api_query(const pgwire::BackendStart& start, std::string_view text, Database* database, Client* client) {
  if (start.kind == pgwire::BackendStart::Kind::kGraph) return send_graph(database, client);
  size_t end = 0;
  const Command first = next_command(text, &end).value_or(Command());
  if (first.kind == Command::Kind::kChange || first.kind == Command::Kind::kExplainChange) {
    database->begin_statement(kNever);
    RS_ASSIGN_OR_RETURN(rows, rows_of_change(database, first.text + std::string(text.substr(end)),
                                             first.kind != Command::Kind::kChange));
    return send_result(start, {{DataType::Kind::kText, "change"}}, rows.get(), client);
  }
  if (first.write) return send_writes(start, text, database, client);
  const StatusOr<Command> command = only_command(text);
  if (!command.ok()) return with_column(command.status(), text, 0);
  const bool explains = command->kind == Command::Kind::kExplain;
  if ((command->kind != Command::Kind::kQuery && !explains) || command->copy || command->cursor)
    return make_error(
        ErrorId::kReadOnlyViews, "expected a SELECT",
        {{"next", "connect with psql for other statements; to follow a view, read the source view:JOB/NAME"}});
  const Settings settings(start.may_change);
  StatusOr<sql::DatabaseQuery> query =
      database->compute(kMaxStatementNs, [&] { return compile_query(*database, settings, command->text); });
  if (!query.ok()) return with_column(query.status(), text, command->offset.value_or(0));
  if (!query->parameter_types.empty())
    return make_error(ErrorId::kQuery, "the query has a parameter", {{"next", "write its value"}});
  RS_ASSIGN_OR_RETURN(
      plan, database->compute(kMaxStatementNs, [&] { return QueryPlan::of(*std::move(query), database->catalog()); }));
  std::vector<std::vector<std::string>> lines;
  for (std::string& line : explains ? plan->explanation(database->catalog()) : std::vector<std::string>())
    lines.push_back({std::move(line)});
  const auto rows =
      explains ? rows_of_texts(*database, lines, "plan")
               : database->compute(kMaxStatementNs, [&, &plan = plan] { return plan->run(database, settings); });
  if (is_stale_plan(rows.status())) return answer_api_query(start, text, database, client);
  RS_RETURN_IF_ERROR(rows.status());
  std::vector<DataType> columns = {{DataType::Kind::kText, "plan"}};
  if (!explains) columns = plan->query().columns;
  return send_result(start, columns, rows->get(), client);
}

std::string api_failure(const Status& error) {
  ErrorReport report = report_of(error);
  std::erase_if(report.details,
                [](const auto& detail) { return detail.first == kStateDetail || detail.second.empty(); });
  const io::HttpAnswer problem = problem_answer(make_error(report.row->id, report.message, report.details));
  return std::to_string(problem.status) + "\n" + problem.body;
}
}  // namespace rs::serve
