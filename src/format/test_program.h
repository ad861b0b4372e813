// For tests that compare with a real program, such as grep or jq.
#pragma once
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"

namespace rs {
// Returns the program's output under LC_ALL=C; `text` is its input.
inline std::string run_program(const std::vector<std::string>& argv, std::string_view text) {
  const std::string input = testing::TempDir() + "/rs_verbs_" + std::to_string(getpid());
  std::ofstream(input, std::ios::binary) << text;
  std::string command = "LC_ALL=C";
  for (const std::string& word : argv) {
    command += " '";
    for (char c : word) command += c == '\'' ? std::string("'\\''") : std::string(1, c);
    command += "'";
  }
  FILE* pipe = popen((command + " < '" + input + "' 2>&1").c_str(), "r");
  RS_CHECK(pipe != nullptr, "a shell runs");
  std::string output;
  char buffer[4096];
  for (size_t n; (n = fread(buffer, 1, sizeof buffer, pipe)) > 0;) output.append(buffer, n);
  pclose(pipe);
  std::filesystem::remove(input);
  return output;
}
}  // namespace rs
