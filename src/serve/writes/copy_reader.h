// Reads the data of COPY FROM, in PostgreSQL's formats text, csv and binary. Pure.
#pragma once
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "serve/command.h"

namespace rs::serve {
using CopiedCell = std::optional<std::string>;  // It is empty for NULL. In the binary format, it has the binary form.

// Passes on each row, which has `columns` cells. An error says in which row it was. Errors: those of `take`,
// kRowRefused.
Status read_copied_rows(std::string_view data, const CopyOptions& options, size_t columns,
                        const std::function<Status(std::span<const CopiedCell>)>& take);
}  // namespace rs::serve
