// Finds the stages that are operators although the job does not say so. Only the machine on which a job is typed has
// its scripts, so the client does this before the job is planned or submitted.
#pragma once
#include <span>
#include <string>
#include <string_view>

#include "io/file.h"
#include "plan/job.h"

namespace rs {
// True if a line of the Python source is `import rainstorm` or `from rainstorm import ...`.
bool imports_rainstorm(std::string_view source);

// True if the Python source applies the package's `row_operator`, as a decorator or in a call.
bool uses_row_operator(std::string_view source);

// Sets StageSpec::framed and StageSpec::rows for each stage that runs a local Python script that imports rainstorm, as
// in `./x.py`, `python3 -u x.py` or `env A=b venv/bin/python x.py`, unless the job says what the stage is.
void recognize_operators(JobSpec* job, io::Directory* files);

// In the classic command, an operator whose last argument is a field such as csv:7 has that field as its key, as
// `count csv:7` does. This inserts the `by` stage before it.
void add_classic_keys(JobSpec* job);
}  // namespace rs
