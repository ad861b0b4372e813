// Turns the constants of a query's conditions into parameters, so that queries which differ only in those can share a
// plan. It looks only at tokens, so the caller must check what the parameters have become. Pure.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rs::serve {
struct QueryShape {
  struct Constant {
    std::string text;  // Without quotes.
    bool is_integer = false;
  };
  std::string text;                 // Such as SELECT balance FROM accounts WHERE id = $1.
  std::vector<Constant> constants;  // The values of $1, $2 and so on.
};

// It takes the integers and the short texts that a WHERE compares with a name, also by BETWEEN, IN and ANY(ARRAY[]).
// There is no shape if the query has none of these, too many, or a parameter.
std::optional<QueryShape> shape_of(std::string_view query);
}  // namespace rs::serve
