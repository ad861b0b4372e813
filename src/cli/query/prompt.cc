#include "cli/query/prompt.h"

#include <algorithm>
#include <csignal>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "cli/client/screen.h"
#include "cli/format.h"
#include "cli/help.h"
#include "cli/notes.h"
#include "cli/query/sources.h"
#include "cli/query/sql_completion.h"
#include "cli/values.h"
#include "io/forked_call.h"
#include "io/path.h"
#include "rows/expr/lexer.h"

namespace rs {
namespace {
constexpr std::string_view kFirstPrompt = "sql> ", kNextPrompt = "...> ";

constexpr int kMostNestedScripts = 16;

// An unfinished block comment stays, so that it continues on the next line.
std::string_view without_leading_comments(std::string_view text) {
  for (;;) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    const size_t end = text.starts_with("/*") ? text.find("*/", 2) : text.npos;
    if (text.starts_with("--"))
      text.remove_prefix(std::min(text.find('\n'), text.size()));
    else if (end != text.npos)
      text.remove_prefix(end + 2);
    else
      return text;
  }
}

bool has_only_comments(std::string_view text) { return without_leading_comments(text).empty(); }

// A command begins with a backslash as in psql, or with a dot as in DuckDB.
bool is_prompt_command(std::string_view text) { return text.starts_with('\\') || text.starts_with('.'); }

enum class PromptWord { kNone, kExit, kHelp, kCommand };

PromptWord prompt_word(std::string_view text) {
  if (text.ends_with(';')) text.remove_suffix(1);
  const std::string word =
      absl::AsciiStrToLower(absl::StripAsciiWhitespace(std::string(without_leading_comments(text))));
  if (word == "exit" || word == "quit" || word == "\\q" || word == ".exit" || word == ".quit") return PromptWord::kExit;
  if (word == "help" || word == "\\?" || word == "\\h" || word == ".help") return PromptWord::kHelp;
  return is_prompt_command(word) ? PromptWord::kCommand : PromptWord::kNone;
}

// Like sql::split_statements(), but a command also ends with its line.
std::vector<std::string_view> split_entry(std::string_view text) {
  std::vector<std::string_view> parts;
  for (;;) {
    const std::string_view start = without_leading_comments(text);
    const bool is_command = is_prompt_command(start);
    const size_t begin = text.size() - start.size(), line_end = is_command ? text.find('\n', begin) : text.npos;
    const std::vector<std::string_view> statements = sql::split_statements(text.substr(0, line_end));
    parts.push_back(statements[0].substr(is_command ? begin : 0));
    if (statements.size() == 1 && line_end == text.npos) return parts;
    text.remove_prefix(statements[0].size());
  }
}

std::string without_quotes(const std::string& word) {
  const bool is_quoted = word.size() >= 2 && (word[0] == '\'' || word[0] == '"') && word.back() == word[0];
  return is_quoted ? word.substr(1, word.size() - 2) : word;
}

// Such a result describes tables or columns, so none of its rows is left out.
bool lists_definitions(const std::string& statement) {
  const std::string first = rows::next_lexeme(statement, 0, rows::Dialect::kSql).keyword;
  return first == "describe" || first == "show" || first == "summarize";
}

// An outcome passes between the processes as one letter, followed by the names on lines of their own.
std::string encode_outcome(const StatementOutcome& outcome) {
  return absl::StrCat(outcome.defines ? "d" : "-", absl::StrJoin(outcome.names, "\n"));
}

StatementOutcome decode_outcome(const std::string& reply) {
  if (reply.empty()) return {};
  RS_CHECK(reply[0] == 'd' || reply[0] == '-', "encode_outcome() wrote the reply");
  return {reply[0] == 'd', absl::StrSplit(reply.substr(1), '\n', absl::SkipEmpty())};
}

class SqlPrompt {
 public:
  SqlPrompt(const RunStatement& run, const Console& console, const ClientBackend& backend)
      : run_(run), console_(console), backend_(backend) {}

  void run() {
    backend_.interrupts();
    const io::ReadLine edit = open_editor();
    for (;;) {
      const std::optional<std::string> entry = edit ? edit() : read_plainly();
      if (!entry || !execute_all(*entry)) return;
    }
  }

 private:
  io::ReadLine open_editor() {
    if (!backend_.line_editor || !console_.stderr_is_terminal) return nullptr;
    io::LineEditorOptions options{.prompt = std::string(kFirstPrompt),
                                  .continuation_prompt = std::string(kNextPrompt),
                                  .is_complete = is_complete_entry};
    const StatusOr<std::string> root = state_root(console_);
    if (root.ok() && backend_.directory->make(io::folder_of(*root)).ok()) options.history_path = *root + "-sql-history";
    options.complete = [this](const std::string& text) {
      learn_columns(text);
      return complete_sql(text, {names_.begin(), names_.end()}, backend_.directory);
    };
    return backend_.line_editor(std::move(options));
  }

  // Ctrl-C discards the earlier lines of the statement, as the terminal discards the present one.
  std::optional<std::string> read_plainly() const {
    std::string text;
    do {
      console_.err(text.empty() ? kFirstPrompt : kNextPrompt);
      const int interrupts = backend_.interrupts();
      const std::optional<std::string> line = backend_.read_line();
      if (!line) return std::nullopt;
      if (backend_.interrupts() != interrupts) text.clear();
      absl::StrAppend(&text, text.empty() ? "" : "\n", *line);
    } while (!is_complete_entry(text));
    return text;
  }

  // Returns false after `exit`. Ctrl-C also cancels the remaining statements of the entry.
  bool execute_all(const std::string& entry) {
    const int interrupts = backend_.interrupts();
    for (std::string_view statement : split_entry(entry)) {
      const PromptWord word = prompt_word(statement);
      if (word == PromptWord::kExit) return false;
      if (backend_.interrupts() != interrupts) break;
      if (statement.ends_with(';')) statement.remove_suffix(1);
      statement.remove_prefix(std::min(statement.find_first_not_of(" \t\r\n"), statement.size()));
      if (word == PromptWord::kHelp)
        console_.out(help_page("sql").value_or(""));
      else if (word == PromptWord::kCommand)
        execute_command(std::string(absl::StripAsciiWhitespace(std::string(statement))));
      else if (!has_only_comments(statement))
        execute(std::string(statement) + ";");
    }
    return true;
  }

  void execute_command(const std::string& text) {
    const std::string name = text.substr(0, text.find_first_of(" \t\r\n"));
    const std::string argument(absl::StripAsciiWhitespace(text.substr(name.size())));
    const bool is_switch = argument.empty() || argument == "on" || argument == "off";
    if (name == "\\d" || name == "\\dt" || (name == ".tables" && argument.empty())) {
      execute(argument.empty() ? "SHOW TABLES;" : "DESCRIBE " + argument + "\n;");
    } else if ((name == "\\timing" || name == "\\x") && is_switch) {
      bool& setting = name == "\\x" ? is_expanded_ : shows_time_;
      setting = argument.empty() ? !setting : argument == "on";
      console_.err(absl::StrCat(name == "\\x" ? "Expanded display" : "Timing", setting ? " is on.\n" : " is off.\n"));
    } else if ((name == "\\i" || name == ".read") && !argument.empty()) {
      execute_script(without_quotes(argument));
    } else if (name == ".mode") {
      set_mode(argument);
    } else {
      console_.err(absl::StrCat(
          "unknown command ", printable(text),
          "; there are \\d [NAME], \\i FILE, .mode FORMAT, \\timing [on|off], \\x [on|off], \\? and \\q\n"));
    }
  }

  // As in psql, an error does not end the script, and `exit` ends only the script.
  void execute_script(const std::string& path) {
    const auto refuse = [&](const std::string& why) {
      console_.err(absl::StrCat("could not run ", printable(path), ": ", printable(why), "\n"));
    };
    if (open_scripts_ == kMostNestedScripts) return refuse("the scripts are nested too deeply");
    const StatusOr<Query> script = read_script(path == "-" ? "./-" : path, console_, backend_);
    if (!script.ok()) return refuse(std::string(script.status().message()));
    if (script->text.size() > sql::kMaxScriptBytes)
      return refuse("it has more than " + bytes_text(static_cast<double>(sql::kMaxScriptBytes)));
    ++open_scripts_;
    execute_all(script->text + "\n;");
    --open_scripts_;
  }

  void set_mode(const std::string& name) {
    using enum ResultFormat;
    constexpr std::pair<std::string_view, ResultFormat> kModes[] = {
        {"table", kTable}, {"box", kTable}, {"duckbox", kTable}, {"line", kTable},     {"csv", kCsv},
        {"tsv", kTsv},     {"tabs", kTsv},  {"json", kJson},     {"jsonlines", kJson}, {"markdown", kMarkdown}};
    const auto* const mode = std::ranges::find(kModes, name, [](const auto& each) { return each.first; });
    if (mode == std::end(kModes)) return console_.err("write .mode table, line, csv, tsv, json or markdown\n");
    format_ = mode->second;
    is_expanded_ = name == "line";
  }

  void execute(const std::string& statement) {
    RS_CHECK(statement.ends_with(';'), "a definition is followed by further statements");
    const Query query{
        .text = statement,
        .is_at_prompt = true,
        .definitions = definitions_,
        .style = {.format = format_, .elides = !lists_definitions(statement), .is_expanded = is_expanded_}};
    const int64_t begin_ms = backend_.now_ms();
    const StatusOr<io::ForkedResult> result = io::call_forked([&] { return encode_outcome(run_(query)); });
    if (!result.ok())
      return console_.err(
          warning_line("could not run the statement: " + std::string(result.status().message()), false));
    if (result->signal == SIGINT)
      console_.err("\n");
    else if (result->signal != 0)
      console_.err(warning_line(absl::StrCat("the statement was ended by signal ", result->signal), false));
    if (shows_time_)
      console_.err("Time: " + duration_text(static_cast<double>(backend_.now_ms() - begin_ms) / 1000) + "\n");
    const StatementOutcome outcome = decode_outcome(result->reply);
    if (outcome.defines) absl::StrAppend(&definitions_, statement, "\n");
    names_.insert(outcome.names.begin(), outcome.names.end());
    for (std::string& source : sources_in_sql(statement)) unseen_sources_.insert(std::move(source));
  }

  // Adds the columns of the local files that this statement or an earlier one reads. Tab never connects to a server.
  void learn_columns(const std::string& text) {
    for (std::string& source : sources_in_sql(text)) unseen_sources_.insert(std::move(source));
    const sql::InspectSource inspect = sources_of_run({.files = backend_.directory}, SourceReach::kOffline, console_);
    const sql::InspectSource note_names = [&](JobSpec* job) {
      StatusOr<sql::SourceSize> size = inspect(job);
      if (const std::optional<SourceTable>& table = job->source.table)
        names_.insert(table->names.begin(), table->names.end());
      return size;
    };
    for (const std::string& source : std::exchange(unseen_sources_, {}))
      sql::compile_script("SELECT * FROM " + source, note_names, {.files = backend_.directory}).IgnoreError();
  }

  const RunStatement& run_;
  const Console& console_;
  const ClientBackend& backend_;
  std::string definitions_;
  ResultFormat format_ = ResultFormat::kDefault;  // That of .mode.
  int open_scripts_ = 0;
  bool is_expanded_ = false, shows_time_ = false;
  std::set<std::string> names_;           // Of tables, views and columns.
  std::set<std::string> unseen_sources_;  // Their columns are added to names_ at the next Tab.
};
}  // namespace

bool is_complete_entry(const std::string& text) {
  const std::vector<std::string_view> statements = split_entry(text);
  return has_only_comments(statements.back()) || prompt_word(statements.back()) != PromptWord::kNone;
}

void run_sql_prompt(const RunStatement& run, const Console& console, const ClientBackend& backend) {
  RS_CHECK(backend.input_is_terminal, "other input is read as one script");
  SqlPrompt(run, console, backend).run();
}
}  // namespace rs
