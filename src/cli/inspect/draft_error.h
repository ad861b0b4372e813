// Places an error in the text of a job, so that an editor can mark it. Pure.
#pragma once
#include <string_view>

#include "base/status.h"
#include "cli/client/fields.h"

namespace rs {
constexpr std::string_view kDraftFile = "job.yaml";  // The path under which a job file is parsed.

// Returns the schema DraftError of docs/api/openapi.yaml. An error without a place of its own is put at the first
// occurrence of `near`, or else at that of the first quotation in its message.
Json draft_error(const Status& error, std::string_view text, std::string_view near = {});
}  // namespace rs
