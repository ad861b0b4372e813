#include "plan/syntax/job_text.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/kafka/schemas/settings.h"
#include "format/text/utf8_bytes.h"
#include "plan/bind/partitioned_output.h"
#include "plan/plan.h"
#include "plan/syntax/parse_job.h"

namespace rs {
namespace {
constexpr std::string_view kActs = "*?[\\";  // in a pattern

// `submit` uploads the rows of a container file as JSON Lines.
bool is_upload(const SourceSpec& source) {
  return source.scheme == "hydfs" && (source.paths.empty() || source.paths[0].text.starts_with(".jobs/uploads/"));
}

std::string format_text(const SourceSpec& source) {
  if (source.codec != nullptr && !is_upload(source)) return std::string(source.codec->name);
  return source.format == TableFormat::kCsv ? "csv" : "json";
}

// What stands between `csv:` or `json:` and a path. A file needs its scheme only if its name could be taken for one.
std::string inner_scheme(const std::string& scheme, const std::string& path) {
  return scheme == "file" && path != "-" && !has_known_scheme(path) ? "" : scheme + ":";
}

std::string sink_format(const SinkSpec& sink) {
  return sink.codec != nullptr ? std::string(sink.codec->name) : sink.csv ? "csv" : "json";
}

bool shows_format(const SinkSpec& sink) {
  return sink.is_table() && !sink.connector().takes_rows && !sink.connector().sends_requests;
}

// In a job file, the value of an external source or sink is a whole URL.
template <class Address>
std::string url_scheme(const Address& end) {
  return end.is_external() ? end.scheme.substr(end.scheme.rfind(':') + 1) + ":" : "";
}

// A pattern as a word of a line: what acts stands bare, all else is quoted where it must be.
std::string quote_pattern(const std::string& pattern) {
  RS_CHECK(!pattern.empty(), "a pattern matches something");
  std::string word;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const bool literal = pattern[i] == '\\' && i + 1 < pattern.size();
    const char c = pattern[literal ? ++i : i];
    const bool bare = !literal && std::string_view("*?[]!^-").find(c) != std::string_view::npos;
    word += bare ? std::string(1, c) : literal ? absl::StrCat("'", std::string(1, c), "'") : quote_word({&c, 1});
  }
  return word;
}

// A program that a line would take for something else, unless `exec` says what it is.
bool needs_exec(const StageSpec& stage) {
  const std::string& name = stage.argv[0];
  const bool digits = name[0] >= '0' && name[0] <= '9';
  return stage.kind == StageSpec::Kind::kProgram &&
         (is_verb(name, stage.argv.size() > 1 ? stage.argv[1] : "") || name == "exec" || name == "operator" || digits ||
          name.find_first_of(":=") != std::string::npos);
}

std::string options_text(const Settings& options) {
  std::string text;
  for (const auto& [name, value] : options) absl::StrAppend(&text, " ", name, "=", quote_word(value));
  return text;
}

std::string source_words(const SourceSpec& source) {
  std::string line;
  const bool table = source.format != TableFormat::kNone;
  const std::string scheme = table ? format_text(source) : source.scheme;
  for (const PathPattern& path : source.paths)
    absl::StrAppend(&line, line.empty() ? "" : " ", scheme, ":", table ? inner_scheme(source.scheme, path.text) : "",
                    path.glob           ? quote_pattern(path.text)
                    : path.text.empty() ? ""
                                        : quote_word(path.text));
  if (source.paths.empty()) line = scheme + (table ? ":-" : ":");
  TableWords options = source.options;
  if (options.contains("schema") && source.connector().has_messages)
    options.emplace(kTypesOfMessages, options.extract("schema").mapped());
  return line + options_text(options) + options_text(source.settings);
}

// " > SINK", or nothing for plain lines on standard output.
std::string sink_words(const SinkSpec& sink) {
  const std::string place = shows_format(sink) ? " > " + table_place(sink)
                            : sink.is_stdout() ? (sink.settings.empty() ? "" : " > stdout:")
                                               : " > " + sink.scheme + ":" + quote_word(typed_path(sink));
  return place + options_text(sink.options) + options_text(sink.settings);
}

std::string stages_text(const JobSpec& job, size_t pipeline);

// The source or the result with which a second input, or the pipeline of `also`, begins.
std::string start_words(const JobSpec& job, uint32_t input, uint32_t branch) {
  return branch != 0 ? "result:" + job.branches[branch - 1].name : source_words(job.source_of(input));
}

std::string end_words(const Branch& branch) {
  return branch.kind == Branch::Kind::kSink ? sink_words(branch.sink) : " > result:" + branch.name;
}

// If this stage ends the pipeline of an `also` that was written in `pipeline`, returns the argument of that `also`.
std::optional<std::string> also_argument(const JobSpec& job, const StageSpec& stage, size_t pipeline) {
  if (!stage.is_tee()) return std::nullopt;
  const Branch& branch = job.branches[stage.other_branch - 1];
  if (!branch.host || job.pipeline(branch.host->input, branch.host->branch) != pipeline) return std::nullopt;
  return absl::StrCat("(", start_words(job, stage.input, stage.branch), stages_text(job, job.pipeline_of(stage)),
                      end_words(branch), ")");
}

// The pipeline within a stage is written anew, because its ends and its stages may have changed since it was typed.
StageSpec with_second_input(const JobSpec& job, StageSpec stage) {
  if (stage.link == StageSpec::Link::kNone) return stage;
  const std::string stages = stages_text(job, job.other_pipeline(stage));
  std::string text;
  if (stage.is_tee()) {
    text = stages + end_words(job.branches[stage.other_branch - 1]);
    text.erase(0, stages.empty() ? 1 : 3);
  } else {
    text = start_words(job, stage.other_input, stage.other_branch) + stages;
  }
  if (stage.is_tee() || !stages.empty()) text = "(" + text + ")";
  stage.arguments.replace(stage.second.begin, stage.second.end - stage.second.begin, text);
  stage.second.end = stage.second.begin + text.size();
  return stage;
}

std::string with_tasks(const StageSpec& stage) {
  std::string text;
  if (stage.parallel > 0) absl::StrAppend(&text, stage.parallel);
  if (stage.parallel_most > 0) absl::StrAppend(&text, "-", stage.parallel_most);
  if (stage.parallel > 0) absl::StrAppend(&text, "x ");
  if (stage.framed || needs_exec(stage)) absl::StrAppend(&text, stage.framed ? "operator " : "exec ");
  return text + stage_line(stage);
}

// Each stage follows " | ".
std::string stages_text(const JobSpec& job, size_t pipeline) {
  std::string line;
  for (const StageSpec& stage : job.stages) {
    if (const std::optional<std::string> also = also_argument(job, stage, pipeline)) line += " | also " + *also;
    if (job.pipeline_of(stage) != pipeline || is_untyped(job, stage)) continue;
    absl::StrAppend(&line, " | ", with_tasks(with_second_input(job, stage)));
  }
  return line;
}

// YAML: plain where it can't be anything but a text, else in double quotes.
std::string yaml_word(std::string_view word) {
  constexpr std::string_view kPlain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./-";
  static const std::string_view kWords[] = {"true", "false", "null", "yes", "no", "on", "off", "y", "n"};
  const bool letter = !word.empty() && ((word[0] | 32) >= 'a' && (word[0] | 32) <= 'z');
  std::string low(word);
  for (char& c : low) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c | 32 : c);
  if (letter && word.find_first_not_of(kPlain) == std::string_view::npos && std::ranges::count(kWords, low) == 0)
    return std::string(word);
  std::string quoted = "\"";
  for (const char c : word) {
    constexpr char kHex[] = "0123456789abcdef";
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      quoted += {'\\', c};
    } else if (byte < ' ' || byte == 0x7f) {
      quoted += {'\\', 'x', kHex[byte >> 4], kHex[byte & 15]};
    } else {
      quoted += c;
    }
  }
  return quoted + "\"";
}

std::string yaml_list(const std::vector<std::string>& words) {
  std::string list;
  for (const std::string& word : words) absl::StrAppend(&list, list.empty() ? "[" : ", ", yaml_word(word));
  return list + "]";
}

// In a job file the whole path is a pattern, whose backslash makes a byte literal.
std::string path_pattern(const PathPattern& path) {
  if (path.glob) return path.text;
  std::string pattern;
  for (const char c : path.text) {
    if (kActs.find(c) != std::string_view::npos) pattern += '\\';
    pattern += c;
  }
  return pattern;
}

Status check_utf8(const JobSpec& job) {
  std::vector<std::string> words = {typed_path(job.sink)};
  for (const PathPattern& path : job.source.paths) words.push_back(path.text);
  for (const StageSpec& stage : job.stages) words.insert(words.end(), stage.argv.begin(), stage.argv.end());
  for (const SourceSpec& source : job.joined) words.push_back(source_words(source));
  for (const Branch& branch : job.branches) words.push_back(typed_path(branch.sink));
  for (const auto& [name, value] : job.source.options) words.push_back(value);
  for (const std::string& word : words)
    if (!is_utf8(word))
      return make_error(ErrorId::kSaveJob, "an argument of the job is not valid UTF-8, which a job file requires",
                        {{"where", quote_word(word)}, {"next", "keep the job in a shell script instead"}});
  return Ok();
}
}  // namespace

std::string table_place(const SinkSpec& sink) {
  RS_CHECK(sink.is_table(), "the sink has a format");
  return sink_format(sink) + ":" +
         (sink.is_stdout() ? "-" : inner_scheme(sink.scheme, sink.path) + quote_word(typed_path(sink)));
}

std::string format_prefix(const SinkSpec& sink) { return shows_format(sink) ? sink_format(sink) + ":" : ""; }

StageSpec lookup_stage(const SourceSpec& table, const std::vector<std::string>& options) {
  const std::string& path = table.paths.at(0).text;
  StageSpec stage{.kind = StageSpec::Kind::kVerb,
                  .argv = {"lookup", format_text(table) + ":" + inner_scheme(table.scheme, path) + path}};
  for (const Settings* list : {&table.options, &table.settings})
    for (const auto& [name, value] : *list) stage.argv.push_back(absl::StrCat(name, "=", value));
  stage.argv.insert(stage.argv.end(), options.begin(), options.end());
  return stage;
}

std::string sink_text(const SinkSpec& sink) {
  constexpr std::string_view kInto = " > ";
  const std::string words = sink_words(sink);
  return words.starts_with(kInto) ? words.substr(kInto.size()) : words;
}

bool is_untyped(const JobSpec& job, const StageSpec& stage) {
  return job.ends_also(stage) || (stage.is_tee() && job.branches[stage.other_branch - 1].kind == Branch::Kind::kReader);
}

std::string one_line(const JobSpec& job) {
  return source_words(job.source) + stages_text(job, 0) + sink_words(job.sink);
}

JobSpec as_printed(const JobSpec& job) {
  JobSpec printed = job;
  printed.text = one_line(job);
  for (size_t input = 0; input < job.inputs(); ++input) {
    SourceSpec& source = printed.source_of(input);
    source.table.reset();
    if (is_upload(source)) source.codec = nullptr;
  }
  for (StageSpec& stage : printed.stages) {
    if (is_untyped(job, stage)) continue;
    stage = with_second_input(job, std::move(stage));
    stage.builtin |= is_revised_verb(stage);
    stage.table.reset();
    stage.reads.clear();
    if (!stage.origin) stage.text = with_tasks(stage);
  }
  return printed;
}

JobSpec as_typed_job(JobSpec job) {
  job.query = nullptr;
  for (StageSpec& stage : job.stages) stage.origin = nullptr;
  return as_printed(job);
}

StatusOr<std::string> job_file_text(const JobSpec& job,
                                    const std::vector<std::pair<std::string, std::string>>& options) {
  RS_RETURN_IF_ERROR(check_runs_here(job));
  RS_RETURN_IF_ERROR(check_utf8(job));
  std::string text = "apiVersion: rainstorm/v1\nsource:\n";
  std::vector<std::string> paths;
  const bool table = job.source.format != TableFormat::kNone;
  for (const PathPattern& path : job.source.paths) {
    paths.push_back(table ? inner_scheme(job.source.scheme, path.text) : url_scheme(job.source));
    paths.back() +=
        job.source.on_cluster() && !job.source.connector().patterns && !table ? path.text : path_pattern(path);
  }
  if (table && paths.empty()) paths = {"-"};
  const auto add_options = [&text](const TableWords& words) {
    for (const auto& [name, given] : words) absl::StrAppend(&text, "  ", name, ": ", yaml_word(given), "\n");
  };
  const bool single =
      paths.size() == 1 && !(job.source.scheme == "tail" && paths[0].find_first_of(kActs) != kActs.npos);
  const std::string value = paths.empty() ? "true" : single ? yaml_word(paths[0]) : yaml_list(paths);
  absl::StrAppend(&text, "  ", table ? format_text(job.source) : job.source.scheme, ": ", value, "\n");
  add_options(job.source.options);
  add_options(job.source.settings);
  if (!job.stages.empty()) absl::StrAppend(&text, "stages:\n");
  for (const StageSpec& stage : job.stages) {
    if (const std::optional<std::string> also = also_argument(job, stage, 0))
      absl::StrAppend(&text, "  - run: ", yaml_list({"also", *also}), "\n");
    if (job.pipeline_of(stage) != 0) continue;
    std::vector<std::string> words = stage.framed ? stage.time.words() : stage_words(with_second_input(job, stage));
    if (stage.framed) words.insert(words.end(), stage.argv.begin(), stage.argv.end());
    absl::StrAppend(&text, "  - ", needs_exec(stage) ? "exec" : "run", ": ", yaml_list(words), "\n");
    if (stage.framed) absl::StrAppend(&text, "    protocol: ", stage.rows ? "rows" : "frames", "\n");
    if (stage.parallel > 0) absl::StrAppend(&text, "    parallel: ", stage.parallel, "\n");
  }
  const SinkSpec& sink = job.sink;
  if (shows_format(sink)) {
    const std::string place = sink.is_stdout() ? "-" : inner_scheme(sink.scheme, sink.path) + typed_path(sink);
    absl::StrAppend(&text, "sink:\n  ", sink_format(sink), ": ", yaml_word(place), "\n");
  } else {
    absl::StrAppend(&text, "sink:\n  ", sink.scheme, ": ",
                    sink.is_stdout() ? "true" : yaml_word(url_scheme(sink) + typed_path(sink)), "\n");
  }
  add_options(job.sink.options);
  add_options(job.sink.settings);
  if (!options.empty()) absl::StrAppend(&text, "options:\n");
  for (const auto& [name, given] : options)  // "true" is a flag's
    absl::StrAppend(&text, "  ", name, ": ", given == "true" ? given : yaml_word(given), "\n");
  return text;
}
}  // namespace rs
