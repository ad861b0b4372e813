// The statements, verbs and functions, each with an example. `rainstorm help` prints them, and tools/reference makes
// the manual's reference from their JSON. The examples use the files in examples/.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace rs {
struct ReferenceEntry {
  std::string_view usage;
  std::string text;
  std::string_view example;     // A script for a statement, a job for a verb, and an expression of SQL for a function.
  std::string_view types = {};  // Of a function. See rows::Description.
};

struct ReferenceGroup {
  std::string_view title;
  std::vector<ReferenceEntry> entries;
  std::string_view text = {};
  std::string_view table = {};  // The file whose rows the examples of these functions read.
};

std::vector<ReferenceGroup> statement_reference();
std::vector<ReferenceGroup> verb_reference();
std::vector<ReferenceGroup> function_reference();

// Returns the groups of a page of the help, or none if that page is only text.
std::vector<ReferenceGroup> reference_of(std::string_view topic);
std::string reference_text(std::span<const ReferenceGroup> groups, size_t columns);
std::string reference_json(std::span<const ReferenceGroup> groups);  // The elements of an array, without its brackets.
}  // namespace rs
