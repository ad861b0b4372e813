// What the clients of a job's views can learn about its script (docs/internals/formats/views.md).
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "format/data_type.h"
#include "io/sorted_file.h"

namespace rs {
struct JobSpec;

struct ScriptDescription {
  std::string script = {};
  std::vector<DataType> tables = {};  // See JobQuery::tables.
};

// Returns the new file of a job's views with the description of its script, which is empty for a job of verbs.
StatusOr<std::unique_ptr<io::SortedFile>> describe_script(const JobSpec* job,
                                                          StatusOr<std::unique_ptr<io::SortedFile>> file);
std::string description_of_script(const JobSpec* job);  // The bytes that the function above stores.
uint64_t version_of_description(std::string_view bytes);
ScriptDescription read_description(std::string_view bytes);  // It is empty if the bytes are malformed.
}  // namespace rs
