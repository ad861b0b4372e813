// The project's error codes. Each has one row in errors.def: number, exit code, title, what it means and what
// to do (`rainstorm explain`). A Status made here carries its row and the details that a person is shown.
#pragma once
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"

namespace rs {
// Each value is the number of its code. cmake/error_ids.cmake generates the list.
enum class ErrorId {
#include "base/error_ids.inc"
};

struct ErrorRow {
  ErrorId id;
  int number;  // printed as RS%04d
  int exit_code;
  absl::StatusCode code;
  std::string_view title;
  std::string_view text;
};
const ErrorRow& error_row(ErrorId id);
const ErrorRow* find_error(int number);  // nullptr: no such code
std::vector<const ErrorRow*> all_errors();

// Details in the order they are shown: {"where", ...}, {"program", ...}, {"stderr", ...}, {"tuple", ...}, {"next",
// ...}.
using ErrorDetails = std::vector<std::pair<std::string, std::string>>;
[[gnu::cold]] Status make_error(ErrorId id, std::string_view message, const ErrorDetails& details);

constexpr char kStateDetail[] = "sqlstate";  // This detail holds PostgreSQL's code for the error.

// Details that are written in braces take this form, for which the caller constructs no strings.
struct ErrorDetailView {
  std::string_view name, value;
};
[[gnu::cold]] Status make_error(ErrorId id, std::string_view message,
                                std::initializer_list<ErrorDetailView> details = {});

struct ErrorReport {
  const ErrorRow* row = nullptr;
  std::string message;
  ErrorDetails details;
};
ErrorReport report_of(const Status& status);  // a Status not made here is reported as kInternal
std::optional<ErrorId> error_id(const Status& status);
}  // namespace rs
