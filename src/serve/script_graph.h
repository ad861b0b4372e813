// The graph of a job as its author knows it: sources, tables, views and sinks by name, and how each is doing
// (docs/reference/details/page-api.md#the-graph). Pure.
#pragma once
#include <string>

#include "api/json.h"
#include "api/status_file.h"
#include "serve/catalog.h"

namespace rs::serve {
// The first three arguments come from one snapshot. The script of a job of verbs is empty.
Json script_graph(const std::string& script, const Catalog& catalog, const views::Header& header,
                  const JobStatus& status);

Json column_json(const DataType& column);  // How the API describes a column of a table.
}  // namespace rs::serve
