// The SQLSTATEs of errors in queries. Pure.
#pragma once
#include "base/status.h"

namespace rs::serve {
// The compiler and the functions report most mistakes under a few codes, whereas clients of PostgreSQL tell them apart.
// Returns the error with the state that PostgreSQL has for its cause, if it has none of its own yet.
Status with_postgres_state(const Status& error);
}  // namespace rs::serve
