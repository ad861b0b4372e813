// The file systems that executors reach through Hadoop: s3:// and hdfs://.
#pragma once
#include <string>

#include "spark/ends/ends.h"

namespace rs::spark {
inline bool is_storage_scheme(const std::string& scheme) { return scheme == "s3" || scheme == "hdfs"; }

// Returns Hadoop's URL for `path`, which is what follows the colon of `scheme`. Adds the statement that configures the
// bucket, unless `code` has it already. Errors: kBadUrl, kNotInSpark, and those of Connections::find().
StatusOr<std::string> hadoop_url(const EndContext& context, const std::string& scheme, const std::string& path,
                                 JobCode* code);
// The same as a Python literal.
StatusOr<std::string> storage_url(const EndContext& context, const std::string& scheme, const std::string& path,
                                  JobCode* code);
}  // namespace rs::spark
