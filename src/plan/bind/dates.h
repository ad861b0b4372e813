// Finds the dates of a job's inputs at its first start, and carries them to later plans (base/input_dates.h).
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "io/file.h"
#include "plan/job.h"
#include "rows/time/missing_year.h"

namespace rs {
// `of_objects` is ExternalInput::dates.
InputDates dates_at_first_start(const SourceSpec& source, std::span<const InputFile> files,
                                std::vector<int64_t> of_objects, int64_t wall_ns);
void keep_dates(const Graph& stored, JobSpec* job);

// HyDFS keeps no dates, so that of a local file travels at the end of its upload's name, which older nodes ignore.
std::string upload_date_suffix(const io::FileStat& file);

rows::YearHint year_hint_of(const InputDates& dates);
}  // namespace rs
