// What an update does if a changed result needs rows that the job has read but has not kept.
#pragma once

#include <cstdint>

namespace rs {

// The numbers are part of a request to a node.
enum class History : uint8_t {
  kAsk,      // It is refused, and names the two choices below.
  kFromNow,  // The result has only the rows from now on.
  kReplay,   // The input is read again from where the job first began.
};

}  // namespace rs
