// What the descriptors of the sources postgres:// and mysql:// share.
#pragma once
#include <string>
#include <string_view>

#include "connectors/external/external.h"

namespace rs::postgres {
// Errors: kBadValue.
Status check_source_query(std::string_view value);
Status check_only_value(const std::string& name, std::string_view value, const std::string& only,
                        const char* otherwise);
Status check_either_value(const std::string& name, std::string_view value, const std::string& one,
                          const std::string& other);
Status check_names(std::string_view value, const std::string& example, const char* names = "names");

constexpr Setting kQuerySetting = {"query", "SQL", "read the result of this query; the URL then ends with the database",
                                   check_source_query};
constexpr Setting kTruncateSetting = {
    "truncate", "delete", "with changes=on, TRUNCATE deletes all rows instead of stopping the job",
    [](std::string_view value) {
      return check_only_value("truncate", value, "delete", "stop the job when the table is truncated");
    }};
constexpr Setting kExceptSetting = {
    "except", "TABLE,...", "tables or patterns that a pattern leaves out",
    [](std::string_view value) { return check_names(value, "except=audit,tmp_*", "names of tables"); }};
constexpr Setting kCopySetting = {
    "copy", "none|first", "with changes=events, existing rows give events never, or once",
    [](std::string_view value) { return check_either_value("copy", value, "none", "first"); }};
constexpr Setting kReplaySetting = {
    "replay", "partition|topic", "what one consumer of the events in Kafka reads",
    [](std::string_view value) { return check_either_value("replay", value, "partition", "topic"); }};
constexpr Setting kRecopySetting = {"recopy", "TABLE,...", "a table is copied again when an update names it once more",
                                    [](std::string_view value) { return check_names(value, "recopy=orders,items"); }};
constexpr Setting kBadValuesSetting = {
    "bad_values", "null", "read a value as null if it is not UTF-8, or no line can hold it",
    [](std::string_view value) { return check_only_value("bad_values", value, "null", "stop at such a value"); }};

inline bool has_changes_setting(const SourceAddress& source) { return source.settings.contains("changes"); }
StatusOr<ExternalInput> resolve_table_source(const ExternalRequest& request);
}  // namespace rs::postgres
