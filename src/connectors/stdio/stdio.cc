// The descriptors of `stdin:` and `stdout:`.
#include "connectors/file/file_source.h"
#include "connectors/registry.h"
#include "connectors/stdio/pipe_source.h"

namespace rs {
namespace {
// A regular file on standard input is in Graph::files if the job has a state or the file is compressed.
std::unique_ptr<Source> open_stdin(const SourceContext& context, StorageClient*) {
  if (context.graph.files.empty()) return std::make_unique<PipeSource>(context);
  return std::make_unique<FileSource>(context.graph, context.directory, context.sequential);
}
}  // namespace

const SourceConnector kStdinSource = {
    .scheme = "stdin",
    .summary = "standard input (the default)",
    .location = Location::kStandardStream,
    .names = SourceConnector::Names::kNone,
    .parallel = false,
    .names_logs = false,
    .settings = kMultilineSettings,
    .open = open_stdin,
};

const SinkConnector kStdoutSink = {
    .scheme = "stdout",
    .summary = "standard output (the default)",
    .location = Location::kStandardStream,
};
}  // namespace rs
