// Expressions that make the verbs compare values as SQL does.
#pragma once
#include "sql/algebra/expr.h"

namespace rs::sql {
// The verbs compare text by what it spells, so that '9' < '10'. A prefix makes any text a word, which is compared by
// bytes. Values of other types pass unchanged.
Expr by_bytes(Expr value);
Expr from_bytes(Expr value);  // Removes that prefix.

// In a key, a cell such as NA is text, although `is null` holds for it. This is null only if the key matches nothing.
Expr key_or_null(Expr value);
// The verbs group by the text of a key. This gives equal values one spelling, which is fit for the output.
Expr group_key(Expr value);
// Two values have the same result exactly if a join pairs them. It is not fit for the output.
Expr match_key(Expr value);
// A word that tells apart every spelling of a value, and null. A join on it pairs rows as grouping by text does.
Expr identity_key(Expr value);
Expr row_key(std::vector<Expr> values);  // A text that is the same exactly if GROUP BY finds all values equal.
}  // namespace rs::sql
