// The words NAME=VALUE that may follow an S3 source or sink, and their values.
#pragma once
#include <cstdint>
#include <string_view>

#include "connectors/connector.h"
#include "connectors/multiline.h"
#include "engine/sink.h"
#include "storage/start.h"

namespace rs::s3 {
// Each of these fails with kBadValue.
Status check_read(std::string_view value);
Status check_followed_read(std::string_view value);
Status check_sample(std::string_view value);
Status check_from(std::string_view value);
Status check_every(std::string_view value);
Status check_size(std::string_view value);
Status check_age(std::string_view value);
Status check_compress(std::string_view value);

inline constexpr Setting kSampleSetting = {"sample", "N|all", "objects that name the columns (default: 16)",
                                           check_sample};
inline constexpr Setting kSourceSettings[] = {
    kMultilineSettings[0],
    kSampleSetting,
    {"read", "in-order|ranges|lines", "one task or several read; lines: one CSV row in each", check_read}};
inline constexpr Setting kFollowSettings[] = {
    kMultilineSettings[0],
    kSampleSetting,
    {"read", "lines", "no CSV cell spans lines", check_followed_read},
    {"from", "oldest|latest|TIME|10m", "ignore older objects (default: oldest)", check_from},
    {"every", "DURATION", "how often to list the prefix (default: 10s)", check_every}};
inline constexpr Setting kSinkSettings[] = {
    {"size", "SIZE", "end an object after this much text (default: 128MiB)", check_size},
    {"age", "DURATION", "or this long after its first line (default: 60s)", check_age},
    {"compress", "gzip|zstd", "compress each object", check_compress}};

// The settings have been checked when the job was parsed. A stored value that is not valid yields the default.
storage::Start start_of(const Settings& settings);
size_t sampled_objects(const Settings& settings);
int64_t listing_interval_ns(const Settings& settings);

Rolling rolling_of(const Settings& settings);

enum class Compression { kNone, kGzip, kZstd };
Compression compression_of(const Settings& settings);
}  // namespace rs::s3
