#include "cli/cutover.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "cli/format.h"
#include "cli/json.h"
#include "cli/notes.h"
#include "cli/table.h"
#include "connectors/changes.h"
#include "connectors/postgres/cutover/compare.h"
#include "connectors/postgres/cutover/sequences.h"
#include "embedded/external_ends.h"

namespace rs {
namespace {
StatusOr<std::unique_ptr<postgres::CopyEnds>> open_copy(const Invocation& invocation, const Console& console,
                                                        const ClientBackend& backend) {
  RS_ASSIGN_OR_RETURN(file, load_job(invocation.argument, console, backend.directory));
  if (!file.faults.empty()) return file.faults.front();
  const JobSpec& job = file.job;
  const bool has_other_rows = job.source.settings.contains("query") || job.sink.takes_changes() ||
                              change_format_of(job.source.settings) == ChangeFormat::kEvents;
  if (job.source.scheme == "postgres" && job.sink.scheme == "postgres" && job.stages.empty() && !has_other_rows)
    return postgres::CopyEnds::open(job.source, job.sink, own_access(nullptr));
  return make_error(ErrorId::kUsage, "expected a job that copies tables of PostgreSQL to PostgreSQL, without stages",
                    {{"next", "write it like 'postgres://shop/public.* changes=on > postgres://replica/public.*'"}});
}

const char* kind_of_difference(const postgres::DifferingRow& row) {
  using enum postgres::DifferingRow::Kind;
  return row.kind == kMissing ? "missing" : row.kind == kExtra ? "extra" : "changed";
}

std::string shown_key(const postgres::TableComparison& table, const postgres::DifferingRow& row) {
  constexpr size_t kMostValueBytes = 100;
  std::vector<std::string> parts;
  for (const std::optional<std::string>& value : row.key) {
    const std::string text = value ? absl::Utf8SafeCEscape(as_utf8(value->substr(0, kMostValueBytes))) : "NULL";
    parts.push_back(
        absl::StrCat(table.key[parts.size()], "=", text, value && value->size() > kMostValueBytes ? "..." : ""));
  }
  return absl::StrJoin(parts, ", ");
}

std::string differences_text(const postgres::TableComparison& table) {
  if (table.is_equal()) return "";
  const postgres::RowDifferences& rows = table.rows;
  std::vector<std::string> faults;
  if (!table.has_copy) faults.emplace_back("it does not exist");
  for (const std::string& column : table.missing_columns) faults.push_back("it lacks the column " + column);
  if (!table.is_complete) faults.emplace_back("too many rows differ to count them all");
  for (const auto& [count, kind] :
       {std::pair(rows.missing, " missing"), {rows.extra, " extra"}, {rows.changed, " changed"}})
    if (count > 0) faults.push_back(count_of(count, "row", "rows") + kind);
  std::string text =
      absl::StrCat(table.copy.text(), " differs from ", table.source.text(), ": ", absl::StrJoin(faults, ", "), "\n");
  for (const postgres::DifferingRow& row : rows.first)
    absl::StrAppend(&text, "  ", kind_of_difference(row), " ", shown_key(table, row), "\n");
  return text;
}

std::string comparison_json(const postgres::TableComparison& table, const std::string& position) {
  const auto put_text = [](std::string* out, const std::string& text) { *out += json_text(text); };
  const auto put_row = [](std::string* out, const postgres::DifferingRow& row) {
    const std::string values =
        absl::StrJoin(row.key, ",", [](std::string* list, const std::optional<std::string>& value) {
          *list += value ? json_text(*value) : "null";
        });
    *out += JsonObject().text("kind", kind_of_difference(row)).array("key", values).str();
  };
  JsonObject object;
  object.text("table", table.source.text()).text("copy", table.copy.text()).boolean("equal", table.is_equal());
  if (!position.empty()) object.text("position", position);
  object.boolean("exists", table.has_copy)
      .array("missing_columns", absl::StrJoin(table.missing_columns, ",", put_text));
  object.number("rows", table.rows.source_rows).number("missing", table.rows.missing).number("extra", table.rows.extra);
  object.number("changed", table.rows.changed).boolean("complete", table.is_complete);
  object.array("key", absl::StrJoin(table.key, ",", put_text));
  return object.array("differences", absl::StrJoin(table.rows.first, ",", put_row)).str() + "\n";
}
}  // namespace

StatusOr<Exit> run_compare(const Invocation& invocation, const Console& console, const ClientBackend& backend) {
  RS_ASSIGN_OR_RETURN(ends, open_copy(invocation, console, backend));
  RS_ASSIGN_OR_RETURN(found, postgres::compare_copy(ends.get(), {invocation.most_named_rows, invocation.patience_ms,
                                                                 backend.now_ms, backend.nap}));
  for (const std::string& warning : found.warnings) console.err(warning_line(warning, invocation.json));
  uint64_t rows = 0, differing = 0;
  for (const postgres::TableComparison& table : found.tables) {
    console.out(invocation.json ? comparison_json(table, found.position) : differences_text(table));
    rows += table.rows.source_rows;
    differing += table.is_equal() ? 0 : 1;
  }
  const std::string tables = count_of(found.tables.size(), "table", "tables");
  const std::string verdict = differing == 0
                                  ? "the copy equals its source in " + tables + " with " + count_of(rows, "row", "rows")
                                  : "the copy differs from its source in " + grouped(differing) + " of " + tables;
  if (!invocation.quiet && !invocation.json)
    console.err(verdict + (found.position.empty() ? "" : ", at position " + found.position) + "\n");
  return differing == 0 ? Exit::kOk : Exit::kCheckFailed;
}

StatusOr<Exit> run_sequences(const Invocation& invocation, const Console& console, const ClientBackend& backend) {
  RS_ASSIGN_OR_RETURN(ends, open_copy(invocation, console, backend));
  RS_ASSIGN_OR_RETURN(done, postgres::set_sequences(ends.get()));
  Table table = {{"SEQUENCE", "VALUE", "ACTION"}};
  for (const postgres::SetSequence& each : done.sequences) {
    const std::string value = std::to_string(each.value);
    table.push_back({each.name.text(), each.is_used ? value : value + " (unused)", each.is_changed ? "set" : "kept"});
    JsonObject object;
    object.text("sequence", each.name.text()).text("value", value).boolean("used", each.is_used);
    if (invocation.json) console.out(object.boolean("changed", each.is_changed).str() + "\n");
  }
  if (!invocation.json && !done.sequences.empty()) console.out(aligned(table));
  if (!invocation.json && !invocation.quiet && done.sequences.empty()) console.err("the copy has no sequence to set\n");
  for (const std::string& warning : done.warnings) console.err(warning_line(warning, invocation.json));
  return done.warnings.empty() ? Exit::kOk : Exit::kCheckFailed;
}
}  // namespace rs
