// Arbitrary bytes as a script whose imports are searched, and as the path of a file of a job.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "control/shipment.h"
#include "plan/programs/script_imports.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view source(reinterpret_cast<const char*>(data), size);
  for (const std::string& name : rs::python_imports(source))
    RS_CHECK(!name.empty() && name.find('/') == std::string::npos, "the name of a module is not a path");
  for (const auto& command : rs::shell_commands(source))
    for (const rs::CommandFile& file : rs::files_of_command(command))
      RS_CHECK(file.word.size() <= size, "a file is named by a part of the command");
  rs::included_paths(rs::language_of_script("script.sh", source), source);
  const std::string path = rs::normal_path(source);
  RS_CHECK(rs::normal_path(path) == path, "a normalized path stays as it is");
  return 0;
}
