// Answers the reads of the storage protocol with ranged requests to S3, so that plain objects are dealt in byte ranges
// by the code that reads files in HyDFS.
#pragma once
#include <memory>
#include <vector>

#include "connectors/external/external.h"
#include "connectors/s3/listing.h"

namespace rs::s3 {
// `objects` correspond to the files of the context's graph.
std::unique_ptr<Source> open_ranges(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access,
                                    std::vector<Object> objects);
}  // namespace rs::s3
