#include "connectors/hydfs/lookup.h"

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/leftovers.h"

namespace rs {
StatusOr<std::vector<storage::FileChange>> look_up_files(const std::string& name, Resolver* resolver) {
  RS_ASSIGN_OR_RETURN(found, resolver->ask<storage::FileChanges>(storage::ListFiles{name}));
  return std::move(found.files);
}

void drop_leftovers(const std::string& name, std::vector<storage::FileChange>* files) {
  std::erase_if(*files, [&](const storage::FileChange& file) {
    return file.name.starts_with(name) && has_leftover(file.name.substr(name.size()));
  });
}

Status no_such_input(const std::string& name) {
  const char* const missing = name.ends_with('/') ? "the cluster has no files under " : "the cluster has no file ";
  return make_error(ErrorId::kFileMissing, absl::StrCat(missing, name),
                    {{"next", "list the files with rainstorm fs ls, or create one with rainstorm fs put FILE NAME"}});
}
}  // namespace rs
