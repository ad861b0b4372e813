// What `rainstorm test` says about its tests: differences for people, and JUnit XML for CI servers.
#pragma once
#include <string>
#include <vector>

namespace rs {
struct CaseOutcome {
  std::string file, name;
  double seconds = 0;
  std::string failure = {};  // Whole lines. It is empty if the test has passed.
};

// Returns the empty text if the lines are the same. Otherwise missing lines have "-" before them, and unexpected ones
// "+". With `is_json`, neither spaces nor the order of keys matter.
std::string row_difference(const std::string& expected, const std::string& actual, bool ordered, bool is_json);

std::string junit_xml(const std::vector<CaseOutcome>& outcomes);
}  // namespace rs
