// Sources, named tables and joins.
#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "connectors/table/table.h"
#include "operators/planning/named_columns.h"
#include "sql/algebra/decorrelate.h"
#include "sql/algebra/keys.h"
#include "sql/algebra/rewrites.h"
#include "sql/bind/binder.h"
#include "sql/bind/ends.h"
#include "sql/bind/functions.h"
#include "sql/bind/result_types.h"
#include "sql/bind/temporal_joins.h"

namespace rs::sql {
namespace {
using Visibility = NamedColumn::Visibility;

// As in DuckDB, a file without an alias goes by its name without the directory and the extension.
std::string table_name_of(const std::string& source) {
  const std::string path = source.substr(0, source.find_first_of(" |"));
  const std::string file = path.substr(path.find_last_of("/:") + 1);
  return file.substr(0, file.find('.'));
}

Syntax column_named(const Name& name) {
  return {.kind = Syntax::Kind::kColumn, .text = name.text, .path = {{name.text}}, .begin = name.at, .at = name.at};
}

// Returns the path of a member in the case of the sampled records, or else sets *warning if they have only other
// members.
std::vector<std::string> as_sampled(std::vector<std::string> path, const Source& source, std::string* warning) {
  RS_CHECK(path.size() > 1, "a member has a parent");
  const std::vector<std::string>& sampled = source.sampled_paths;
  const std::string typed = absl::StrJoin(path, "."), parent = typed.substr(0, typed.size() - path.back().size());
  if (std::ranges::count(sampled, typed) > 0) return path;
  const auto found = std::ranges::find_if(sampled, [&](const std::string& each) { return same_name(each, typed); });
  if (found == sampled.end()) {
    if (std::ranges::any_of(sampled, [&](const std::string& each) { return each.starts_with(parent); }))
      *warning = "the first records have no `" + typed + "`, so it may always be null";
    return path;
  }
  size_t at = 0;
  for (std::string& step : path) {
    step = found->substr(at, step.size());
    at += step.size() + 1;
  }
  return path;
}

// The only column without a name is named as one of several would be. It can still be written as "".
void name_blank_column(std::vector<std::string> names, Table* table) {
  const auto place = static_cast<size_t>(std::ranges::find(names, "") - names.begin());
  if (place == names.size()) return;
  names.emplace_back();
  NamedColumn blank = table->columns.at(place);
  blank.visibility = Visibility::kMember;
  table->columns[place].path = {distinct_names(std::move(names))[place]};
  table->columns.push_back(std::move(blank));
}

bool is_lateral(const Relation& left, const Relation& right) {
  const ColumnSet columns = columns_of(left);
  return std::ranges::any_of(right.outer, [&](ColumnId id) { return columns.contains(id); });
}
}  // namespace

Table Binder::from(const TableReference& reference, Block* outer) {
  using enum TableReference::Kind;
  if (!builder_.spend(1, reference.name.at)) return {builder_.range(1)};
  Table table = reference.kind == kNamed      ? (reference.schema.empty() ? named_table(reference.name)
                                                                          : stored_table(reference.schema, reference.name))
                : reference.kind == kSource   ? source({reference.name.text}, reference.name.at)
                : reference.kind == kSubquery ? query(*reference.query, outer)
                : reference.kind == kFunction ? table_function(reference, outer)
                : reference.kind == kPivot    ? pivot(reference, outer)
                : reference.kind == kUnpivot  ? unpivot(reference, outer)
                                              : join(reference, outer);
  std::string name = reference.alias.text;
  if (name.empty() && reference.kind == kNamed) name = reference.name.text;
  if (name.empty() && reference.kind == kSource) name = table_name_of(reference.name.text);
  table = renamed(std::move(table), reference.column_aliases);
  if (script_.counted_tables.contains(absl::AsciiStrToLower(name))) {
    std::erase_if(table.columns, [](const NamedColumn& each) { return !each.is_shown() && each.name() == kRowMarker; });
    std::vector<Output> marker;
    table.columns.push_back(
        {"", {std::string(kRowMarker)}, builder_.define(boolean_expr(true), &marker, "row"), Visibility::kMember});
    table.relation = builder_.extend(table.relation, std::move(marker));
  }
  if (!name.empty() || reference.kind == kSubquery)
    for (NamedColumn& column : table.columns) column.table = name;
  return table;
}

Table Binder::source(const SourceString& string, uint32_t at) {
  if (access_.database != nullptr && !string.is_stored) {
    builder_.fail(at,
                  make_error(ErrorId::kQueryDenied, "a query on views cannot read a file, a program or another system",
                             {{"next", "name a view without quotes; to add a source, change the job's script"}}));
    return {builder_.range(1)};
  }
  std::shared_ptr<const Source>& described = sources_[string];
  if (described == nullptr) {
    StatusOr<Source> found = describe_source(string, access_, *builder_.rules);
    if (found.ok() && table::is_written(found->pipeline.source) && !string.is_stored)
      found =
          make_error(ErrorId::kQuery, "table: cannot be read directly", {{"next", "name the table without quotes"}});
    if (!found.ok()) builder_.fail(at, found.status());
    described = std::make_shared<const Source>(std::move(found).value_or(Source{.names = {"error"}}));
  }
  builder_.has_cells |= described->has_cells;
  Table table;
  const auto scan = std::make_shared<Scan>(Scan{described});
  std::map<std::string, const DataType*> known_types;
  for (const DataType& column : described->columns.children) known_types.emplace(column.name, &column);
  const auto column_of = [&](const std::vector<std::string>& path, Visibility visibility) {
    std::string warning;
    const std::vector<std::string> read =
        visibility == Visibility::kMember ? as_sampled(path, *described, &warning) : path;
    DataType type = known_types.contains(read[0]) ? known_types.at(read[0])->named("") : types::kAny;
    for (size_t step = 1; step < read.size(); ++step) type = member_type(type, read[step]);
    if (type.kind == TypeKind::kText) type.precision = 0;  // No expression depends on the length of a text.
    const Expr column = builder_.new_column(path.back(), std::move(type));
    ColumnFacts& facts = builder_.facts(column.column);
    facts.has_mark = described->names_with_marks.contains(path[0]) && !column.has_type(TypeKind::kText);
    facts.warning = warning;
    scan->paths[column.column] = read;
    if (const auto repeated = described->repeated_names.find(path[0] + "_1");
        repeated != described->repeated_names.end() && described->repeated_names.contains(path[0]))
      facts.warning =
          "several columns are named `" + path[0] + "`; that name is the first, and `" + repeated->first + "` the next";
    return NamedColumn{"", path, column, visibility};
  };
  // Ids decide the order in which a state holds columns. They are given as release 0.4.0 gave them, so that an
  // update can continue its jobs.
  std::vector<size_t> places(described->names.size());
  RS_CHECK(described->once_sorted_names <= places.size(), "they are among the names");
  std::iota(places.begin(), places.end(), 0);
  std::ranges::sort(std::span(places).first(described->once_sorted_names), {},
                    [&](size_t place) -> const std::string& { return described->names[place]; });
  table.columns.resize(places.size());
  const bool keeps_order = builder_.rules->keeps_column_order;
  for (size_t i = 0; i < places.size(); ++i)
    table.columns[keeps_order ? places[i] : i] = column_of({described->names[places[i]]}, Visibility::kShown);
  name_blank_column(described->names, &table);
  if (described->has_records) {
    const std::set<std::string> names(described->names.begin(), described->names.end());
    for (const std::vector<std::string>& path : typed_paths_) {
      const bool is_known = names.contains(path[0]) || names.contains(absl::StrJoin(path, "."));
      if (is_known ? path.size() > 1 : !described->has_all_names)
        table.columns.push_back(column_of(path, is_known ? Visibility::kMember : Visibility::kUnseen));
    }
  }
  builder_.spend(table.columns.size(), at);
  table.relation = builder_.make({.at = at, .scan = scan});
  return table;
}

Table Binder::named_table(const Name& name) {
  std::vector<std::string> names;
  for (auto definition = definitions_.rbegin(); definition != definitions_.rend(); ++definition) {
    names.push_back(definition->name);
    if (!same_name(definition->name, name.text)) continue;
    Table table = definition->table;
    std::vector<Expr*> values;
    for (NamedColumn& column : table.columns) {
      column.table = name.text;
      values.push_back(&column.value);
    }
    // The plan of a served view must not depend on whether another one has used the table before it.
    if (std::exchange(definition->is_used, true) || serves_views_)
      table.relation = builder_.rename(table.relation, values);
    return table;
  }
  if (access_.database != nullptr && !same_name(name.text, recursive_name_)) return stored_table("", name);
  if (same_name(name.text, recursive_name_))
    builder_.fail(name.at, "a recursive query can only refer to itself after its last UNION",
                  "write START_ROWS UNION ALL SELECT ... FROM " + name.text);
  const std::string near = nearest_name(name.text, names);
  builder_.fail(name.at, "there is no table `" + name.text + "`",
                !near.empty()      ? "did you mean " + near + "?"
                : pipe_ == nullptr ? "put a file or another source in single quotes: FROM '" + name.text +
                                         (name.text.find('.') == name.text.npos ? ".csv'" : "'")
                                   : "the rows of the pipe are the table `input`");
  return {builder_.range(1)};
}

Table Binder::join(const TableReference& reference, Block* outer) {
  Block left{.outer = outer, .table = from(*reference.left, outer), .clause = "FROM"};
  const TableReference& second = *reference.right;
  // The elements of an array need no join, which matters on live input.
  if (second.kind == TableReference::Kind::kFunction && second.name.text == "unnest" &&
      reference.join == JoinKind::kInner && !reference.is_natural && reference.using_columns.empty()) {
    for (NamedColumn& element : unnest_columns(second, &left)) left.table.columns.push_back(std::move(element));
    if (reference.condition) filter(*reference.condition, "ON", &left);
    return std::move(left.table);
  }
  Table right = from(second, &left);
  // In an inner join, a subquery in ON is joined to the pairs.
  Block both{.outer = outer, .table = {.columns = left.table.columns}, .clause = "ON"};
  both.table.columns.insert(both.table.columns.end(), right.columns.begin(), right.columns.end());
  if (reference.join == JoinKind::kInner && !reference.is_asof && !second.system_time && reference.condition) {
    join_relations(reference, left.table, right, {}, &both.table);
    filter(*reference.condition, "ON", &both);
    return std::move(both.table);
  }
  std::vector<Expr> conditions = reference.condition
                                     ? outer_join_conditions(*reference.condition, &left.table, &right, &both)
                                     : match_using(reference, left.table, right, &both.table);
  join_relations(reference, left.table, right, std::move(conditions), &both.table);
  if (reference.join >= JoinKind::kSemi) both.table.columns = left.table.columns;
  return std::move(both.table);
}

// A subquery is joined to the left rows if it needs no others, and otherwise to the right rows. It may need both, which
// makes the right side lateral.
std::vector<Expr> Binder::outer_join_conditions(const Syntax& written, Table* left, Table* right, Block* both) {
  if (!contains_call(written, [](const Syntax& tree) { return is_call_of(tree, kSubqueryCall); }))
    return conjuncts_of(condition(written, both));
  std::vector<Expr> conditions;
  for (const Syntax& term :
       written.kind == Syntax::Kind::kAnd ? std::span(written.arguments) : std::span(&written, 1)) {
    both->table.relation = left->relation;
    Expr bound = condition(term, both);
    Table* const host = is_lateral(*right->relation, *both->table.relation) ? right : left;
    if (host == right) {
      both->table.relation = right->relation;
      bound = condition(term, both);
    }
    host->relation = std::exchange(both->table.relation, nullptr);
    for (Expr& part : conjuncts_of(bound)) conditions.push_back(std::move(part));
  }
  return conditions;
}

// Each column of USING appears once, in the place of the left one.
std::vector<Expr> Binder::match_using(const TableReference& reference, const Table& left, const Table& right,
                                      Table* joined) {
  std::vector<Name> names = reference.using_columns;
  Block first{.table = left}, second{.table = right};
  for (const NamedColumn& column : reference.is_natural ? left.shown() : std::vector<NamedColumn>())
    if (const Syntax name = column_named({column.name()});
        find_column(second.columns_like(name), name, false, &builder_))
      names.push_back({column.name(), reference.name.at});
  std::vector<Expr> conditions;
  for (const Name& name : names) {
    const Expr a = column(column_named(name), &first), b = column(column_named(name), &second);
    const bool is_time = reference.is_asof && &name == &names.back();
    conditions.push_back(bind_function(is_time ? ">=" : "=", {a, b}, name.at, &builder_));
    if (builder_.failed()) break;
    const auto place = std::ranges::find(joined->columns, a, &NamedColumn::value) - joined->columns.begin();
    for (NamedColumn& column : joined->columns)
      if (column.value == a || column.value == b) column.visibility = Visibility::kQualified;
    const Expr shared =
        reference.join == JoinKind::kFull
            ? bind_function("case", {is_not_null(builder_.keys().key_or_null(a)), a, b}, name.at, &builder_)
        : reference.join == JoinKind::kRight ? b
                                             : a;
    joined->columns.insert(joined->columns.begin() + place, {"", {name.text}, shared});
  }
  return conditions;
}

void Binder::join_relations(const TableReference& reference, const Table& left, const Table& right,
                            std::vector<Expr> conditions, Table* joined) {
  const uint32_t at = reference.name.at;
  RelationPtr second = right.relation;
  if (is_lateral(*left.relation, *second)) {
    if (reference.is_asof || reference.right->system_time || reference.join == JoinKind::kRight ||
        reference.join == JoinKind::kFull)
      builder_.fail(at, "the right side of this join cannot use columns of the left", "use an inner or a left join");
    const Decorrelated rows = decorrelate(left.relation, second, at, &builder_);
    second = rows.relation;
    for (Expr& condition : rows.conditions()) conditions.push_back(std::move(condition));
  }
  Substitution moved;
  const JoinedTables tables{reference.join, left.relation, right, conditions, at};
  Block events{.table = left, .clause = "AS OF"};
  if (reference.right->system_time && !builder_.failed())
    joined->relation = system_time_join(tables, expression(*reference.right->system_time, &events), &moved, &builder_);
  else if (const RelationPtr live = reference.is_asof ? live_asof_join(tables, &moved, &builder_) : nullptr)
    joined->relation = live;
  else if (reference.is_asof)
    joined->relation = asof_join(reference.join, left.relation, second, conditions, at, &moved, &builder_);
  else if (reference.join == JoinKind::kFull)
    joined->relation = full_join(left.relation, second, conditions, at, &moved, &builder_);
  else if (reference.join == JoinKind::kRight)
    joined->relation = builder_.join(JoinKind::kLeft, second, left.relation, std::move(conditions), at);
  else
    joined->relation = builder_.join(reference.join, left.relation, second, std::move(conditions), at);
  std::vector<Output> computed;
  for (NamedColumn& column : joined->columns) {
    column.value = substituted(column.value, moved);
    if (!column.value.is_column()) column.value = builder_.define(column.value, &computed, column.name());
  }
  joined->relation = builder_.extend(joined->relation, std::move(computed));
  RS_CHECK(joined->relation != nullptr, "every kind of join is made");
}
}  // namespace rs::sql
