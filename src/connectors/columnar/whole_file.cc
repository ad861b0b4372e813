#include "connectors/columnar/whole_file.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "connectors/columnar/file_scan.h"

namespace rs::columnar {
Status scan_whole_file(const InputFile& file, const Codec& codec, const ScanPlan& plan, io::Directory* directory,
                       rows::RowReceiver& to) {
  RS_CHECK(plan.paths && plan.programs.size() == 1, "one program takes typed rows");
  RS_ASSIGN_OR_RETURN(opened, directory->open(file.path, io::OpenMode::kRead));
  FileScan scan(plan, codec, file.path, 0, std::make_unique<InputBytes>(file, std::move(opened)));
  RS_ASSIGN_OR_RETURN(is_open, scan.open());
  RS_CHECK(is_open, "a local file never waits");
  rows::Runner runner(*plan.programs[0]);
  runner.read_from(&scan);
  const auto run = [&](uint64_t, std::string_view lines) {
    RS_RETURN_IF_ERROR(runner.add(lines, to));
    return runner.flush(to);
  };
  constexpr uint64_t kWholeGroup = uint64_t{1} << 40;
  for (uint64_t offset = 0;;) {
    const std::optional<FileScan::Range> range = scan.next_range(offset, kWholeGroup, kWholeGroup);
    if (!range) return Ok();
    RS_RETURN_IF_ERROR(scan.read({0, 0, range->begin, range->end}, SplitReading::Purpose::kProcess, run));
    offset = range->end;
  }
}
}  // namespace rs::columnar
