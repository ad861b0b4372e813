#include "format/packing.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
using namespace std::string_view_literals;

struct BinaryFormat {
  const char* name;
  const char* command;  // It writes the text of FILE to standard output.
  std::string_view begins = {};
  size_t offset = 0;  // Where `holds` stands.
  std::string_view holds = {};
};

// The first match counts. No signature is one with which a text is likely to begin.
constexpr BinaryFormat kBinaryFormats[] = {
    {"a tar archive", "tar -xOf FILE", "", 257, "ustar\0"sv},
    {"a tar archive", "tar -xOf FILE", "", 257, "ustar  \0"sv},
    {"a zip archive", "unzip -p FILE", "PK\3\4"},
    {"a zip archive", "unzip -p FILE", "PK\5\6"},
    {"a 7z archive", "7z x -so FILE", "7z\xbc\xaf\x27\x1c"},
    {"a rar archive", "unrar p -inul FILE", "Rar!\x1a\x07"},
    {"compressed by xz", "xz -dc FILE", "\3757zXZ"},
    {"compressed by bzip2", "bzip2 -dc FILE", "BZh", 4, "1AY&SY"},
    {"compressed by bzip2", "bzip2 -dc FILE", "BZh", 4, "\x17rE8P\x90"},
    {"compressed by lz4", "lz4 -dc FILE", "\x04\x22\x4d\x18"},
    {"compressed by lz4", "lz4 -dc FILE", "\x02\x21\x4c\x18"},
    {"compressed by compress (.Z)", "gzip -dc FILE", "\x1f\x9d"},
    {"an Excel 97 workbook or another Office file", "xls2csv FILE", "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"},
    {"an SQLite database", "sqlite3 -csv -header FILE 'SELECT ...'", "SQLite format 3\0"sv},
    {"in UTF-32", "iconv -f UTF-32 -t UTF-8 FILE", "\xff\xfe\0\0"sv},
    {"in UTF-32", "iconv -f UTF-32 -t UTF-8 FILE", "\0\0\xfe\xff"sv},
};
constexpr BinaryFormat kUnmarkedUtf16[] = {
    {"in UTF-16 without a byte-order mark", "iconv -f UTF-16LE -t UTF-8 FILE"},
    {"in UTF-16 without a byte-order mark", "iconv -f UTF-16BE -t UTF-8 FILE"},
};

// True if the first eight pairs of bytes each have a character at `low` and NUL in the other place.
bool alternates_with_nul(std::string_view beginning, size_t low) {
  constexpr size_t kBytes = 16;
  if (beginning.size() < kBytes) return false;
  for (size_t at = 0; at < kBytes; at += 2)
    if (static_cast<uint8_t>(beginning[at + low]) < '\t' || beginning[at + 1 - low] != '\0') return false;
  return true;
}

const BinaryFormat* binary_format(std::string_view beginning) {
  for (const BinaryFormat& format : kBinaryFormats) {
    if (beginning.starts_with(format.begins) && beginning.size() >= format.offset &&
        beginning.substr(format.offset).starts_with(format.holds))
      return &format;
  }
  for (const size_t low : {0, 1})
    if (alternates_with_nul(beginning, low)) return &kUnmarkedUtf16[low];
  return nullptr;
}
}  // namespace

Packing packing_of(std::string_view beginning) {
  if (beginning.starts_with("\x1f\x8b\x08")) return Packing::kGzip;
  if (beginning.starts_with("\x28\xb5\x2f\xfd")) return Packing::kZstd;
  const bool skippable_frame =  // pzstd begins with one.
      beginning.size() > 3 && (beginning[0] & 0xf0) == 0x50 && beginning.substr(1, 3) == "\x2a\x4d\x18";
  if (skippable_frame) return Packing::kZstd;
#define RS_CODEC(descriptor, signature) \
  if (sizeof(signature) > 1 && beginning.starts_with(signature)) return Packing::kContainer;
#include "format/codecs.def"
#undef RS_CODEC
  if (binary_format(beginning) != nullptr) return Packing::kOther;
  return beginning.starts_with("\xff\xfe") || beginning.starts_with("\xfe\xff") ? Packing::kUtf16 : Packing::kNone;
}

StatusOr<Packing> packing_of(io::File& file) {
  char first[kSignatureBytes] = {};
  const StatusOr<io::ReadResult> read = file.read(0, first);
  if (!read.ok()) return read.status();
  return packing_of(std::string_view(first, read->size));
}

Status not_text(std::string_view beginning, const std::string& name, const std::string& argument) {
  const BinaryFormat* const format = binary_format(beginning);
  RS_CHECK(format != nullptr, "only a known format is refused");
  const std::string command = absl::StrReplaceAll(format->command, {{"FILE", argument}});
  return make_error(ErrorId::kInputKind, absl::StrCat(name, " is ", format->name, " and cannot be read as text"),
                    {{"next", absl::StrCat("convert it first: ", command, " | rainstorm run '...'")}});
}
}  // namespace rs
