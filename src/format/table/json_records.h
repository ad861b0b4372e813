// The outline of a line of JSON records: where its objects end, and which names they have.
#pragma once
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
// Replaces *objects with the objects that follow each other on the line. Only braces and strings are examined. Returns
// false if an object is not closed, or if anything but white space separates them.
bool split_objects(std::string_view line, std::vector<std::string_view>* objects);
// A cheap test that is never wrong when it says no. With `commas`, it also finds objects that a comma separates.
bool may_hold_several_objects(std::string_view line, bool commas);

struct JsonNames {
  std::set<std::string> paths;             // Joined by dots. An object is listed as well as its members.
  bool complete = true;                    // False if there were too many, or one was too long.
  std::vector<std::string> in_order = {};  // The same paths, as they first appeared.
};
enum class JsonOutline { kValid, kTruncated, kBroken };  // kTruncated: more text could make it valid.
// Checks the structure of one or more objects, and adds their names. Any word passes as a value, so NaN does too.
JsonOutline outline_objects(std::string_view line, JsonNames* names);
// Visits the path and the text of each value that is not an object, in order. Returns false if some were left out.
using JsonLeafVisitor = std::function<void(std::string_view path, std::string_view value)>;
bool visit_json_leaves(std::string_view object, const JsonLeafVisitor& visit);
}  // namespace rs
