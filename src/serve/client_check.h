// Passes any bytes to all that reads the texts and the values of a client. The property test and the fuzzer share it.
#pragma once
#include <string_view>

#include "base/check.h"
#include "serve/command.h"
#include "serve/parameters.h"
#include "serve/query_shape.h"
#include "serve/writes/copy_reader.h"
#include "sql/script_edit.h"

namespace rs::serve {
// Returns the number of statements before the end or the first error.
inline size_t check_client_text(std::string_view bytes) {
  for (const PostgresType& type : postgres_types())
    for (const bool is_array : {false, true})
      for (const bool is_binary : {false, true})
        if (const auto value = read_parameter({&type, is_array}, bytes, is_binary); value.ok())
          json_of_parameter(*value);
  sql::edit_script("CREATE VIEW v AS SELECT 1", bytes).IgnoreError();
  for (const auto format : {CopyOptions::Format::kText, CopyOptions::Format::kCsv, CopyOptions::Format::kBinary})
    read_copied_rows(bytes, {format}, 2, [](std::span<const CopiedCell> cells) {
      RS_CHECK(cells.size() == 2, "a row has a cell for each column");
      return Ok();
    }).IgnoreError();
  if (const std::optional<QueryShape> shape = shape_of(bytes))
    RS_CHECK(!shape->constants.empty() && !shape_of(shape->text), "a shape has parameters");
  size_t at = 0;
  for (size_t statements = 0;; ++statements) {
    const size_t before = at;
    const StatusOr<Command> command = next_command(bytes, &at);
    if (!command.ok() || command->kind == Command::Kind::kEmpty) return statements;
    RS_CHECK(before < at && at <= bytes.size() && command->offset.value_or(0) <= at,
             "a statement lies within the text");
  }
}
}  // namespace rs::serve
