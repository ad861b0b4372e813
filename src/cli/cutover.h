// The commands `compare` and `sequences`, which work on the two databases of a job that copies tables of PostgreSQL.
#pragma once
#include "cli/exit_codes.h"
#include "cli/options.h"

namespace rs {
StatusOr<Exit> run_compare(const Invocation& invocation, const Console& console, const ClientBackend& backend);
StatusOr<Exit> run_sequences(const Invocation& invocation, const Console& console, const ClientBackend& backend);
}  // namespace rs
