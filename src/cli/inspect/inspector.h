// `rainstorm inspector`: carries out one InspectionOrder for the node that has started it. It is a client of that
// node's API, and gives the code of `submit` no access to the machine's files.
#pragma once
#include <functional>

#include "cli/client/api_client.h"
#include "cli/client/fields.h"
#include "io/memory_directory.h"
#include "node/inspect/inspector_start.h"

namespace rs {
// Reads an InspectorStart from standard input, and writes what Inspection::read() returns. Returns the exit code.
int run_inspector(const Console& console, const ClientBackend& backend);

struct InspectorContext {
  const InspectorStart& start;
  const Console& console;        // Its output is discarded.
  const ClientBackend& backend;  // Its directory is `files`.
  io::MemoryDirectory* files;
  ApiClient* client;
  // Sends one object of a response that has several. Returns false if nobody reads it any more.
  std::function<bool(const Json&)> send;
};

// Each of these returns the object of its response, as docs/api/openapi.yaml describes it.
StatusOr<Json> inspect_results(const InspectorContext& context);     // job_rows.cc
StatusOr<Json> inspect_quarantine(const InspectorContext& context);  // job_rows.cc
StatusOr<Json> inspect_logs(const InspectorContext& context);        // job_rows.cc
StatusOr<Json> inspect_tap(const InspectorContext& context);         // job_tap.cc
Json check_draft(const InspectorContext& context);                   // draft.cc
Json preview_draft(const InspectorContext& context);                 // draft.cc
StatusOr<Json> submit_draft(const InspectorContext& context);        // draft.cc
}  // namespace rs
