// Computes the rows of an INSERT or a COPY, with the types and the defaults of their table.
#pragma once
#include <functional>
#include <span>
#include <string_view>

#include "serve/command.h"
#include "serve/writes/write_plan.h"
#include "serve/writes/write_queries.h"

namespace rs::serve {
using TakeNewRow = std::function<Status(std::span<const rows::Value> row)>;

// Errors of both: those of `take` and of queries, and kRowRefused.
Status inserted_rows(const WriteCommand& command, const WritePlan& plan, const QueryParameters& parameters,
                     WriteQueries* queries, const TakeNewRow& take);
Status copied_rows(std::string_view data, const CopyOptions& options, const WritePlan& plan, WriteQueries* queries,
                   const TakeNewRow& take);

Status check_encoding(std::string_view text);  // A row could not keep an invalid byte. Errors: kRowRefused.
// Refuses a constant that a cast to the column would change silently. Errors: kRowRefused.
Status check_constant(const WrittenValue& value, const DataType& column);
}  // namespace rs::serve
