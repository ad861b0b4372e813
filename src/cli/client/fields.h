// Fields of a JSON object that came from a node: one that is missing, or of another type, is as if it were empty. For
// the .cc files of this folder.
#pragma once
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace rs {
using Json = nlohmann::ordered_json;

inline Json read_json(std::string_view text) { return Json::parse(text, nullptr, false); }

inline StatusOr<Json> answer_object(std::string_view answer) {
  Json json = read_json(answer);
  if (json.is_object()) return json;
  return make_error(ErrorId::kApiAnswer, "unexpected response from the node: not a JSON object",
                    {{"next", "check that the node runs the same version"}});
}

inline std::string text_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

inline uint64_t number_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number_unsigned() ? found->get<uint64_t>() : 0;
}

inline double real_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number() ? found->get<double>() : 0;
}

inline bool has(const Json& object, const char* name) { return object.is_object() && object.contains(name); }

inline bool flag_in(const Json& object, const char* name) { return has(object, name) && object[name] == true; }

inline const Json& list_in(const Json& object, const char* name) {
  static const Json kNone = Json::array();
  return has(object, name) && object[name].is_array() ? object[name] : kNone;
}

const Json& list_in(const Json&& object, const char* name) = delete;  // it would not live long enough

inline std::vector<std::string> texts_in(const Json& object, const char* name) {
  std::vector<std::string> texts;
  for (const Json& each : list_in(object, name))
    if (each.is_string()) texts.push_back(each.get<std::string>());
  return texts;
}

inline std::string dumped(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }
}  // namespace rs
