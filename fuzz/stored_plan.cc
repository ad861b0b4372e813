// Any bytes as a stored plan and as a submitted job. They give an error, or a value that can be stored again.
#include "plan/stored/stored_plan.h"

#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "control/submitted_job.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto plan = rs::decode_plan(bytes); plan.ok())
    RS_CHECK(rs::decode_plan(rs::encode_plan(*plan)).ok(), "a plan that was read can be read again");
  if (const auto job = rs::decode_job(bytes); job.ok())
    RS_CHECK(rs::decode_job(rs::encode_job(*job)).ok(), "a job that was read can be read again");
  return 0;
}
