// The value of a column as an expression over the columns of a job's sources. It contains no name that a stage has
// given, so it can be compared between two versions of a job.
#pragma once
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

namespace rs {
struct Term {
  enum class Kind : uint8_t {
    kColumn,  // Of a source. `text` is its name.
    kText,
    kLiteral,  // Any other constant, as it is spelled.
    kCall,     // A function, an operator or an aggregate, or one of `case`, `coalesce`, `and` and `or`.
    kPassage,  // The first argument after it has passed a stage, such as one side of a join.
  };
  Kind kind = Kind::kCall;
  std::string text;
  std::vector<const Term*> arguments = {};
  uint64_t hash = 0;  // Of all the above. Terms with equal hashes are taken as equal.
};

// Owns terms, which may share their arguments.
class Terms {
 public:
  // `input` tells apart the columns of different sources.
  const Term* make(Term::Kind kind, std::string text, std::vector<const Term*> arguments = {}, uint32_t input = 0);

 private:
  std::deque<Term> terms_;
};

// The call under which the time of a window is compared.
constexpr const char* kWindowTimeCall = "window";

// True if the terms are equal, or if one only guards the other against rows on which it fails, as nullif(DIVISOR, 0)
// and try_cast do. State that was computed with one is then also right for the other.
bool is_same_measure(const Term& before, const Term& after);
// True if `guarded` is `plain` with no other guards than try_cast, and nullif(d, 0) for a divisor of //. It accepts
// fewer than is_same_measure(), because a view must equal its query on all rows: in SQL, 1 / 0 is no error.
bool only_adds_guards(const Term& guarded, const Term& plain);

std::string term_text(const Term& term);  // For messages. A long term is cut.
}  // namespace rs
