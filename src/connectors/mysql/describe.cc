// Finds the columns of a source when its job first starts, and checks that it can be read or followed.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "connectors/capture/description.h"
#include "connectors/capture/table_review.h"
#include "connectors/mysql/catalog.h"
#include "connectors/mysql/requirements.h"
#include "connectors/mysql/sql_library.h"
#include "connectors/mysql/sql_snapshot.h"
#include "connectors/postgres/statements.h"

namespace rs::mysql {
namespace {
using postgres::not_followed;

class Describer {
 public:
  Describer(Subscription wanted, const Dial& dial)
      : wanted_(std::move(wanted)), table_(wanted_.inputs.at(0).table), snapshot_(wanted_, dial, nullptr) {}

  StatusOr<postgres::Description> describe() && {
    RS_RETURN_IF_ERROR(snapshot_.open().status());
    if (table_.query.empty()) RS_RETURN_IF_ERROR(complete_name());
    RS_RETURN_IF_ERROR(wanted_.slot.empty() ? take_result_columns() : take_followed_table());
    found_.table = table_;
    RS_RETURN_IF_ERROR(postgres::take_sample(
        &snapshot_, [this](const SourceTable& table) { return snapshot_.start_sample(table); }, *wanted_.rules,
        &found_));
    return std::move(found_);
  }

 private:
  Session& session() { return snapshot_.session(); }

  Status complete_name() {
    TableName& name = table_.name;
    RS_ASSIGN_OR_RETURN(row, session().query_row("SELECT DATABASE(), @@lower_case_table_names", 2));
    if (name.schema.empty()) name.schema = row[0];
    if (!postgres::is_valid_name(name.schema))
      return make_error(ErrorId::kBadUrl, "neither the URL nor its connection names a database of at most 63 bytes",
                        {{"next", "write mysql://HOST/DATABASE." + name.name}});
    if (row[1] != "0") name = {absl::AsciiStrToLower(name.schema), absl::AsciiStrToLower(name.name)};
    if (!wanted_.slot.empty() || !name.name.contains('*')) return Ok();
    return make_error(ErrorId::kTableNotFollowed, "a pattern of tables can only be followed",
                      {{"next", "add changes=on or changes=events"}});
  }

  Status take_result_columns() {
    RS_RETURN_IF_ERROR(session().run("SELECT *" + from_clause(table_) + " LIMIT 0"));
    table_.columns = session().columns();
    for (const SourceColumn& column : table_.columns)
      if (!postgres::is_valid_name(column.name))
        return make_error(ErrorId::kTableNotFollowed,
                          table_.text() + " has a column with an invalid name: " + column.name,
                          {{"next", "give it a name of at most 63 bytes with AS in query="}});
    return Ok();
  }

  Status take_followed_table() {
    RS_RETURN_IF_ERROR(postgres::check_exceptions(table_));
    RS_ASSIGN_OR_RETURN(missing, missing_requirements(&session(), wanted_));
    if (missing) return not_followed(table_, *missing);
    if (table_.capture.skips_copy) {
      RS_ASSIGN_OR_RETURN(log, read_log_state(&session()));
      table_.first_gtids = log.executed.text();
    }
    RS_ASSIGN_OR_RETURN(states, read_tables(&session(), wanted_));
    if (states.empty())
      return make_error(ErrorId::kTableNotFollowed, "no table matches " + table_.name.text(),
                        {{"next",
                          "write mysql://HOST/DATABASE.TABLE, with capital letters as on the server, or create the "
                          "table; a view can be read only without changes="}});
    for (const TableState& state : states) {
      std::optional<postgres::Obstacle> obstacle = postgres::obstacle_to(wanted_, wanted_.inputs[0], state, {}, true);
      if (obstacle && table_.capture.is_pattern) obstacle->next += "; or leave it out with except=" + state.name.name;
      if (obstacle) return not_followed({.name = state.name}, *obstacle);
    }
    found_.state = states.back();
    if (!table_.capture.is_pattern) postgres::take_columns(found_.state, &table_);
    if (table_.has_types) return Ok();
    return not_followed(table_, {"the job has the rules of an older version", "start a new job"});
  }

  Subscription wanted_;
  SourceTable& table_;
  SqlSnapshot snapshot_;
  postgres::Description found_;
};
}  // namespace

StatusOr<postgres::Description> SqlLibrary::describe(const Subscription& wanted) {
  return Describer(wanted, dial_).describe();
}
}  // namespace rs::mysql
