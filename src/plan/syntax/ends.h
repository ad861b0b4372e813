// Sources and sinks by themselves, with the checks that they get in a job. It is defined in parse_ends.cc.
#pragma once
#include <string_view>

#include "plan/job.h"

namespace rs {
StatusOr<SourceSpec> parse_source(std::string_view text);  // REQUIRES: the text begins with a scheme.
StatusOr<SinkSpec> parse_sink(std::string_view text);

// `option` has one entry, which is meant for SourceSpec::options.
Status check_source_option(const SourceSpec& source, const TableWords& option);
// Checks a sink whose fields the caller has set, and returns it in the form that the parser gives it.
StatusOr<SinkSpec> checked_sink(const SinkSpec& sink);
}  // namespace rs
