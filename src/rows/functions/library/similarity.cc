// How much two texts differ. As in DuckDB, all these functions compare characters, and not bytes.
#include <algorithm>
#include <bitset>
#include <numeric>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "rows/functions/entries.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/characters.h"

namespace rs::rows {
namespace {
// The work grows with the product of the two lengths.
bool refuses_long_texts(Operands& in) {
  constexpr size_t kLongestBytes = 10'000;
  const size_t longer = in[0].size >= in[1].size ? 0 : 1;
  if (in[longer].size <= kLongestBytes) return false;
  in.refuse(longer, {"has more than 10000 bytes to compare", "shorten it first, for example with left(COLUMN, 1000)"});
  return true;
}

using Characters = std::vector<std::string_view>;

Characters characters_of(std::string_view text) {
  Characters characters;
  for (; !text.empty(); text.remove_prefix(characters.back().size())) characters.push_back(first_character(text));
  return characters;
}

class EditDistance {
 public:
  Value operator()(Operands& in) {
    if (refuses_long_texts(in)) return {};
    const Characters b = characters_of(in.text(1));
    row_.resize(b.size() + 1);
    std::iota(row_.begin(), row_.end(), 0);
    for (const std::string_view character : characters_of(in.text(0))) {
      int64_t diagonal = row_[0]++;
      for (size_t j = 1; j <= b.size(); ++j) {
        const int64_t replaced = diagonal + (character == b[j - 1] ? 0 : 1);
        diagonal = row_[j];
        row_[j] = std::min({replaced, row_[j] + 1, row_[j - 1] + 1});
      }
    }
    return Value::of_integer(row_.back());
  }

 private:
  std::vector<int64_t> row_;
};

Value differing_places(Operands& in) {
  const Characters a = characters_of(in.text(0)), b = characters_of(in.text(1));
  if (a.size() != b.size()) return in.refuse(1, {"has another length than the first text", "use levenshtein"});
  int64_t count = 0;
  for (size_t i = 0; i < a.size(); ++i) count += a[i] != b[i] ? 1 : 0;
  return Value::of_integer(count);
}

Value share_of_common_characters(Operands& in) {
  absl::flat_hash_map<std::string_view, std::bitset<2>> sides;
  for (const size_t side : {0, 1})
    for (const std::string_view character : characters_of(in.text(side))) sides[character].set(side);
  const auto common = std::ranges::count_if(sides, [](const auto& each) { return each.second.all(); });
  return sides.empty() ? Value() : Value::of_float(static_cast<double>(common) / static_cast<double>(sides.size()));
}

double jaro_similarity(const Characters& a, const Characters& b) {
  const size_t reach = std::max<size_t>(std::max(a.size(), b.size()) / 2, 1) - 1;
  std::vector<bool> is_taken(b.size());
  Characters matched;  // In the order of `a`.
  for (size_t i = 0; i < a.size(); ++i) {
    for (size_t j = i - std::min(i, reach); j < std::min(b.size(), i + reach + 1); ++j) {
      if (is_taken[j] || a[i] != b[j]) continue;
      is_taken[j] = true;
      matched.push_back(a[i]);
      break;
    }
  }
  if (matched.empty()) return 0;
  size_t misplaced = 0;
  for (size_t j = 0, next = 0; j < b.size(); ++j)
    if (is_taken[j]) misplaced += b[j] != matched[next++] ? 1 : 0;
  const size_t transpositions = misplaced / 2;
  const auto count = static_cast<double>(matched.size());
  return (count / static_cast<double>(a.size()) + count / static_cast<double>(b.size()) +
          (count - static_cast<double>(transpositions)) / count) /
         3;
}

// Winkler's variant rewards a common beginning of up to four characters, in texts that are similar anyway.
template <bool kWinkler>
Value jaro_of_texts(Operands& in) {
  if (refuses_long_texts(in)) return {};
  const Characters a = characters_of(in.text(0)), b = characters_of(in.text(1));
  const double jaro = jaro_similarity(a, b);
  const auto prefix = static_cast<double>(std::min<ptrdiff_t>(4, std::ranges::mismatch(a, b).in1 - a.begin()));
  return Value::of_float(kWinkler && jaro > 0.7 ? jaro + prefix * 0.1 * (1 - jaro) : jaro);
}

constexpr Function kSimilarityFunctions[] = {
    described(
        {Topic::kText, "levenshtein(a, b)", "text, text -> bigint",
         "the number of characters to insert, delete or replace", "levenshtein('kitten', 'sitting')", "editdist3"},
        with_state<EditDistance, Need::kText>),
    described({Topic::kText, "hamming(a, b)", "text, text -> bigint", "the number of places at which they differ",
               "hamming('rain', 'ruin')", "mismatches"},
              by_row<differing_places, Need::kText>),
    described({Topic::kText, "jaccard(a, b)", "text, text -> double",
               "the share of their distinct characters that both have", "jaccard('rain', 'ruin')"},
              by_row<share_of_common_characters, Need::kText>),
    described({Topic::kText, "jaro_similarity(a, b)", "text, text -> double", "from 0, for nothing in common, to 1",
               "round(jaro_similarity('Martha', 'Marhta'), 3)"},
              by_row<jaro_of_texts<false>, Need::kText>),
    described({Topic::kText, "jaro_winkler_similarity(a, b)", "text, text -> double",
               "the same, with more weight on the beginning", "round(jaro_winkler_similarity('Martha', 'Marhta'), 3)"},
              by_row<jaro_of_texts<true>, Need::kText>),
};
}  // namespace

std::span<const Function> similarity_functions() { return kSimilarityFunctions; }
}  // namespace rs::rows
