// Functions that make a list of other lists, or search one.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "rows/functions/attempt.h"
#include "rows/functions/entries.h"
#include "rows/functions/library/nested_body.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/characters.h"

namespace rs::rows {
namespace {
using Elements = std::vector<Value>;

// Both bounds count from 1, or from -1 at the end, and are included.
struct SliceOf : NestedBody {
  Value operator()(Operands& in) {
    Elements all, slice;
    const bool is_list = in[0].type == Type::kJson;
    if (is_list && !read_list(in, 0, &all)) return {};
    const std::string_view text = to_text(in[0], in.arena());
    const auto size = static_cast<int64_t>(is_list ? all.size() : count_characters(text));
    const int64_t step = in.size() > 3 ? std::clamp(in.integer(3), -size - 1, size + 1) : 1;
    if (step == 0 || (step != 1 && !is_list))
      return in.refuse(3, {"is not a step", "only an array takes one, other than 0"});
    const auto place = [&](size_t i) { return in.integer(i) < 0 ? size + 1 + in.integer(i) : in.integer(i); };
    const int64_t first = std::max<int64_t>(place(step > 0 ? 1 : 2), 1), last = std::min(place(step > 0 ? 2 : 1), size);
    if (!is_list) {
      if (first > last) return Value::of_text("");
      const std::string_view start = text.substr(0, bytes_of_characters(text, static_cast<size_t>(last)));
      return Value::of_text(start.substr(bytes_of_characters(start, static_cast<size_t>(first - 1))));
    }
    for (int64_t i = step > 0 ? first : last; i >= first && i <= last; i += step)
      slice.push_back(all[static_cast<size_t>(i - 1)]);
    return list_of(in, slice);
  }
};

struct SortList : NestedBody {
  bool compile(Operands& in) {
    const auto word = [&in](size_t i, const char* usual) {
      return i < in.size() ? absl::AsciiStrToLower(std::string(in.text(i))) : usual;
    };
    const std::string order = word(1, "asc"), nulls = word(2, "nulls last");
    descending = order == "desc";
    nulls_first = nulls == "nulls first";
    const size_t wrong = !descending && order != "asc" ? 1 : !nulls_first && nulls != "nulls last" ? 2 : 0;
    if (wrong > 0) in.refuse(wrong, {"is not an order", "write list_sort(LIST, 'DESC', 'NULLS FIRST')"});
    return wrong == 0;
  }

  Value operator()(Operands& in) {
    Elements elements;
    if (!read_list(in, 0, &elements)) return {};
    std::vector<std::pair<std::string, Value>> keyed;
    for (const Value& element : elements)
      keyed.emplace_back(nulls_first && element.is_null() ? "" : key_of(element, descending), element);
    std::ranges::stable_sort(keyed, {}, [](const auto& each) -> const std::string& { return each.first; });
    std::ranges::transform(keyed, elements.begin(), [](const auto& each) { return each.second; });
    return list_of(in, elements);
  }

  bool descending = false, nulls_first = false;
};

struct ReverseList : NestedBody {
  Value operator()(Operands& in) {
    Elements elements;
    if (!read_list(in, 0, &elements)) return {};
    std::ranges::reverse(elements);
    return list_of(in, elements);
  }
};

// With a second list, it keeps only the values that are in that too.
struct DistinctElements : NestedBody {
  Value operator()(Operands& in) {
    Elements elements, others;
    if (!read_list(in, 0, &elements) || !read_list(in, in.size() - 1, &others)) return {};
    std::set<std::string> unseen;
    for (const Value& other : others) unseen.insert(key_of(other));
    std::erase_if(elements, [&](const Value& each) { return each.is_null() || unseen.erase(key_of(each)) == 0; });
    return list_of(in, elements);
  }
};

struct PositionInList : NestedBody {
  Value operator()(Operands& in) {
    Elements elements;
    if (!read_list(in, 0, &elements)) return {};
    const std::string wanted = key_of(collated_like(in[0], in[1]));
    const auto found = std::ranges::find_if(elements, [&](const Value& each) { return key_of(each) == wanted; });
    return found != elements.end() ? Value::of_integer(found - elements.begin() + 1) : Value();
  }
};

struct JoinLists : NestedBody {
  Value operator()(Operands& in) {
    Elements elements;
    for (size_t i = 0; i < in.size(); ++i)
      if (!is_missing(in[i]) && !read_list(in, i, &elements)) return {};
    return list_of(in, elements);
  }
};

struct FlattenLists : NestedBody {
  Value operator()(Operands& in) {
    Elements lists, elements;
    if (!read_list(in, 0, &lists)) return {};
    for (const Value& list : lists)
      if (!list.is_null() && !reader_.elements(list, in.arena(), &elements))
        return in.refuse(0, {"is not an array of arrays", {}});
    return list_of(in, elements);
  }
};

// Returns a list with the list of the first elements, that of the second, and so on. Shorter lists add nulls.
struct ZipLists : NestedBody {
  Value operator()(Operands& in) {
    std::vector<Elements> lists(in.size());
    size_t longest = 0, bytes = 0;
    for (size_t i = 0; i < in.size(); ++i) {
      if (!is_missing(in[i]) && !read_list(in, i, &lists[i])) return {};
      longest = std::max(longest, lists[i].size());
      bytes += in[i].size;
    }
    std::string out = "[";
    out.reserve(bytes);
    for (size_t place = 0; place < longest; ++place) {
      out += place > 0 ? ",[" : "[";
      for (size_t i = 0; i < lists.size(); ++i)
        put_element(place < lists[i].size() ? lists[i][place] : Value(), in.rules(), &out.append(i > 0 ? "," : ""));
      out += ']';
    }
    return Value::of_json(in.arena()->copy(out + "]"));
  }
};

// sort_entry(value, descending, key, ...) is the array of a text and the value. The texts of entries are ordered like
// their keys, and then like their values. With it, an aggregate that knows no order can keep one.
struct SortEntry : NestedBody {
  Value operator()(Operands& in) const {
    std::string key;
    for (size_t i = 1; i + 1 < in.size(); i += 2) key += key_of(in[i + 1], in[i].is_true());
    const std::string digits = "k" + absl::BytesToHexString(key);
    return list_of(in, Elements{Value::of_text(digits), in[0]});
  }
};

// entry_values(entries) returns their values in order.
struct EntryValues : NestedBody {
  Value operator()(Operands& in) {
    Elements entries, values;
    if (!read_list(in, 0, &entries)) return {};
    std::ranges::sort(entries, {}, &Value::text);
    for (const Value& entry : entries) {
      Elements parts;
      if (!reader_.elements(entry, in.arena(), &parts) || parts.size() != 2)
        return in.refuse(0, {"has no entries", {}});
      values.push_back(parts[1]);
    }
    return list_of(in, values);
  }
};

// Returns the JSON that stands for a value in a list. It is never null, so the aggregate list() does not skip it.
Value as_list_element(Operands& in) {
  put_element(is_missing(in[0]) ? Value() : in[0], in.rules(), &in.empty_buffer());
  return in.buffered(Type::kJson);
}

// The evaluator computes lambdas itself, and calls this only for an argument that belongs to none.
Value refuse_lambda(Operands& in) { return in.refuse(0, {"is used outside of its lambda", "write the lambda in SQL"}); }
constexpr auto kMakeLambda = by_row<refuse_lambda, Need::kNullable>;
Value attempted_value(Operands& in) { return in[0]; }  // Its operands have been computed, so they have not failed.

constexpr Function kListFunctions[] = {
    described({Topic::kLists, "list_slice(array, first, last[, step])", "T, integer, integer[, integer] -> T",
               "a part of an array or a text; in SQL also x[first:last]", "[5, 6, 7, 8][2:-2]", "array_slice"},
              with_state<SliceOf, Need::kAny, Need::kInteger>),
    described({Topic::kLists, "list_sort(array[, 'DESC'])", "list(T)[, options[, options]] -> list(T)",
               "the elements in order, with nulls last", "list_sort([3, 1, 2])", "array_sort"},
              with_state<SortList, Need::kAny, Need::kSetting>),
    described({Topic::kLists, "list_reverse(array)", "list(T) -> list(T)", "the elements from last to first",
               "list_reverse([1, 2])", "array_reverse"},
              with_state<ReverseList, Need::kAny>),
    described({Topic::kLists, "list_distinct(array)", "list(T) -> list(T)", "each value once, without nulls",
               "list_sort(list_distinct([2, 1, 2, NULL]))", "array_distinct"},
              with_state<DistinctElements, Need::kAny>),
    described({Topic::kLists, "list_intersect(a, b)", "list(T), list(T) -> list(T)", "each value that both have",
               "list_intersect([1, 2], [2, 3])", "array_intersect"},
              with_state<DistinctElements, Need::kAny>),
    described({Topic::kLists, "list_position(array, x)", "list(T), T -> bigint", "the place of x, from 1, or null",
               "list_position(['a', 'b'], 'b')", "list_indexof array_position array_indexof"},
              with_state<PositionInList, Need::kAny, Need::kNullable>),
    described({Topic::kLists, "list_concat(a, b, ...)", "list(T), list(T), ... -> list(T)",
               "joins arrays, skipping null ones", "list_concat([1], [2, 3])", "list_cat array_concat array_cat"},
              with_state<JoinLists, Need::kNullable>),
    described({Topic::kLists, "flatten(arrays)", "list(list(T)) -> list(T)", "joins the arrays within an array",
               "flatten([[1], [2, 3]])"},
              with_state<FlattenLists, Need::kAny>),
    internal_function("zip_lists", 1, kAnyCount, with_state<ZipLists, Need::kNullable>),
    internal_function("sort_entry", 1, kAnyCount, with_state<SortEntry, Need::kAny, Need::kNullable>),
    internal_function("as_element", 1, 1, by_row<as_list_element, Need::kNullable>),
    internal_function("entry_values", 1, 1, with_state<EntryValues, Need::kAny>),
    internal_function(kTransformCall, 3, 3, kMakeLambda),
    internal_function(kSelectCall, 3, 3, kMakeLambda),
    internal_function(kReduceCall, 3, 4, kMakeLambda),
    internal_function(kLambdaArgumentCall, 2, 2, kMakeLambda),
    internal_function(kAttemptCall, 2, 2, by_row<attempted_value, Need::kNullable>),
};
}  // namespace

std::span<const Function> list_functions() { return kListFunctions; }
}  // namespace rs::rows
