#include "plan/bind/dates.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "base/time.h"
#include "rows/value/times.h"

namespace rs {
namespace {
// An empty file has no rows that its date could be about.
int64_t date_of_file(const io::FileStat& file) {
  return file.size == 0 ? 0 : std::max<int64_t>(file.mtime_ns / kSecond, 0);
}

bool is_uploaded_file(const InputFile& file) {
  return file.path.starts_with(".jobs/uploads/") && !file.path.ends_with("/stdin");
}

int64_t date_of_upload(const std::string& name) {
  uint32_t seconds = 0;
  return absl::SimpleAtoi(name.substr(name.rfind('@') + 1), &seconds) ? seconds : 0;
}
}  // namespace

InputDates dates_at_first_start(const SourceSpec& source, std::span<const InputFile> files,
                                std::vector<int64_t> of_objects, int64_t wall_ns) {
  RS_CHECK(of_objects.empty() || (source.is_external() && !source.unbounded()),
           "only a finite input in another system has dated objects");
  InputDates dates{.files = std::move(of_objects)};
  if (!source.unbounded() && (!source.on_cluster() || std::ranges::all_of(files, is_uploaded_file))) {
    for (const InputFile& file : files)
      dates.files.push_back(source.on_cluster() ? date_of_upload(file.path) : date_of_file(file.at_start));
  }
  dates.first_start = wall_ns / kSecond;
  return dates;
}

void keep_dates(const Graph& stored, JobSpec* job) {
  for (size_t input = 0; input < std::min(stored.inputs(), job->inputs()); ++input)
    job->source_of(input).dates = stored.source_of(input).dates;
}

std::string upload_date_suffix(const io::FileStat& file) {
  return file.type == io::FileStat::Type::kRegular ? "@" + std::to_string(date_of_file(file)) : "";
}

rows::YearHint year_hint_of(const InputDates& dates) {
  rows::YearHint hint{.follows_arrival = dates.files.empty()};
  if (dates.files.empty()) hint.add_date(dates.first_start * rows::kSecondMicros);
  for (const int64_t date : dates.files) hint.add_date(date * rows::kSecondMicros);
  return hint;
}
}  // namespace rs
