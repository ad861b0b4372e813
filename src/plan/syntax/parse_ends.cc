// The ends of a job: its source and its sink.
#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/suggest.h"
#include "codecs/xlsx/xlsx.h"
#include "connectors/alert.h"
#include "connectors/changes.h"
#include "connectors/external/connection.h"
#include "connectors/kafka/schemas/settings.h"
#include "connectors/sample/sample.h"
#include "connectors/table/table.h"
#include "io/local_path.h"
#include "plan/bind/capture.h"
#include "plan/bind/partitioned_output.h"
#include "plan/sample/parquet_ends.h"
#include "plan/syntax/ends.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/parse_job.h"

namespace rs {
namespace {
constexpr std::array<std::string_view, 1> kLaterSchemes = {"tcp"};
constexpr std::array<std::string_view, 23> kDataEndings = {
    "txt", "text", "csv", "tsv",  "tab", "log",  "json", "jsonl", "ndjson", "gz",  "zst",    "bz2",
    "xz",  "zip",  "dat", "data", "xml", "html", "htm",  "md",    "yaml",   "yml", "parquet"};

template <size_t N>
bool holds(const std::array<std::string_view, N>& list, std::string_view word) {
  return std::find(list.begin(), list.end(), word) != list.end();
}

// "file" of "file:a.txt"; "" where the word has no scheme.
std::string_view scheme_of(std::string_view word) {
  const size_t colon = word.find(':');
  if (colon == std::string_view::npos || colon == 0 || word[0] < 'a' || word[0] > 'z') return {};
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz0123456789+-";
  return word.substr(0, colon).find_first_not_of(kLetters) == std::string_view::npos ? word.substr(0, colon)
                                                                                     : std::string_view();
}

// The schemes of all connectors and of the table formats.
std::vector<std::string_view> known_schemes() {
  std::vector<std::string_view> schemes = {"csv", "json", kXlsxCodec.name};
  for (const Codec* codec : all_codecs()) schemes.push_back(codec->name);
  for (const SourceConnector* source : source_connectors()) schemes.push_back(source->scheme);
  for (const SinkConnector* sink : sink_connectors()) schemes.push_back(sink->scheme);
  return schemes;
}

template <class Connector>
std::string list_schemes(std::string text, std::span<const Connector* const> connectors) {
  for (const Connector* connector : connectors) text.append(" ").append(connector->scheme).append(":");
  text.append(" csv: json:");
  for (const Codec* codec : all_codecs()) text.append(" ").append(codec->name).append(":");
  return text;
}

// The connector with the longest scheme that the word begins with, so `tail:hydfs:` wins over `tail:`.
const SourceConnector* source_of(std::string_view word) {
  if (word.starts_with("postgresql:")) return find_source("postgres");
  const SourceConnector* found = nullptr;
  for (const SourceConnector* source : source_connectors())
    if (word.starts_with(std::string(source->scheme) + ":") && (!found || source->scheme.size() > found->scheme.size()))
      found = source;
  return found;
}

const SinkConnector* sink_named(std::string_view scheme) {
  return find_sink(scheme == "postgresql" ? "postgres" : scheme);
}

bool is_table_format(std::string_view scheme) {
  return scheme == "csv" || scheme == "json" || find_codec(scheme) != nullptr;
}

bool sets_secret(const Token& word) {
  const size_t equals = word.text.find('=');
  return equals != std::string::npos && scheme_of(word.text).empty() && is_secret_setting(word.text.substr(0, equals));
}

// A first word that was surely meant as data: nobody has a program of such a name in PATH.
bool looks_like_data(const Token& word) {
  const std::string_view text = word.text;
  if (word.glob || text == "." || text == ".." || text.ends_with('/')) return true;
  const size_t dot = text.rfind('.');
  return dot != std::string_view::npos && holds(kDataEndings, text.substr(dot + 1));
}

// Where the table of `csv:PLACE` lies: at PLACE if that has a scheme, in the standard stream for `-`, else in a file.
Token place_of_table(Token word, bool of_sink) {
  const size_t colon = word.text.find(':') + 1;
  RS_CHECK(colon > 0, "the word starts with a format");
  const std::string place = word.text.substr(colon);
  const SourceConnector* const source = source_of(place);
  const bool has_scheme = of_sink
                              ? sink_named(scheme_of(place)) != nullptr
                              : source != nullptr && (source->location != Location::kGenerated ||
                                                      sample::names_sample(place) || source->scheme == table::kScheme);
  const char* const scheme = has_scheme ? "" : "file:";
  word.text = place != "-" ? scheme + place : of_sink ? "stdout:" : "stdin:";
  word.pattern = scheme + word.pattern.substr(std::min(colon, word.pattern.size()));
  return word;
}

// After an explicit scheme, a file may be called hydfs:NAME, but it is never a URL.
Status check_not_url(std::string_view scheme, std::string_view path) {
  return io::is_url(path) ? io::check_local_path(scheme, path) : Ok();
}

template <class Connector>
std::vector<Setting> all_settings(const Connector& connector) {
  std::vector<Setting> settings(connector.settings.begin(), connector.settings.end());
  std::ranges::copy(change_settings(std::is_same_v<Connector, SinkConnector>), std::back_inserter(settings));
  return settings;
}

Status check_sink_option(const SinkSpec& sink, const TableWords& option) {
  if (sink.is_container()) return parse_parquet_options(option, false).status();
  return parse_table_options(option, true, sink.csv ? TableFormat::kCsv : TableFormat::kJson).status();
}

StatusOr<SinkSpec> sink_of_words(TokenSpan words, std::string_view text) {
  JobParser parser(text);
  RS_RETURN_IF_ERROR(parser.sink(words, 0));
  return parser.job().sink;
}

Status check_partition_options(const SinkSpec& sink) {
  const auto refusal = [](const char* message, const char* next) {
    return make_error(ErrorId::kBadSink, message, {{"next", next}});
  };
  const auto value = [&sink](const char* name, const char* otherwise) {
    return sink.options.contains(name) ? sink.options.at(name) : otherwise;
  };
  if (value("partitions", "hive") != "hive" && value("partitions", "") != "hive-columns")
    return refusal("this is not a valid value for partitions=", "use hive or hive-columns");
  if (value("overwrite", "all") != "all") return refusal("this is not a valid value for overwrite=", "use all");
  if (sink.options.contains("partitions") && !is_partitioned_path(sink.partitions))
    return refusal("partitions= applies only to a path with columns", "write the path like out/city={city}/");
  if (sink.options.contains("overwrite") && (sink.partitions.empty() || !sink.is_local_file()))
    return refusal("overwrite=all and OVERWRITE apply only to a local directory",
                   "omit it, and remove the old files first");
  if (sink.options.contains("overwrite") && is_partitioned_path(sink.partitions))
    for (const absl::string_view name : absl::StrSplit(sink.partitions, '/', absl::SkipEmpty()))
      if (name.find('=') == name.npos)
        return refusal("overwrite=all needs directories that name their columns",
                       "write the path like out/city={city}/");
  return Ok();
}

// Readers of a stream or a topic find the columns by the header.
Status check_header_option(const SinkSpec& sink) {
  const auto header = sink.options.find("header");
  if (header == sink.options.end()) return Ok();
  if (header->second != "none")
    return make_error(ErrorId::kBadValue, "a sink takes only header=none", {{"next", "omit it to get a header"}});
  if (sink.scheme != "stream" && !sink.connector().has_messages) return Ok();
  return make_error(ErrorId::kBadSink, "CSV in " + sink.scheme + ": cannot omit its header",
                    {{"next", "write to a file, or keep the header"}});
}

bool names_setting(const Token& word, std::span<const Setting> settings) {
  return std::ranges::count(settings, std::string_view(word.text).substr(0, word.text.find('=')), &Setting::name) > 0;
}
}  // namespace

StatusOr<SourceSpec> parse_source(std::string_view text) {
  RS_ASSIGN_OR_RETURN(words, split_words(text));
  JobParser parser(text);
  RS_RETURN_IF_ERROR(parser.source(words, scheme_of(words.at(0).text)));
  return parser.job().source;
}

StatusOr<SinkSpec> parse_sink(std::string_view text) {
  RS_ASSIGN_OR_RETURN(words, split_words(text));
  return sink_of_words(words, text);
}

Status check_source_option(const SourceSpec& source, const TableWords& option) {
  if (source.codec != &kXlsxCodec) return parse_table_options(option, false, source.format).status();
  const std::string& name = option.begin()->first;
  if (std::ranges::count(sheet_option_names(), name) > 0) return sheet_reading(option).status();
  if (name == "filename" || name == "directories") return parse_table_options(option).status();
  return make_error(ErrorId::kBadValue, "xlsx: has no option `" + name + "`",
                    {{"next", "its options are sheet, header, cells, empty, filename and directories"}});
}

StatusOr<SinkSpec> checked_sink(const SinkSpec& sink) {
  std::vector<Token> words = {{.text = format_prefix(sink) + sink.scheme + ":" + typed_path(sink)}};
  for (const Settings* list : {&sink.options, &sink.settings})
    for (const auto& [name, value] : *list) words.push_back({.text = absl::StrCat(name, "=", value)});
  return sink_of_words(words, "");
}

bool is_assignment(const Token& word) {
  const size_t equals = word.text.find('=');
  if (equals == std::string::npos || equals == 0 || word.text[0] == '=') return false;
  return std::all_of(word.text.begin(), word.text.begin() + equals, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  });
}

bool has_known_scheme(std::string_view word) {
  const std::string_view scheme = scheme_of(word);
  return std::ranges::count(known_schemes(), scheme) > 0 || holds(kLaterSchemes, scheme);
}

Status JobParser::first(TokenSpan element) {
  const Token& word = element.front();
  if (word.text == "-" && element.size() == 1) return Ok();
  const std::string_view scheme = scheme_of(word.text);
  if (scheme == "result") return read_result(element);
  if (!scheme.empty()) return source(element, scheme);
  if (!looks_like_data(word)) return stage(element);
  const bool folder = word.text == "." || word.text == ".." || word.text.ends_with('/');
  return fail(ErrorId::kNoScheme, word, "`" + word.text + "` looks like a path, but a source requires a scheme",
              std::string(folder ? "dir:" : "file:") + (word.glob ? word.text : quote_word(word.text)) +
                  "   (exec NAME, if it is a program)");
}

Status JobParser::unknown_scheme(const Token& word, std::string_view scheme, bool source) const {
  const std::string name = "`" + std::string(scheme) + ":`";
  if (scheme == "tsv" || scheme == "jsonl" || scheme == "ndjson")
    return fail(ErrorId::kBadScheme, word, name + (source ? " is not a source" : " is not a sink"),
                source ? "use csv:, which also reads tab-separated files, or json:, which also reads JSON Lines"
                       : "use > csv:PATH separator=tab for a table with tabs, or > json:PATH for JSON Lines");
  std::string next = source ? list_schemes("sources are", source_connectors()) + " xlsx:"
                            : list_schemes("sinks are", sink_connectors());
  if (source && scheme.starts_with("http"))
    return fail(ErrorId::kBadScheme, word, name + " is only a sink", "use curl URL | rainstorm run ...; " + next);
  if (holds(kLaterSchemes, scheme))
    return fail(ErrorId::kBadScheme, word, name + " is not supported in this version", next);
  const std::string_view near = nearest(scheme, known_schemes());
  const bool listed = !near.empty() && next.find(" " + std::string(near) + ":") != std::string::npos;
  if (listed) next = "did you mean " + std::string(near) + ":   (" + next + ")";
  return fail(ErrorId::kBadScheme, word, name + (source ? " is not a source" : " is not a sink"), next);
}

Status JobParser::table_option(const Token& word, bool of_sink) {
  const size_t equals = word.text.find('=');
  RS_CHECK(equals != std::string::npos, "an option is NAME=VALUE");
  const std::string name = word.text.substr(0, equals);
  const bool is_schema = !of_sink && name == kTypesOfMessages && own_source().codec != nullptr;
  const TableWords option = {{is_schema ? "schema" : name, word.text.substr(equals + 1)}};
  RS_RETURN_IF_ERROR(
      at_word(word, of_sink ? check_sink_option(own_sink(), option) : check_source_option(own_source(), option)));
  if ((of_sink ? own_sink().options : own_source().options).insert(*option.begin()).second) return Ok();
  return fail(ErrorId::kBadValue, word, "this option appears twice", "remove one of them");
}

Status JobParser::table_source(TokenSpan element, std::string_view scheme) {
  const std::string head = std::string(scheme) + ":";
  own_source().format = scheme == "csv" ? TableFormat::kCsv : TableFormat::kJson;
  own_source().codec = find_codec(scheme);
  std::vector<Token> rest;
  const SourceConnector* connector = nullptr;
  for (const Token& word : element) {
    if (word.text.starts_with(head) && word.text != head) {
      rest.push_back(place_of_table(word, false));
      if (connector == nullptr) connector = source_of(rest.back().text);
    } else if (connector != nullptr && connector->location == Location::kExternal && sets_secret(word)) {
      return at_word(word, password_in_job());
    } else if (connector == nullptr || !is_assignment(word)) {
      return fail(ErrorId::kBadSource, word, "`" + word.text + "` is neither a file of this table nor an option",
                  head + "PATH, or " + head + "- for standard input; a stage starts with `|`");
    } else if (names_setting(word, all_settings(*connector))) {
      rest.push_back(word);
    } else {
      RS_RETURN_IF_ERROR(table_option(word, false));
    }
  }
  RS_CHECK(!rest.empty(), "the first word names a file");
  RS_RETURN_IF_ERROR(source(rest, scheme_of(rest.front().text)));
  return own_source().is_container() ? at_word(element.front(), check_parquet_source(own_source())) : Ok();
}

Status JobParser::table_sink(TokenSpan words, size_t into) {
  const Token& word = words.front();
  own_sink().csv = word.text.starts_with("csv:");
  own_sink().json = !own_sink().csv;
  own_sink().codec = find_codec(scheme_of(word.text));
  std::vector<Token> rest = {place_of_table(word, true)};
  const SinkConnector* connector = sink_named(scheme_of(rest[0].text));
  const auto is_table_option = [connector](const Token& more) {
    if (connector == nullptr) return is_assignment(more);
    const bool is_refused = connector->location == Location::kExternal && sets_secret(more);
    return is_assignment(more) && !names_setting(more, all_settings(*connector)) && !is_refused;
  };
  std::ranges::remove_copy_if(words.subspan(1), std::back_inserter(rest), is_table_option);
  RS_RETURN_IF_ERROR(sink(rest, into));
  if (own_sink().csv && own_sink().partitions.empty() && own_sink().path.ends_with('/') && !own_sink().is_external() &&
      !own_sink().is_local_file())
    return fail(ErrorId::kBadSink, word, "csv: writes a single file", "specify a file, or use json: for a directory");
  for (const Token& option : words.subspan(1))
    if (is_table_option(option)) RS_RETURN_IF_ERROR(table_option(option, true));
  RS_RETURN_IF_ERROR(at_word(word, check_partition_options(own_sink())));
  RS_RETURN_IF_ERROR(at_word(word, check_header_option(own_sink())));
  if (own_sink().codec != nullptr && !own_sink().is_container()) {  // Its types= is stored with the end.
    own_sink().settings.merge(own_sink().options);
    return at_word(word, check_schema_settings(own_sink().settings, own_sink().codec, true, true));
  }
  return own_sink().is_container() ? at_word(word, check_parquet_sink(own_sink())) : Ok();
}

Status JobParser::source(TokenSpan element, std::string_view scheme) {
  if (is_table_format(scheme)) return table_source(element, scheme);
  const SourceConnector* connector = source_of(element.front().text);
  if (connector == nullptr) return unknown_scheme(element.front(), scheme, true);
  own_source().scheme = connector->scheme;
  const bool is_json = sample::is_sample(own_source()) || table::is_written(own_source());
  if ((connector->gives_rows || is_json) && own_source().format == TableFormat::kNone)
    own_source().format = TableFormat::kJson;
  if (is_json && (own_source().format != TableFormat::kJson || own_source().codec != nullptr))
    return fail(ErrorId::kBadSource, element.front(), own_source().scheme + ": gives only JSON",
                "remove the format before it");
  size_t names = 0;
  for (const Token& word : element) {
    if (connector->location == Location::kExternal && sets_secret(word)) return at_word(word, password_in_job());
    if (is_assignment(word) && (!connector->settings.empty() || names_setting(word, change_settings(false)))) {
      if (connector->scheme == "mysql" && !names_setting(word, connector->settings) &&
          names_setting(word, find_source("postgres")->settings))
        return fail(ErrorId::kBadValue, word,
                    "MySQL has nothing like PostgreSQL's " + word.text.substr(0, word.text.find('=') + 1), "remove it");
      RS_RETURN_IF_ERROR(setting(word, all_settings(*connector), &own_source().settings));
      continue;
    }
    RS_RETURN_IF_ERROR(add_path(word, *connector));
    if (++names > 1 && connector->names != SourceConnector::Names::kSeveral)
      return fail(ErrorId::kBadSource, word, own_source().scheme + ": must be the only source",
                  "only file:, tail: and hydfs: may be given several times");
  }
  if (own_source().is_view()) own_source().settings.try_emplace("changes", "on");
  if (table::is_written(own_source())) return at_word(element.front(), table::definition_of(own_source()).status());
  if (!connector->has_messages) return Ok();
  const SourceSpec& own = own_source();
  return at_word(element.front(),
                 check_schema_settings(own.settings, own.codec, own.format == TableFormat::kJson, false));
}

Status JobParser::setting(const Token& word, std::span<const Setting> known, Settings* settings) const {
  const size_t equals = word.text.find('=');
  const std::string name = word.text.substr(0, equals), value = word.text.substr(equals + 1);
  const auto found = std::ranges::find(known, name, &Setting::name);
  if (found == known.end()) {
    std::string next = "options are";
    for (const Setting& each : known) next.append(" ").append(each.name).append("=").append(each.values);
    return fail(ErrorId::kBadValue, word, "unknown option " + name, next);
  }
  if (found->check != nullptr) RS_RETURN_IF_ERROR(at_word(word, found->check(value)));
  if (settings->emplace(name, value).second) return Ok();
  return fail(ErrorId::kBadValue, word, "this option appears twice", "remove one of them");
}

Status JobParser::add_path(const Token& word, const SourceConnector& connector) {
  const std::string head = word.text.starts_with("postgresql:") ? "postgresql:" : std::string(connector.scheme) + ":";
  if (word.text.starts_with(head) && source_of(word.text) != &connector)
    return fail(ErrorId::kBadSource, word,
                "a source has only one kind of path, and this one starts with `" + head + "`",
                "add the other kind in a stage: | union SOURCE");
  if (!word.text.starts_with(head)) {
    std::string next = "quote a path that contains a space; start a stage with `|`";
    if (connector.names == SourceConnector::Names::kSeveral) next = "start every path with " + head + "; " + next;
    return fail(ErrorId::kBadSource, word,
                "`" + word.text + "` follows the source but does not start with `" + head + "`",
                is_verb(word.text) ? "put a `|` before it" : next);
  }
  PathPattern path{word.glob ? word.pattern.substr(head.size()) : word.text.substr(head.size()), word.glob};
  if (connector.names == SourceConnector::Names::kNone) {
    if (path.text.empty()) return Ok();
    return fail(ErrorId::kBadSource, word, head + " does not accept a path", "to read a file, use file:" + path.text);
  }
  if (connector.location == Location::kGenerated) RS_RETURN_IF_ERROR(at_word(word, connector.check_name(path.text)));
  if (path.text.empty())
    return fail(ErrorId::kBadSource, word, head + " has no path",
                "write the path directly after the colon, without a space");
  if (connector.location == Location::kLocal) RS_RETURN_IF_ERROR(at_word(word, check_not_url(head, path.text)));
  if (connector.location == Location::kExternal) {
    const std::string literal = word.text.substr(head.size());
    RS_RETURN_IF_ERROR(at_word(word, parse_url(connector.scheme, literal).status()));
    if (!connector.patterns) path = {literal};  // Brackets enclose an IPv6 address.
  }
  if (path.glob && !connector.patterns)
    return fail(ErrorId::kBadSource, word, "only file: and tail: accept patterns",
                connector.location == Location::kCluster && connector.names == SourceConnector::Names::kSeveral
                    ? head + "PREFIX/ reads all files under that prefix; quote the name if it is meant literally"
                    : "quote the name if it is meant literally");
  if (connector.check_name != nullptr) RS_RETURN_IF_ERROR(at_word(word, connector.check_name(path.text)));
  own_source().paths.push_back(std::move(path));
  return Ok();
}

Status JobParser::sink(TokenSpan words, size_t into) {
  if (words.empty()) return fail(ErrorId::kJobSyntax, into, "no sink follows this `>`", "> file:PATH, or > stdout:");
  const Token& word = words.front();
  if (word.kind != Token::Kind::kWord)
    return fail(ErrorId::kJobSyntax, word, "expected a sink", "> file:PATH, or > stdout:");
  if (is_table_format(scheme_of(word.text))) return table_sink(words, into);
  const std::string_view scheme = scheme_of(word.text);
  const SinkConnector* connector = sink_named(word.text == "-" ? "stdout" : scheme);
  const bool is_external = connector != nullptr && connector->location == Location::kExternal;
  for (const Token& more : words.subspan(1)) {
    if (is_external && sets_secret(more)) return at_word(more, password_in_job());
    if (connector != nullptr && is_assignment(more) &&
        (!connector->settings.empty() || names_setting(more, change_settings(true)))) {
      RS_RETURN_IF_ERROR(setting(more, all_settings(*connector), &own_sink().settings));
      continue;
    }
    const bool lacks_path = connector != nullptr && connector->location != Location::kStandardStream &&
                            word.text.size() == scheme.size() + 1;
    if (lacks_path) break;  // As in `> file: out`. It is reported below.
    const bool second = more.kind == Token::Kind::kInto;
    return fail(ErrorId::kBadSink, more, second ? "a pipeline can have only one sink" : "nothing may follow the sink",
                second ? "remove one of them, or make it a branch: ... | tee (> SINK) > SINK"
                       : "put the sink last; quote a path that contains a space");
  }
  RS_RETURN_IF_ERROR(at_word(word, complete_alert_settings(&own_sink())));
  if (word.text == "-") return Ok();
  if (scheme.empty())
    return fail(ErrorId::kNoScheme, word, "`" + word.text + "` has no scheme, but a sink requires one",
                "> file:" + quote_word(word.text) + "   (on a cluster > hydfs:" + quote_word(word.text) + ")");
  if (connector == nullptr) return unknown_scheme(word, scheme, false);
  std::string path = word.text.substr(scheme.size() + 1);
  if (connector->location == Location::kStandardStream) {
    if (path.empty()) return Ok();
    return fail(ErrorId::kBadSink, word, "stdout: does not accept a path", "to write a file, use > file:" + path);
  }
  if (is_external) RS_RETURN_IF_ERROR(at_word(word, parse_url(connector->scheme, path).status()));
  if (connector->location == Location::kLocal) RS_RETURN_IF_ERROR(at_word(word, check_not_url("file:", path)));
  name_directories_after_tables(own_source(), &path);
  if (word.glob && !is_external && path == word.text.substr(scheme.size() + 1))
    return fail(ErrorId::kBadSink, word, "a pattern cannot be a sink", "quote the name if it is meant literally");
  if (path.empty())
    return fail(ErrorId::kBadSink, word, std::string(scheme) + ": has no path",
                "write the path directly after the colon, without a space");
  if (connector->takes_rows && own_sink().csv)
    return fail(ErrorId::kBadSink, word, std::string(scheme) + ": takes rows, not CSV", "remove csv: before it");
  if (connector->sends_requests && (own_sink().csv || own_sink().codec != nullptr))
    return fail(ErrorId::kBadSink, word, std::string(scheme) + ": sends only JSON", "remove the format before it");
  if (connector->sends_requests)
    job_.notes.push_back(
        std::string(scheme) +
        ": delivers at least once; a receiver that ignores a repeated Idempotency-Key gets each row exactly once");
  if (connector->has_messages)
    RS_RETURN_IF_ERROR(
        at_word(word, check_schema_settings(own_sink().settings, own_sink().codec, own_sink().json, true)));
  own_sink().json |= connector->takes_rows || connector->sends_requests;
  own_sink().scheme = connector->scheme;
  own_sink().path = std::move(path);
  RS_RETURN_IF_ERROR(at_word(word, split_partitions(&own_sink())));
  if (own_sink().is_container()) RS_RETURN_IF_ERROR(at_word(word, split_directory(&own_sink())));
  if (own_sink().partitions.empty() && is_partitioned_path(own_sink().path + "/") && scheme == "file")
    job_.notes.push_back("the braces in " + own_sink().path +
                         " are part of the file's name; for a file for each value, end the path with a slash");
  if (connector->check_name != nullptr) RS_RETURN_IF_ERROR(at_word(word, connector->check_name(own_sink().path)));
  if (own_sink().partitions.empty() && own_sink().path.ends_with('/') && !connector->folders && !is_external &&
      !own_sink().is_local_file())
    return fail(ErrorId::kBadSink, word, "a directory cannot be a sink", "specify a file in it");
  return at_word(word, check_no_feedback(own_source(), own_sink()));
}
}  // namespace rs
