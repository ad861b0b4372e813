// Reads a container file of any format. Errors: those of the file, and kInputDamaged, which calls the file `name`.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "codecs/codec.h"
#include "format/data_type.h"
#include "io/file.h"

namespace rs {
// A columnar file that arrives through a pipe is copied to such a file first. main sets this function before any thread
// starts. If it is null, the copy is kept in memory.
inline StatusOr<std::unique_ptr<io::File>> (*open_spool_file)() = nullptr;

// Returns the rows as JSON Lines. The text is read from the front, and going back by more than a line starts over.
// Unless `schema` is null, it receives the text of the columns by the first successful read. For `reading`, see
// container_reading.h.
std::unique_ptr<io::File> container_text(const Codec& codec, std::unique_ptr<io::File> file, std::string name,
                                         std::string* schema = nullptr, std::string reading = "");

// Returns the columns, or nothing if the file is no container. REQUIRES: the file has a size, and its reads never wait.
// Unless `definition` is null, it receives FileDecoder::definition().
StatusOr<std::optional<DataType>> container_schema(io::File& file, const std::string& name,
                                                   std::string* definition = nullptr);

// Turns a decoder's plain kDataLoss into kInputDamaged, and returns any other status unchanged.
Status container_error(const Status& status, const Codec& codec, const std::string& name);
}  // namespace rs
