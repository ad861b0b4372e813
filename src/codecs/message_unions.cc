#include "codecs/message_unions.h"

#include <algorithm>
#include <vector>

#include "format/json/json_null.h"
#include "rows/parquet/parse_value.h"

namespace rs::codecs {
BranchTag::BranchTag(std::string_view name, bool wraps)
    : opening_("{" + quoted_json(kBranchMember) + ":" + quoted_json(name) + (wraps ? R"(,"value":)" : "")),
      wraps_(wraps) {}

std::optional<TaggedValue> split_tag(const JsonValue& json) {
  if (!json.is_object() || json.text.find(kBranchMember) == json.text.npos) return std::nullopt;
  JsonLevels levels;
  const std::vector<JsonValue>* const pairs = levels.members_of_row(json.text);
  TaggedValue tagged{.tag = "", .rest = "{"};
  std::string scratch;
  for (size_t i = 0; pairs != nullptr && i < pairs->size(); i += 2) {
    const JsonValue &key = (*pairs)[i], &member = (*pairs)[i + 1];
    if (tagged.tag.empty() && key.content(&scratch) == kBranchMember && member.is_string()) {
      tagged.tag = member.content(&scratch);
      continue;
    }
    if (key.content(&scratch) == "value") tagged.value = member;
    tagged.rest.append(tagged.rest.size() == 1 ? "" : ",")
        .append(key.text)
        .append(":")
        .append(is_json_null(member) ? kJsonNull : member.text);
  }
  if (tagged.tag.empty()) return std::nullopt;
  tagged.rest.push_back('}');
  return tagged;
}

bool has_union(const DataType& type) {
  return type.kind == DataType::Kind::kUnion || std::ranges::any_of(type.children, has_union);
}

std::string ambiguous_branch(std::string_view first, std::string_view second) {
  return "is a union, and its value does not tell the branch " + std::string(first) + " from " + std::string(second) +
         " (add unions=tagged after a source in Kafka, or give the column the type json)";
}
}  // namespace rs::codecs
