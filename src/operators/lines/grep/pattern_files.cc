#include "operators/lines/grep/pattern_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/hash.h"
#include "operators/options.h"

namespace rs {
namespace {
constexpr size_t kMostBytes = 16u << 20;
constexpr size_t kMostPatterns = 64;  // grep itself is made for long lists

StatusOr<std::string> read_patterns(const std::string& path, io::Directory* files) {
  StatusOr<std::string> text = io::read_whole(path, kMostBytes, files);
  if (text.ok()) return text;
  const bool missing = absl::IsNotFound(text.status());
  return make_error(
      missing ? ErrorId::kNoInput : ErrorId::kInputUnread,
      missing ? path + " does not exist" : "could not read " + path + ": " + std::string(text.status().message()),
      {{"where", "grep -f " + path}, {"next", "specify a file with one pattern per line"}});
}
}  // namespace

StatusOr<bool> inline_pattern_files(VerbWords argv, io::Directory* files, std::vector<std::string>* to,
                                    std::string* reads) {
  const Options options = read_options(argv.subspan(1), "aivFEGwxe:f:");
  if (!options.has('f') || !options.unknown.empty() || options.without_value != 0) return false;
  *to = {argv[0]};
  bool patterns = false, few = true;
  uint64_t hash = 0;
  for (const auto& [option, value] : options.set) {
    std::string text = value;
    if (option == 'f') {
      if (value == "-") return false;
      StatusOr<std::string> read = read_patterns(value, files);
      if (!read.ok()) return read.status();
      hash = hash64(*read, hash);
      *reads = absl::StrCat("patterns-", absl::Hex(hash, absl::kZeroPad16));
      few &= read->find('\0') == std::string::npos &&
             std::count(read->begin(), read->end(), '\n') <= static_cast<ptrdiff_t>(kMostPatterns);
      if (read->empty()) continue;  // no pattern; a file with an empty line has one
      text = *std::move(read);
      if (text.ends_with('\n')) text.pop_back();
    }
    const bool pattern = option == 'e' || option == 'f';
    to->push_back(std::string("-") + (pattern ? 'e' : option));
    if (pattern) to->push_back(std::move(text));
    patterns |= pattern;
  }
  if (!options.operands.empty()) to->push_back("--");
  to->insert(to->end(), options.operands.begin(), options.operands.end());
  return patterns && few;
}
}  // namespace rs
