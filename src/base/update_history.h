// What the user says about the history of results when updating a job.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace rs {

// What an update does if a changed result needs rows that the job has read but has not kept. The numbers are part of a
// request to a node.
enum class History : uint8_t {
  kAsk,      // It is refused, and names the two choices below.
  kFromNow,  // The result has only the rows from now on.
  kReplay,   // The input is read again from where the job first began.
};

// For each table or view that ALTER has renamed, the name that it had before the update. All are in lower case. The
// former name is empty if the update has also created it, and is the same if only a column was renamed.
using FormerNames = std::map<std::string, std::string>;

}  // namespace rs
