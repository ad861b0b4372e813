// Which inputs reach each stage of a job, for the comparison of two versions.
#pragma once
#include <cstdint>
#include <vector>

#include "plan/stored/identity.h"

namespace rs {
// Returns a hash for each stage. It covers the sources and the named results whose rows reach the stage, and the order
// in which unions and joins bring them together. Other stages and branches do not affect it.
std::vector<uint64_t> lineages_of(const JobIdentity& job);
}  // namespace rs
