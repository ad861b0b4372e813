// The text that a .gz, .zst, UTF-16 or container file stands for, as a file that is only read. Members (gzip) and
// frames (zstd) may follow one another; zeros behind a gzip member are padding.
//
// It is read from the front. The newest megabytes of the text are held, so going back a little costs nothing, and going
// back further begins anew. Memory is bounded whatever the file declares: a zstd window of 128 MiB at most.
#pragma once
#include <memory>
#include <string>

#include "format/packing.h"
#include "io/file.h"

namespace rs {
// `path` is for errors (kInputDamaged), which name the byte of the packed file. An error stays.
std::unique_ptr<io::File> unpacked(std::unique_ptr<io::File> packed, Packing packing, std::string path,
                                   std::string reading = "");

// The same for a file or stream of any kind, which the first read finds out. Reading an archive fails as not_text()
// says, also if it is compressed. See container_text() for `schema` and `reading`.
std::unique_ptr<io::File> as_text(std::unique_ptr<io::File> file, std::string name, std::string argument = "FILE",
                                  std::string* schema = nullptr, std::string reading = "");
}  // namespace rs
