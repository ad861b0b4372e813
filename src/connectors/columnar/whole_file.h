// Reads a local columnar file outside a job.
#pragma once
#include "codecs/codec.h"
#include "connectors/columnar/scan_plan.h"
#include "engine/source/split.h"
#include "io/file.h"
#include "rows/program/runner.h"

namespace rs::columnar {
// Runs the only program of the plan on all rows of the file that it may select. REQUIRES: the plan has paths.
Status scan_whole_file(const InputFile& file, const Codec& codec, const ScanPlan& plan, io::Directory* directory,
                       rows::RowReceiver& to);
}  // namespace rs::columnar
