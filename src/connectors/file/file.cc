// The descriptors of `file:` and `dir:`.
#include "connectors/columnar/columnar_source.h"
#include "connectors/file/file_source.h"
#include "connectors/file/inputs.h"
#include "connectors/registry.h"

namespace rs {
namespace {
std::unique_ptr<Source> open_files(const SourceContext& context, StorageClient*) {
  if (!context.graph.source.columnar.empty()) return open_columnar_source(context);
  return std::make_unique<FileSource>(context.graph, context.directory, context.sequential);
}
}  // namespace

const SourceConnector kFileSource = {
    .scheme = "file",
    .argument = "PATH",
    .summary = "a file, or all files that match a pattern (* ? [a-z] **), read one after another",
    .patterns = true,
    .settings = kMultilineSettings,
    .list = list_files,
    .open = open_files,
};

const SourceConnector kDirSource = {
    .scheme = "dir",
    .argument = "PATH",
    .summary = "the files in a directory, sorted by name, except dot files and subdirectories",
    .names = SourceConnector::Names::kOne,
    .settings = kMultilineSettings,
    .list = list_folder,
    .open = open_files,
};

const SinkConnector kFileSink = {
    .scheme = "file",
    .argument = "PATH",
    .summary = "a local file",
};
}  // namespace rs
