// Advice that several errors of the source and the sink share.
#pragma once

namespace rs::postgres {
// A new start deletes no rows from a table, a topic or a stream, and --fresh is refused without a state or a name.
constexpr const char* kStartOver =
    "remove what the job has written, and repeat its command, with --fresh if that has --state or --name";
}  // namespace rs::postgres
