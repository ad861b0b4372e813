// How a value of a union names its branch in JSON (docs/reference/details/avro-protobuf.md). A record has the tag as
// its first member, as in {"_branch":"Deposit","amount":7}. Any other value is wrapped, as in
// {"_branch":"long","value":7}.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "codecs/json_output.h"
#include "format/data_type.h"
#include "rows/parquet/json_value.h"

namespace rs::codecs {
constexpr std::string_view kBranchMember = "_branch";

class BranchTag {
 public:
  BranchTag() = default;
  BranchTag(std::string_view name, bool wraps);
  bool is_set() const { return !opening_.text().empty(); }

  // Writes the tag and the value, following the convention of JsonOutput. Unless the tag wraps it, the value is an
  // object.
  template <class PutValue>
  char* put(JsonOutput* out, char* to, const PutValue& put_value) const {
    to = out->literal(opening_, to);
    if (to == nullptr) return nullptr;
    const size_t begin = out->offset_of(to);
    to = put_value(to);
    if (to == nullptr) return nullptr;
    if (wraps_) return put_char('}', to);
    char* const brace = out->at_offset(begin);
    if (to - brace == 2) return put_char('}', brace);
    *brace = ',';
    return to;
  }

 private:
  Literal opening_;
  bool wraps_ = false;
};

struct TaggedValue {
  std::string tag;
  std::string rest;                              // The object without its tag.
  JsonValue value = {JsonValue::Kind::kAbsent};  // Its member `value`, which lies in the original text.
  JsonValue record() const { return {JsonValue::Kind::kObject, rest}; }
};
std::optional<TaggedValue> split_tag(const JsonValue& json);  // Returns nothing unless it is an object with a tag.

bool has_union(const DataType& type);  // At any depth.
// The end of a sentence about a value that has no tag.
std::string ambiguous_branch(std::string_view first, std::string_view second);
}  // namespace rs::codecs
