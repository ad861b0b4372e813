#include "plan/syntax/job_file.h"

#include <algorithm>
#include <charconv>
#include <span>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "codecs/xlsx/xlsx.h"
#include "connectors/changes.h"
#include "io/yaml_document.h"
#include "plan/bind/inputs.h"
#include "plan/sample/parquet_ends.h"
#include "plan/syntax/parse_job.h"

namespace rs {
namespace {
constexpr std::string_view kVersion = "rainstorm/v1";
constexpr std::string_view kFields[] = {"apiVersion", "name", "source", "stages", "sink", "tests", "options"};
constexpr std::string_view kLaterFields[] = {"env"};
constexpr std::string_view kStageFields[] = {"name",      "run",      "exec",   "by",
                                             "aggregate", "parallel", "result", "protocol"};
constexpr std::string_view kLaterStageFields[] = {"on_error", "limits", "files", "batch"};

// The keys that can name the source or the sink, each with the options that may stand beside it.
using Schemes = std::vector<std::pair<std::string_view, std::vector<std::string_view>>>;

template <class Connector>
Schemes schemes_of(std::span<const Connector* const> connectors, bool of_sink) {
  Schemes schemes;
  std::vector<std::string_view> settings;  // A table may lie in any connector.
  for (const Setting& setting : change_settings(of_sink)) settings.push_back(setting.name);
  const std::vector<std::string_view> common = settings;
  for (const Connector* connector : connectors) {
    schemes.push_back({connector->scheme, common});
    for (const Setting& setting : connector->settings) {
      schemes.back().second.push_back(setting.name);
      if (std::ranges::count(settings, setting.name) == 0) settings.push_back(setting.name);
    }
  }
  for (const TableFormat format : {TableFormat::kCsv, TableFormat::kJson}) {
    const std::span<const std::string_view> options = table_option_names(of_sink, format);
    schemes.push_back({format == TableFormat::kCsv ? "csv" : "json", {options.begin(), options.end()}});
    schemes.back().second.insert(schemes.back().second.end(), settings.begin(), settings.end());
  }
  if (of_sink) settings.insert(settings.end(), parquet_option_names().begin(), parquet_option_names().end());
  if (!of_sink) settings.emplace_back("filename");
  for (const Codec* codec : all_codecs()) schemes.emplace_back(codec->name, settings);
  settings.insert(settings.end(), sheet_option_names().begin(), sheet_option_names().end());
  if (!of_sink) schemes.emplace_back(kXlsxCodec.name, settings);
  return schemes;
}

std::string fields_text(std::span<const std::string_view> fields) {
  std::string text = "valid fields are";
  for (const std::string_view& field : fields) text.append(&field == fields.data() ? " " : ", ").append(field);
  return text;
}

// The value of `kafka:` is a whole URL, which repeats the scheme. `before` is the key with its colon.
std::string without_own_scheme(const std::string& value, const std::string& before) {
  const size_t slashes = value.find("://");
  if (slashes == std::string::npos) return value;
  const std::string scheme = value.substr(0, slashes);
  const auto repeats = [&before](const auto* connector) {
    return connector != nullptr && connector->location == Location::kExternal &&
           before.ends_with(std::string(connector->scheme) + ":");
  };
  const std::string known = scheme == "postgresql" ? "postgres" : scheme;
  return repeats(find_sink(known)) || repeats(find_source(known)) ? value.substr(slashes + 1) : value;
}

class JobFileReader {
 public:
  JobFileReader(const std::string& path, const std::string& text) : path_(path), text_(text), parser_(text, path) {}

  JobFile read() && {
    const auto loaded = load_yaml(text_);
    if (const auto* wrong = std::get_if<YamlFault>(&loaded)) {
      fault(wrong->mark, wrong->what, "use YAML maps, lists and strings, indented with spaces");
    } else if (const YAML::Node& document = std::get<YAML::Node>(loaded); !document.IsMap()) {
      fault(document.Mark(), "a job must be a map of apiVersion, source, stages and sink", "rainstorm help job-file");
    } else {
      read_job(document);
    }
    file_.job = parser_.job();
    if (file_.faults.empty()) add(check_inputs(file_.job));
    return std::move(file_);
  }

 private:
  void fault(const YAML::Mark& mark, std::string_view what, std::string_view next) {
    const size_t offset = mark.is_null() ? 0 : std::min<size_t>(std::max(mark.pos, 0), text_.size());
    add(error_at(ErrorId::kJobFile, text_, offset, what, next, path_));
  }
  void add(Status status) {
    if (!status.ok()) file_.faults.push_back(std::move(status));
  }

  // Each field is known, and stands there once.
  bool known(const YAML::Node& map, std::string_view what, std::span<const std::string_view> fields,
             std::span<const std::string_view> later) {
    const size_t before = file_.faults.size();
    std::vector<std::string> seen;
    for (const auto& entry : map) {
      const YAML::Node& key = entry.first;
      const std::string name = key.IsScalar() ? key.Scalar() : "";
      const bool twice = std::ranges::count(seen, name) > 0;
      seen.push_back(name);
      if (twice) {
        fault(key.Mark(), "`" + name + "` appears twice", "remove one of them");
      } else if (std::ranges::count(later, name) > 0) {
        fault(key.Mark(), "`" + name + "` is not supported in this version", "remove it");
      } else if (std::ranges::count(fields, name) == 0) {
        const std::string near(nearest(name, fields));
        fault(key.Mark(), absl::StrCat("unknown field `", name, "` in ", std::string(what)),
              near.empty() ? fields_text(fields) : "did you mean `" + near + "`?");
      }
    }
    return file_.faults.size() == before;
  }

  void read_job(const YAML::Node& map) {
    known(map, "the job", kFields, kLaterFields);
    const YAML::Node version = map["apiVersion"];
    if (!version || !version.IsScalar() || version.Scalar() != kVersion)
      fault(version ? version.Mark() : map.Mark(), "apiVersion is missing or not supported",
            absl::StrCat("apiVersion: ", std::string(kVersion)));
    read_name(map["name"], &file_.name);
    read_source(map["source"]);
    if (const YAML::Node stages = map["stages"]; stages && !stages.IsNull()) {
      if (!stages.IsSequence()) fault(stages.Mark(), "stages must be a list", "- run: [grep, -i, science]");
      for (size_t i = 0; stages.IsSequence() && i < stages.size(); ++i) {
        read_stage(stages[i]);
        if (stages[i].IsMap() && stages[i]["result"]) read_result(stages[i]["result"]);
      }
    }
    read_sink(map["sink"]);
    if (const YAML::Node options = map["options"]; options && !options.IsNull()) read_options(options);
  }

  // One word of the job, whose place is where it stands in the file.
  Token token(const YAML::Node& node, const std::string& before = "") const {
    Token token;
    const int at = std::max(node.Mark().pos, 0);
    token.begin = std::min<size_t>(at, text_.size());
    token.end = std::min(token.begin + node.Scalar().size(), text_.size());
    RS_CHECK(node.IsScalar() && token.begin <= token.end, "a word has a text and a place");
    token.text = before + without_own_scheme(node.Scalar(), before);
    token.pattern = token.text;
    token.quoted = true;
    return token;
  }

  // `*`, `?` and `[` act, a backslash makes the next byte literal.
  Token path_token(const YAML::Node& node, const std::string& scheme, bool pattern) const {
    Token path = token(node, scheme + ":");
    if (!pattern) return path;
    path.text = scheme + ":";
    const std::string value = without_own_scheme(node.Scalar(), path.text);
    for (size_t i = 0; i < value.size(); ++i) {
      const bool literal = value[i] == '\\' && i + 1 < value.size();
      path.glob |= !literal && std::string_view("*?[").find(value[i]) != std::string_view::npos;
      path.text += value[literal ? ++i : i];
    }
    return path;
  }

  // Adds the entries beside the scheme as words NAME=VALUE, which the parser checks.
  void add_options(const YAML::Node& map, const std::string& scheme, std::vector<Token>* words) {
    for (const auto& entry : map) {
      if (entry.first.Scalar() == scheme) continue;
      if (entry.second.IsScalar())
        words->push_back(token(entry.second, entry.first.Scalar() + "="));
      else
        fault(entry.second.Mark(), "an option must have a single value",
              "{ csv: sales.csv, separator: \";\", columns: \"a,b\" }");
    }
  }

  // Finds the scheme of a map such as { file: PATH }, which may have options beside it. False if a fault was reported.
  bool one_of(const YAML::Node& map, std::string_view what, const Schemes& all, std::string* scheme) {
    const std::string form = what == "source" ? "source: { file: \"logs/*.log\" }" : "sink: { file: out.tsv }";
    std::vector<std::string_view> schemes;
    for (auto [name, fields] : all) {
      schemes.push_back(name);
      if (fields.empty() || !map.IsMap() || !map[std::string(name)]) continue;
      fields.push_back(name);
      *scheme = name;
      return known(map, absl::StrCat("the ", std::string(what)), fields, {});
    }
    if (!map.IsMap() || map.size() != 1)
      return fault(map.Mark(), absl::StrCat("the ", std::string(what), " must be a map with one entry"), form), false;
    if (!known(map, absl::StrCat("the ", std::string(what)), schemes, {})) return false;
    *scheme = map.begin()->first.Scalar();
    return true;
  }

  void read_name(const YAML::Node& node, std::string* name) {
    if (!node) return;
    if (!node.IsScalar() || node.Scalar().empty())
      return fault(node.Mark(), "a name must be a string", "name: errors-by-path");
    *name = node.Scalar();
  }

  void read_source(const YAML::Node& source) {
    std::string scheme;
    if (!source || source.IsNull()) return;  // standard input
    if (!one_of(source, "source", schemes_of(source_connectors(), false), &scheme)) return;
    const YAML::Node value = source[scheme];
    const SourceConnector* connector = find_source(scheme);  // Null for a table format.
    const bool patterns = connector == nullptr || connector->patterns;
    std::vector<Token> words;
    if (connector != nullptr && connector->names == SourceConnector::Names::kNone) {
      words.push_back({.text = scheme + ":"});
    } else if (value.IsScalar()) {
      // Job files from before tail: had patterns may name a log such as a[1].log.
      const bool literal = !patterns || (scheme == "tail" && value.Scalar().find('*') == std::string::npos);
      words.push_back(path_token(value, scheme, !literal));
    } else {
      for (size_t i = 0; value.IsSequence() && i < value.size(); ++i) {
        if (!value[i].IsScalar()) return fault(value[i].Mark(), "a path must be a string", "file: [a.log, b.log]");
        words.push_back(path_token(value[i], scheme, patterns));
      }
    }
    if (words.empty()) return fault(value.Mark(), "the source has no path", "file: \"logs/*.log\", or a list of paths");
    add_options(source, scheme, &words);
    add(parser_.source(words, scheme));
  }

  void read_sink(const YAML::Node& sink) {
    std::string scheme;
    if (!sink || sink.IsNull()) return;  // standard output
    if (!one_of(sink, "sink", schemes_of(sink_connectors(), true), &scheme) || (scheme == "stdout" && sink.size() == 1))
      return;
    const YAML::Node path = sink[scheme];
    if (!path.IsScalar()) return fault(path.Mark(), "the path of the sink must be a string", "sink: { file: out.tsv }");
    std::vector<Token> words = {scheme == "stdout" ? Token{.text = "stdout:"} : token(path, scheme + ":")};
    add_options(sink, scheme, &words);
    add(parser_.sink(words, words[0].begin));
  }

  // A list of words; of `by` and `aggregate` one word may stand alone, `before` is their verb.
  bool read_words(const YAML::Node& node, const std::string& form, std::vector<Token>* words) {
    const bool list = node.IsSequence() && node.size() > 0;
    if (!list) return fault(node.Mark(), "arguments must be a list", form), false;
    for (size_t i = 0; i < node.size(); ++i) {
      if (!node[i].IsScalar()) return fault(node[i].Mark(), "an argument must be a string", form), false;
      words->push_back(token(node[i]));
    }
    return true;
  }

  void add_stage(const std::vector<Token>& words, bool forced, StageSpec stage) {
    for (const Token& word : words) absl::StrAppend(&stage.text, stage.text.empty() ? "" : " ", quote_word(word.text));
    add(parser_.add_stage(words, forced, std::move(stage)));
  }

  void read_stage(const YAML::Node& map) {
    constexpr const char* kForm =
        "run: [grep, -i, science], or by: csv:7 with aggregate: count; to key an operator, put a stage by: csv:7 "
        "before it";
    if (!map.IsMap()) return fault(map.Mark(), "a stage must be a map", kForm);
    if (!known(map, "a stage", kStageFields, kLaterStageFields)) return;
    StageSpec stage;
    read_name(map["name"], &stage.name);
    if (const YAML::Node parallel = map["parallel"]; parallel && !read_parallel(parallel, &stage.parallel)) return;
    const YAML::Node run = map["run"], exec = map["exec"], by = map["by"], aggregate = map["aggregate"];
    if ((run ? 1 : 0) + (exec ? 1 : 0) + (by || aggregate ? 1 : 0) != 1)
      return fault(map.Mark(), "a stage must have exactly one of run, exec, or by with aggregate", kForm);
    if (const YAML::Node protocol = map["protocol"]; protocol && !read_protocol(protocol, run || exec, &stage)) return;
    std::vector<Token> words;
    if (run || exec) {
      if (!read_words(run ? run : exec, "run: [grep, -i, science]", &words)) return;
      if (run && !stage.framed && words.size() > 1 && words[0].text == "operator") {
        words.erase(words.begin());
        stage.framed = true;
        stage.rows = words.size() > 1 && words[0].text == "--rows";
        if (stage.rows) words.erase(words.begin());
      }
      const bool forced = !run || stage.framed;
      return add_stage(words, forced, std::move(stage));
    }
    if (by) {
      if (!by.IsScalar()) return fault(by.Mark(), "a key must be a single field", "by: csv:7");
      Token verb = token(by);
      verb.text = "by";
      add_stage({verb, token(by)}, false, {.parallel = aggregate ? 0 : stage.parallel});
    }
    if (!aggregate) return;
    if (aggregate.IsScalar())
      words.push_back(token(aggregate));
    else if (!read_words(aggregate, "aggregate: count, or aggregate: [sum, csv:5]", &words))
      return;
    if (!is_verb(words[0].text)) {
      const std::string near = near_verb(words[0].text);
      return fault(aggregate.Mark(), "`" + words[0].text + "` is not an aggregate",
                   near.empty() ? "aggregate: count, or aggregate: [sum, csv:5]" : "did you mean `" + near + "`?");
    }
    add_stage(words, false, std::move(stage));
  }

  void read_result(const YAML::Node& name) {
    if (!name.IsScalar()) return fault(name.Mark(), "the name of a result must be a string", "result: paid_orders");
    add(parser_.name_result(token(name)));
  }

  bool read_protocol(const YAML::Node& node, bool runs_program, StageSpec* stage) {
    const std::string name = node.IsScalar() ? node.Scalar() : "";
    stage->rows = name == "rows";
    stage->framed = stage->rows || name == "frames";
    if (runs_program && (stage->framed || name == "batch")) return true;
    fault(node.Mark(), runs_program ? "the protocol must be batch, frames or rows" : "only a program has a protocol",
          "run: [./enrich.py] with protocol: frames");
    return false;
  }

  bool read_parallel(const YAML::Node& node, uint32_t* tasks) {
    const std::string text = node.IsScalar() ? node.Scalar() : "";
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *tasks);
    if (error == std::errc() && end == text.data() + text.size() && *tasks > 0 && *tasks <= kMaxParallel) return true;
    fault(node.Mark(), absl::StrCat("a stage must have 1 to ", kMaxParallel, " tasks"), "parallel: 4");
    return false;
  }

  void read_options(const YAML::Node& map) {
    if (!map.IsMap()) return fault(map.Mark(), "options must be a map", "options: { state: wc, rate: 100k/s }");
    for (const auto& entry : map) {
      if (!entry.first.IsScalar() || !entry.second.IsScalar())
        fault(entry.first.Mark(), "an option must have a name and a single value",
              "options: { state: wc, rate: 100k/s }");
      else
        file_.options.push_back({entry.first.Scalar(), entry.second.Scalar(), yaml_place(path_, entry.first.Mark())});
    }
  }

  const std::string& path_;
  const std::string& text_;
  JobParser parser_;
  JobFile file_;
};
}  // namespace

JobFile parse_job_file(const std::string& path, const std::string& text) { return JobFileReader(path, text).read(); }

std::vector<std::string_view> job_fields() { return {std::begin(kFields), std::end(kFields)}; }
std::vector<std::string_view> stage_fields() { return {std::begin(kStageFields), std::end(kStageFields)}; }
}  // namespace rs
