// The files of the web page and of the manual. The build makes them from ui/ and docs/, and embeds them in the binary
// (cmake/ui.cmake).
#pragma once
#include <span>
#include <string_view>

namespace rs {
struct PageFile {
  std::string_view path;  // "/" for the page's HTML, "/ui/NAME" for its other files, and "/manual/PATH".
  std::string_view content_type;
  std::string_view content;
};

std::span<const PageFile> page_files();

// Returns nullptr if the page has no file with this request path.
inline const PageFile* find_page_file(std::string_view path) {
  for (const PageFile& file : page_files())
    if (file.path == path) return &file;
  return nullptr;
}
}  // namespace rs
