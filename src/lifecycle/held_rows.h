// Tells whether the rows that top, dedup or sort holds in its state can still be read after an update.
#pragma once
#include <cstddef>
#include <string>

#include "plan/stored/identity.h"

namespace rs {
// Describes the form and the columns of the rows that reach this stage. Filters, and the expressions that give a named
// column its value, are left out, so they may change.
std::string form_of_rows(const JobIdentity& job, size_t stage);
}  // namespace rs
