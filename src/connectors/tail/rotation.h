// The names that rotation gives to the files of a log, and the order of such files. Nothing here looks at a disk.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rs {
// A dot, a dash or an underscore and digits, behind the log's name (app.log.1, app.log-20261218.gz) or before its
// extension (app.1.log, app-2026-12-18.log).
struct RotatedName {
  uint64_t number = 0;   // All the digits.
  bool inside = false;   // They stand before the extension.
  bool typical = false;  // A date, or a dot and a small number. server.8081.log and worker-1 may be logs of their own.
};
std::optional<RotatedName> rotated_name(std::string_view name, std::string_view log);
bool is_date(const RotatedName& name);

std::string_view without_compression(std::string_view name);  // app.log.1 for app.log.1.gz
inline std::string base_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

struct FileAge {
  int64_t mtime_ns = 0;
  std::optional<RotatedName> name;
};
// Counted files come down to 1, dates rise. False unless both have a number.
bool is_numbered_after(const FileAge& one, const FileAge& other);
// Decides by time, and by number where the times are too close to tell.
bool is_written_after(const FileAge& one, const FileAge& other);
// Allows for compressors that round a file's time down to seconds.
bool is_not_older(int64_t mtime_ns, int64_t than_ns);
}  // namespace rs
