// Reads the files that schema= and key_schema= name. Only the command does so, and never a node: the content travels as
// a setting of its end, which is stored when the job first starts.
#pragma once
#include <string>

#include "io/file.h"
#include "plan/job.h"

namespace rs {
bool has_schema_file(const JobSpec& job);

// Adds the content of the file and of its imports, unless the settings name none or have it already. `codec` is null
// for JSON. Errors: kBadSchema.
Status pin_schema_file(const Codec* codec, io::Directory* files, Settings* settings);
Status pin_schema_files(io::Directory* files, JobSpec* job);  // For all ends of the job.

JobSpec without_schema_pins(JobSpec job);  // Returns a job as people see it.
}  // namespace rs
