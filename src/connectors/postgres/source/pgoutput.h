// Decodes what a server sends during logical replication with version 1 of pgoutput, and the rows of COPY in its text
// format. Results refer to the bytes that they were decoded from.
#pragma once
#include <string>
#include <string_view>

#include "connectors/capture/stream_message.h"

namespace rs::postgres {
// `bytes` is the content of one CopyData message. Returns false if it is malformed.
bool decode_stream_message(std::string_view bytes, StreamMessage* message);
std::string encode_status_update(Lsn confirmed);  // It asks for a keepalive in return.

// Splits one row with its line feed, and removes the escapes in place. Returns false if it is malformed.
bool decode_copy_row(std::string* row, Cells* cells);
}  // namespace rs::postgres
