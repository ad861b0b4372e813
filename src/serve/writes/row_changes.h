// Applies one statement to the pending rows of its transaction.
#pragma once
#include <string_view>

#include "serve/command.h"
#include "serve/writes/write_queries.h"
#include "serve/writes/write_transaction.h"

namespace rs::serve {
// `copied` is the data of a COPY. After an error, some of the statement's rows may be pending.
StatusOr<WriteResult> change_rows(const Command& command, const QueryParameters& parameters, std::string_view copied,
                                  WriteQueries* queries, PendingRows* pending, const PendingRows::Committed& views);

InputRows input_of_table(const WritableTable& table, bool has_excluded);  // It has no rows yet.
}  // namespace rs::serve
