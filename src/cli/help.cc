#include "cli/help.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "cli/connector_help.h"
#include "cli/exit_codes.h"
#include "cli/help_branches_page.h"
#include "cli/help_changes_page.h"
#include "cli/help_client_pages.h"
#include "cli/help_connections_page.h"
#include "cli/help_cutover_page.h"
#include "cli/help_job_pages.h"
#include "cli/help_lifecycle_pages.h"
#include "cli/help_machine_pages.h"
#include "cli/help_node_pages.h"
#include "cli/help_pages.h"
#include "cli/help_production_pages.h"
#include "cli/help_row_pages.h"
#include "cli/help_sql_page.h"
#include "cli/help_tap_page.h"
#include "cli/help_time_page.h"
#include "cli/help_views_page.h"
#include "cli/help_web_pages.h"
#include "cli/reference/reference.h"
#include "cli/render.h"
#include "cli/stream/help_page.h"
#include "codecs/codec.h"
#include "operators/registry.h"
#include "rows/expr/help.h"

namespace rs {
namespace {
constexpr size_t kColumns = 80;
constexpr HelpPage kStatementsPage = {"statements", "the statements and clauses of SQL, with examples", ""};
constexpr HelpPage kFunctionsPage = {"functions", "all functions and aggregates, with examples", ""};
constexpr HelpPage kExitPage = {"exit-codes", "the meaning of each exit code", ""};
constexpr HelpPage kErrorsPage = {"errors", "all error codes", ""};
constexpr HelpPage kSchemaPage = {"schema", "the JSON Schema of job files", ""};
constexpr HelpPage kManPage = {"man", "all pages as a man page: rainstorm help man | man -l -", ""};
constexpr std::array kPages = {
    kRunPage,    kSqlPage,         kStatementsPage,  kSubmitPage,     kJobsPage,      kTapPage,      kResumePage,
    kUpdatePage, kSnapshotPage,    kTestPage,        kWaitPage,       kDlqPage,       kPipelinePage, kConnectorsPage,
    kVerbsPage,  kRowsPage,        kExpressionsPage, kFunctionsPage,  kTimePage,      kBranchesPage, kChangesPage,
    kViewsPage,  kConnectionsPage, kComparePage,     kTablesPage,     kOperatorsPage, kJobFilePage,  kStatePage,
    kSparkPage,  kNodePage,        kNodeRunPage,     kNodeConfigPage, kMachinesPage,  kHttpsPage,    kUiPage,
    kStatusPage, kConfigPage,      kLogsPage,        kGrepPage,       kFsPage,        kStreamPage,   kShellPage,
    kDevPage,    kExplainPage,     kCompletionPage,  kVersionPage,    kExitPage,      kErrorsPage,   kSchemaPage,
    kManPage};

std::string column(std::string_view text, size_t width) {
  RS_CHECK(text.size() < width, "a gap stays between columns");
  return std::string(text) + std::string(width - text.size(), ' ');
}

std::string text_of_page(const HelpPage& page) {
  if (page.topic == kConnectorsPage.topic)
    return absl::StrReplaceAll(std::string(page.text), {{"$SOURCES", sources_help()}, {"$SINKS", sinks_help()}});
  if (page.topic == kExpressionsPage.topic) return rows::expression_help();
  if (page.topic == kStatementsPage.topic || page.topic == kFunctionsPage.topic)
    return reference_text(reference_of(page.topic), kColumns);
  if (page.topic != kVerbsPage.topic) return std::string(page.text);
  RS_CHECK(page.text.find("$VERBS") != page.text.npos, "the page has a place for the table of verbs");
  const std::string reserved = absl::StrJoin(reserved_words(), " ", absl::StreamFormatter());
  return absl::StrReplaceAll(std::string(page.text), {{"$VERBS", verbs_help()}, {"$RESERVED", reserved}});
}

std::string overview() {
  std::string text(kShortHelp.substr(0, kShortHelp.find("More:")));
  text += "\nPages (rainstorm help PAGE, or rainstorm COMMAND -h):\n";
  for (const HelpPage& page : kPages) text += "  " + column(page.topic, 13) + std::string(page.summary) + "\n";
  return text +
         "\nEvery command accepts --json and -q. Data goes to standard output; messages go\nto standard error.\n";
}

std::string exit_page() {
  std::string text;
  for (const ExitRow& row : exit_table()) {
    const std::string code = std::to_string(static_cast<int>(row.code));
    text += std::string(5 - code.size(), ' ') + code + "  " + std::string(row.meaning) + "\n";
  }
  return text;
}

std::string errors_page() {
  std::vector<const ErrorRow*> rows = all_errors();
  std::sort(rows.begin(), rows.end(), [](const ErrorRow* a, const ErrorRow* b) { return a->number < b->number; });
  std::string text;
  for (const ErrorRow* row : rows) text += error_code(row->number) + "  " + std::string(row->title) + "\n";
  return text;
}

// The usage lines of all pages, without their explanations.
std::string synopsis() {
  std::string text;
  for (const HelpPage& page : kPages) {
    const std::vector<std::string> lines = absl::StrSplit(std::string(page.text), '\n');
    for (const std::string& line : lines) {
      const std::string usage = line.substr(0, line.find("  ")) + "\n";
      if (usage.starts_with("rainstorm ") && text.find(usage) == std::string::npos) text += usage;
    }
  }
  return text + "rainstorm help [PAGE]\n";
}

// The text is not indented, so that it still fits 80 columns. Characters that troff would turn into typographic ones
// are escaped, so that examples can be pasted, and \& keeps a line that begins with a dot from being a request.
std::string man_section(std::string_view title, std::string_view body) {
  RS_CHECK(body.ends_with('\n'), "a page ends its last line");
  body.remove_suffix(1);
  const std::string escaped = absl::StrReplaceAll(
      std::string(body),
      {{"\\", "\\e"}, {"-", "\\-"}, {"'", "\\(aq"}, {"`", "\\(ga"}, {"~", "\\(ti"}, {"^", "\\(ha"}, {"\n", "\n\\&"}});
  return ".SH " + absl::AsciiStrToUpper(std::string(title)) + "\n.in 0\n.nf\n\\&" + escaped + "\n.fi\n";
}

std::string man_page() {
  std::string text = ".TH RAINSTORM 1 \"\" \"rainstorm " RAINSTORM_VERSION "\"\n";
  text += ".SH NAME\nrainstorm \\- parallel Unix pipelines with exactly-once results\n";
  text += man_section("synopsis", synopsis());
  for (const HelpPage& page : kPages)
    if (const std::string body = text_of_page(page); !body.empty()) text += man_section(page.topic, body);
  return text + man_section("exit status", exit_page());
}
}  // namespace

std::string short_help() { return std::string(kShortHelp); }

std::vector<std::string_view> help_topics() {
  std::vector<std::string_view> topics;
  for (const HelpPage& page : kPages) topics.push_back(page.topic);
  return topics;
}

StatusOr<std::string> help_page(std::string_view topic) {
  if (topic.empty() || topic == "help") return overview();
  if (topic == "export") topic = kSparkPage.topic;
  if (topic == "operator") topic = kOperatorsPage.topic;
  if (topic == "where" || topic == "set") topic = kExpressionsPage.topic;
  if (topic == "stats" || topic == "parse" || topic == "dedup" || topic == "lookup" || topic == "unnest")
    topic = kRowsPage.topic;
  if (topic == "limit" || topic == "drop" || topic == "rename" || topic == "pivot" || topic == "unpivot" ||
      topic == "grok")
    topic = kRowsPage.topic;
  if (topic == "window" || topic == "windows" || topic == "join" || topic == "expire") topic = kTimePage.topic;
  if (topic == "csv" || topic == "json" || find_codec(topic) != nullptr) topic = kTablesPage.topic;
  if (topic == "tee" || topic == "union") topic = kBranchesPage.topic;
  if (topic == "sequences") topic = kComparePage.topic;
  if (topic == "check") topic = kJobFilePage.topic;
  if (topic == "stop" || topic == "rescale" || topic == "events" || topic == "tasks" || topic == "top")
    topic = kJobsPage.topic;
  if (topic == "why") topic = kJobsPage.topic;
  if (topic == kExitPage.topic) return exit_page();
  if (topic == "token" || topic == "key") topic = kMachinesPage.topic;
  if (topic == kErrorsPage.topic) return errors_page();
  if (topic == kSchemaPage.topic) return job_schema();
  if (topic == kManPage.topic) return man_page();
  for (const HelpPage& page : kPages)
    if (page.topic == topic) return text_of_page(page);
  const std::vector<std::string_view> topics = help_topics();
  const std::string near(nearest(topic, topics));
  const std::string next = near.empty() ? "run `rainstorm help` to list the pages" : "did you mean " + near + "?";
  return make_error(ErrorId::kNoTopic, "unknown help page `" + std::string(topic) + "`", {{"next", next}});
}

StatusOr<int> error_number(std::string_view code) {
  std::string_view digits = code;
  if (digits.size() > 2 && (digits[0] == 'R' || digits[0] == 'r') && (digits[1] == 'S' || digits[1] == 's'))
    digits.remove_prefix(2);
  int number = 0;
  const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  const bool whole = read.ec == std::errc() && read.ptr == digits.data() + digits.size();
  if (whole && number > 0 && find_error(number) != nullptr) return number;
  return make_error(ErrorId::kNoTopic, "unknown error code `" + std::string(code) + "`",
                    {{"next", "run `rainstorm help errors` to list the codes"}});
}

std::string explain_page(int number) {
  const ErrorRow* row = find_error(number);
  RS_CHECK(row != nullptr, "the code exists");
  return error_code(number) + "  " + std::string(row->title) + "\n\n" + wrapped(row->text, kColumns) + "\nexit code " +
         std::to_string(row->exit_code) + "\n";
}
}  // namespace rs
