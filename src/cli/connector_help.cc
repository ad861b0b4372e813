#include "cli/connector_help.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "cli/json.h"
#include "cli/render.h"
#include "codecs/codec.h"
#include "connectors/changes.h"
#include "connectors/connector.h"

namespace rs {
namespace {
constexpr size_t kSummaryColumn = 20, kPageWidth = 80;

// A term that reaches the summary's column gets a line of its own.
std::string help_row(const std::string& term, std::string_view summary) {
  const std::string indent(kSummaryColumn, ' ');
  std::string text = wrapped(summary, kPageWidth - kSummaryColumn);
  RS_CHECK(text.ends_with('\n'), "a descriptor has a summary");
  text.pop_back();
  return absl::StrCat(term, term.size() + 1 < kSummaryColumn ? indent.substr(term.size()) : "\n" + indent,
                      absl::StrReplaceAll(text, {{"\n", "\n" + indent}}), "\n");
}

template <class Connector>
std::string help_rows(std::span<const Connector* const> connectors, bool of_sink) {
  std::string rows;
  std::set<std::string_view> explained;  // Several connectors may share a setting.
  for (const Connector* connector : connectors) {
    rows +=
        help_row("  " + std::string(connector->scheme) + ":" + std::string(connector->argument), connector->summary);
    for (const Setting& setting : connector->settings) {
      const std::string term = "    " + std::string(setting.name) + "=" + std::string(setting.values);
      rows += explained.insert(setting.summary).second ? help_row(term, setting.summary) : term + "\n";
    }
  }
  rows += of_sink ? "  every sink\n" : "  every csv: or json: source\n";
  for (const Setting& setting : change_settings(of_sink))
    rows += help_row("    " + std::string(setting.name) + "=" + std::string(setting.values), setting.summary);
  return rows;
}

// The definition in the schema that the value of a connector's field has to match. Empty: any value.
std::string definition_of(const SinkConnector& sink) { return sink.argument.empty() ? "" : "name"; }
std::string definition_of(const SourceConnector& source) {
  if (source.names == SourceConnector::Names::kNone) return "";
  if (source.scheme == "range") return "count";
  return source.patterns ? "paths" : source.names == SourceConnector::Names::kSeveral ? "names" : "name";
}

std::string schema_field(std::string_view name, const std::string& definition, std::string_view description) {
  return absl::StrCat("        ", json_text(name), ": { ",
                      definition.empty() ? "" : R"("$ref": "#/$defs/)" + definition + "\", ", R"("description": )",
                      json_text(description), " },\n");
}

struct SchemaPart {
  std::string fields;
  std::string with_settings;  // The alternatives under which a map may have more than one field.
};

template <class Connector>
SchemaPart schema_part(std::span<const Connector* const> connectors, bool of_sink) {
  SchemaPart part{.fields = "", .with_settings = R"({ "required": ["changes"] }, )"};
  if (of_sink) part.with_settings += R"({ "required": ["alert"] }, )";
  std::vector<std::string_view> settings;
  for (const Connector* connector : connectors) {
    part.fields += schema_field(connector->scheme, definition_of(*connector), connector->summary);
    if (!connector->settings.empty())
      part.with_settings += R"({ "required": [)" + json_text(connector->scheme) + "] }, ";
    std::vector<Setting> known(connector->settings.begin(), connector->settings.end());
    std::ranges::copy(change_settings(of_sink), std::back_inserter(known));
    for (const Setting& setting : known) {
      if (std::ranges::count(settings, setting.name) > 0) continue;
      settings.push_back(setting.name);
      part.fields +=
          schema_field(setting.name, "name", std::string(setting.values) + ": " + std::string(setting.summary));
    }
  }
  return part;
}

template <class Connector>
std::vector<std::string> prefixes_of(std::span<const Connector* const> connectors) {
  std::vector<std::string> prefixes = {"csv:", "json:"};
  for (const Codec* codec : all_codecs()) prefixes.push_back(std::string(codec->name) + ":");
  for (const Connector* connector : connectors) prefixes.push_back(std::string(connector->scheme) + ":");
  return prefixes;
}
}  // namespace

std::string sources_help() { return help_rows(source_connectors(), false); }
std::string sinks_help() { return help_rows(sink_connectors(), true); }

std::string job_schema() {
  static constexpr char kTemplate[] =
#include <job_schema.inc>
      ;
  const SchemaPart sources = schema_part(source_connectors(), false), sinks = schema_part(sink_connectors(), true);
  return absl::StrReplaceAll(kTemplate, {{"$SOURCES_WITH_SETTINGS", sources.with_settings},
                                         {"$SINKS_WITH_SETTINGS", sinks.with_settings},
                                         {"$SOURCES", sources.fields},
                                         {"$SINKS", sinks.fields}});
}

std::vector<std::string> source_prefixes() { return prefixes_of(source_connectors()); }
std::vector<std::string> sink_prefixes() { return prefixes_of(sink_connectors()); }
}  // namespace rs
