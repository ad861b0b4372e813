#include "plan/bind/view_sink.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/rules.h"
#include "plan/bind/declared_table_types.h"
#include "plan/bind/sink_table.h"
#include "plan/sample/parquet_ends.h"

namespace rs {
namespace {
Status refused_view(const std::string& message, const std::string& next) {
  return make_error(ErrorId::kBadSink, message, {{"next", next}});
}

// The members of records that only a sample has named become columns without a type.
DataType columns_of_view(const JobSpec& job, const RowBuilder& rows) {
  TableShape shape = table_shape_of(rows, {});
  shape.schema = schema_text(known_columns(rows));
  settle_declared_types(job, &shape);
  DataType columns = column_types_of(shape);
  for (const std::string& name : rows.is_open() ? rows.known_names() : std::vector<std::string>())
    if (const std::string top = name.substr(0, name.find_first_of(".[")); columns.member(top) == nullptr)
      columns.children.push_back({.name = top});
  return columns;
}

StatusOr<std::vector<uint32_t>> places_in_view(const std::vector<std::string>& names, const DataType& columns) {
  std::vector<uint32_t> places;
  for (const std::string& name : names) {
    const DataType* const column = columns.member(name);
    if (column == nullptr)
      return make_error(ErrorId::kNoColumn, "the view has no column `" + name + "`",
                        {{"next", "name one of " + schema_text(columns)}});
    const auto place = static_cast<uint32_t>(column - columns.children.data());
    if (std::ranges::count(places, place) == 0) places.push_back(place);
  }
  return places;
}

Status define_keys(const SinkSpec& sink, const Edge& edge, const DataType& columns, views::Definition* view) {
  if (const auto key = sink.settings.find("key"); key != sink.settings.end()) {
    RS_ASSIGN_OR_RETURN(places, places_in_view(absl::StrSplit(key->second, ','), columns));
    view->key = std::move(places);
  } else if (edge.has_unique_rows()) {
    view->key = places_in_view(edge.unique_key.value(), columns).value_or(view->key);
  }
  if (!sink.settings.contains("index")) return Ok();
  for (const absl::string_view index : absl::StrSplit(sink.settings.at("index"), ',')) {
    const size_t colon = index.find(':');
    const std::vector<std::string> names = absl::StrSplit(index.substr(colon + 1), '+');
    const std::string name = colon != index.npos ? std::string(index.substr(0, colon))
                                                 : absl::StrCat(view->name, "_", absl::StrJoin(names, "_"), "_idx");
    RS_ASSIGN_OR_RETURN(places, places_in_view(names, columns));
    if (std::ranges::count(view->indexes, places, &views::Index::columns) == 0)
      view->indexes.push_back({name, std::move(places)});
  }
  if (view->indexes.size() <= views::kMaxIndexes) return Ok();
  return refused_view(absl::StrCat("a view can have ", views::kMaxIndexes, " indexes"), "remove some");
}

void note_untyped_columns(const std::string& view, const DataType& columns, RowBuilder* rows) {
  std::vector<std::string> names;
  for (const DataType& column : columns.children)
    if (column.kind == DataType::Kind::kAny) names.push_back(column.name);
  if (!names.empty())
    rows->notes.push_back(
        absl::StrCat("clients of the view ", view, " get these columns as text, because their types are not known: ",
                     absl::StrJoin(names, ", "), "; declare the types with CREATE TABLE, or cast them"));
}

// Rows with equal JSON get equal bytes, whether they are made from columns or from a record.
rows::Slot write_binary_row(const DataType& columns, RowBuilder* rows) {
  if (!rows->is_open() && std::ranges::equal(rows->columns(), columns.children, {}, &RowColumn::name, &DataType::name))
    return rows->write(rows::Write::Kind::kBinaryRow, rows->columns());
  const rows::Slot json = rows->json(true);
  rows::Write write{.kind = rows::Write::Kind::kBinaryRow, .objects = {json}, .slot = rows->new_slot()};
  for (const DataType& column : columns.children) write.columns.push_back({column.name, json});
  rows->add_step(write);
  return write.slot;
}
}  // namespace

Status bind_view_sink(const JobSpec& job, const Edge& edge, const SinkRows& rows, SinkLayout* layout) {
  const SinkSpec& sink = job.sink;
  RowBuilder& builder = *rows.builder;
  if (!job.rules().has_column_types)
    return refused_view("a job under the rules of an older version cannot have views",
                        "start a new job, on a cluster after upgrading all nodes");
  if (sink.settings.contains("changes") || sink.codec != nullptr || !sink.options.empty() || !sink.partitions.empty())
    return refused_view("a view keeps the current rows, and has no format",
                        "write > view:NAME, and only key= or index= after it");
  builder.make_names_distinct();
  const DataType columns = rows.unknown ? parse_schema("row:any").value() : columns_of_view(job, builder);
  if (columns.children.empty() || columns.children.size() > views::kMaxColumns)
    return refused_view(absl::StrCat("a view needs 1 to ", views::kMaxColumns, " known columns"),
                        "name them: ... | select A,B > view:" + sink.path);
  layout->view = {.name = sink.path, .schema = schema_text(columns), .id = hash64(sink.path) | 1};
  if (!rows.unknown) {
    RS_RETURN_IF_ERROR(define_keys(sink, edge, columns, &layout->view));
    note_untyped_columns(sink.path, columns, &builder);
  }
  const rows::Expression weight =
      builder.weight()
          ? rows::call_expression("||", {rows::column_expression(*builder.weight(), "weight"), text_constant(" ")})
          : text_constant("1 ");
  builder.set_weight(std::nullopt);
  const rows::Slot row = job.rules().has_binary_rows ? write_binary_row(columns, &builder) : builder.json(true);
  rows.flush(builder.compute(rows::call_expression("||", {weight, rows::column_expression(row, "row")})));
  return Ok();
}
}  // namespace rs
