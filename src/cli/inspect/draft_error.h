// Fits an error to an editor: places it in the text of the job, and gives advice that works there. Pure.
#pragma once
#include <string>
#include <string_view>

#include "base/status.h"
#include "cli/client/fields.h"
#include "cli/inspect/finite_query.h"

namespace rs {
constexpr std::string_view kDraftFile = "job.yaml";  // The path under which a job file is parsed.

// Returns the schema DraftError of docs/api/openapi.yaml. An error without a place of its own is put at the first
// occurrence of `near`, or else at that of the first quotation in its message.
Json draft_error(const Status& error, std::string_view text, std::string_view near = {});

// The compiler's advice has local files and standard output as examples. This names those of the cluster instead.
Status with_advice_for_cluster(const Status& error);

// Moves each kDraftFile:LINE:COLUMN in a message from `finite` to `script`, from which that was made.
std::string with_original_places(std::string message, const FiniteScript& finite, std::string_view script);
}  // namespace rs
