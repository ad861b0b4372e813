// The tables of a database: the job's views, and the part of PostgreSQL's catalog that its clients ask for. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/status_file.h"
#include "serve/settings.h"
#include "sql/database.h"
#include "sql/script_edit.h"
#include "views/definition.h"
#include "views/layout.h"
#include "views/reader.h"

namespace rs::serve {
constexpr uint32_t kPublicOid = 2200, kCatalogOid = 11, kInformationSchemaOid = 13000;

// A table or a view of the script, or an index. A key counts as an index.
struct Relation {
  uint32_t oid = 0;
  std::string name;
  size_t view = 0;                           // The place in Catalog::tables of itself, or of the table of an index.
  std::vector<uint32_t> index_columns = {};  // It is empty for a view.
  bool is_key = false;
  sql::ScriptParts::Relation definition = {};
  bool is_index() const { return !index_columns.empty(); }
};

struct Catalog {
  static StatusOr<Catalog> of(std::string database, views::Snapshot* snapshot);
  static uint64_t version_of(views::Snapshot* snapshot);  // It changes when an update changes the script or the views.

  // Returns the rows of a table that is no view, as lines of JSON.
  std::string rows_of(size_t table, const views::Header& header, const Settings& settings, int64_t wall_ns,
                      const std::function<JobStatus()>& read_status) const;
  // Returns statements that define the functions of the catalog which this query names (catalog_functions.cc).
  std::string functions_for(std::string_view query, const Settings& settings) const;

  std::string index_definition(const Relation& index, bool has_schema = true) const;

  std::string database;
  std::vector<views::Definition> views;
  std::vector<rows::RowLayout> layouts = {};  // One for each view.
  // The views come first, in their order. The tables of the catalog follow, and then those without rows.
  std::vector<sql::StoredTable> tables = {};
  std::vector<Relation> relations = {};  // The indexes come last.
  sql::ScriptParts script = {};
  std::string script_text = {};
  uint64_t version = 0, version_of_views = 0;  // The second is views::Header::catalog.
};

// The header is that of the statement's epoch, whereas the status may be a few seconds older.
PartStatus status_of_view(const Relation& view, const views::Header& header, const JobStatus& status);
}  // namespace rs::serve
