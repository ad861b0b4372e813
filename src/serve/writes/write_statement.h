// Describes and binds an INSERT, an UPDATE, a DELETE or a COPY FROM of a client.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "serve/command.h"
#include "serve/writes/write_queries.h"
#include "serve/writes/write_transaction.h"

namespace rs::serve {
// Finds the types of the parameters that have none in *types, and returns the columns of RETURNING, or those that a
// COPY fills. REQUIRES of both: the command is a kWrite.
StatusOr<std::vector<DataType>> describe_write(const Command& command, WriteQueries* queries,
                                               std::vector<WireType>* types);
// `copied` is the data of a COPY. The queries must outlive the result. Errors: kRowRefused.
StatusOr<Write> bind_write(const Command& command, QueryParameters parameters, std::string copied,
                           WriteQueries* queries);
}  // namespace rs::serve
