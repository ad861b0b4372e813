#include "spark/ends/ends.h"

#include <set>

#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "spark/library.h"

namespace rs::spark {
namespace {
constexpr char kProgramForm[] = R"("""A PySpark job. Run it with: spark-submit [--master URL]$0 THIS_FILE$1

job() says what it does; the functions below it say how.
"""
$2

def job(run: Run) -> None:
$4

$3

$5if __name__ == "__main__":
    $6
)";

// Blank lines are kept only between statements, and never two in a row.
std::string indented_body(const std::vector<std::string>& statements) {
  std::string body;
  bool has_gap = false;
  for (const std::string& statement : statements) {
    RS_CHECK(statement.find('\n') == statement.npos, "a statement is one line");
    if (!statement.empty()) body += (has_gap ? "\n    " : "    ") + statement + "\n";
    has_gap = statement.empty() && !body.empty();
  }
  RS_CHECK(!body.empty(), "a job has statements");
  return body;
}
}  // namespace

SparkProgram assemble_program(const JobCode& code, const std::string& main, bool takes_inputs) {
  const std::string body = indented_body(code.statements), start = main + "(job)";
  const PythonSupport support = python_support("Run " + body + start);
  const std::set<std::string> packages(code.packages.begin(), code.packages.end());
  const std::string option = packages.empty() ? "" : " [--packages " + absl::StrJoin(packages, ",") + "]";
  std::string definitions = support.definitions;
  for (const std::string& constant : code.constants) definitions += constant + "\n\n\n";
  return {absl::Substitute(kProgramForm, option, takes_inputs ? " INPUT..." : "", support.imports, support.constants,
                           body, definitions, start),
          code.notes, code.environment};
}
}  // namespace rs::spark
