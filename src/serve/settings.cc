#include "serve/settings.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/hash.h"
#include "base/time.h"
#include "pgwire/replies.h"
#include "storage/start.h"

namespace rs::serve {
namespace {
struct KnownSetting {
  const char *name, *value;
  bool is_reported = false;
  // The beginnings of the values that may be set, between bars. It keeps its own value then. Null: it takes any.
  const char* accepted = nullptr;
};
constexpr char kIsolations[] = "read committed|read uncommitted";
constexpr KnownSetting kKnownSettings[] = {
    {"application_name", "", true},
    {"bytea_output", "hex", false, "hex"},
    {"client_encoding", "UTF8", true, "utf8|utf-8|'utf|unicode|sql_ascii"},
    {"client_min_messages", "notice"},
    {"DateStyle", "ISO, MDY", true, "iso"},
    {"default_table_access_method", "heap", false, "heap"},
    {"default_transaction_isolation", "read committed", false, kIsolations},
    {"default_transaction_read_only", "on", true, ""},
    {"extra_float_digits", "1"},
    {"idle_in_transaction_session_timeout", "0", false, ""},
    {"in_hot_standby", "off", true, "off"},
    {"integer_datetimes", "on", true, "on"},
    {"IntervalStyle", "postgres", true, "postgres"},
    {"is_superuser", "off", true, "off"},
    {"jit", "off", false, ""},
    {"lock_timeout", "0"},
    {"max_identifier_length", "63", false, "63"},
    {"max_index_keys", "32", false, "32"},
    {"search_path", "\"$user\", public", false, ""},
    {"server_encoding", "UTF8", true, "utf8"},
    {"server_version", "15.0", true, "15.0"},
    {"server_version_num", "150000", false, "150000"},
    {"session_authorization", kUserName, true, kUserName},
    {"standard_conforming_strings", "on", true, "on|true"},
    {"statement_timeout", "0"},
    {"TimeZone", "UTC", true},
    {"transaction_isolation", "read committed", false, kIsolations},
    {"transaction_read_only", "on", false, ""},
};

std::string lower_case(std::string_view text) { return absl::AsciiStrToLower(std::string(text)); }

Status invalid_setting(const std::string& name, const std::string& value, std::string_view next) {
  return pgwire::sql_error(ErrorId::kBadValue, "22023", "invalid value for " + name + ": " + value, next);
}
}  // namespace

Settings::Settings() {
  for (const KnownSetting& known : kKnownSettings)
    entries_[lower_case(known.name)] = {known.name, known.value, known.is_reported};
}

StatusOr<Settings::Entry> Settings::find(std::string_view name) const {
  const auto found = entries_.find(lower_case(name));
  if (found != entries_.end()) return found->second;
  const bool is_view_option = name == "state_ttl" || name == "idle_timeout";
  return pgwire::sql_error(ErrorId::kBadValue, "42704", "there is no setting " + std::string(name),
                           is_view_option
                               ? "write CREATE MATERIALIZED VIEW name WITH (" + std::string(name) + " = '1 hour') AS"
                               : "SHOW ALL lists the settings");
}

Status Settings::set(std::string_view name, std::string value) {
  RS_ASSIGN_OR_RETURN(entry, find(name));
  const KnownSetting& known = *std::ranges::find(kKnownSettings, entry.name, &KnownSetting::name);
  if (known.accepted != nullptr) {
    for (const absl::string_view beginning : absl::StrSplit(known.accepted, '|'))
      if (lower_case(value).starts_with(std::string(beginning))) return Ok();
    return pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", entry.name + " = " + value + " is not supported",
                             "it is always " + entry.value);
  }
  if (entry.name == "TimeZone") RS_RETURN_IF_ERROR(set_zone(value));
  if (entry.name == "statement_timeout") {
    uint32_t ms = 0;
    const std::string duration = absl::StrReplaceAll(value, {{" ", ""}, {"min", "m"}});
    const int64_t ns =
        absl::SimpleAtoi(value, &ms) ? ms * kMillisecond : storage::parse_duration_ns(duration).value_or(-1);
    if (ns < 0) return invalid_setting(entry.name, value, "write milliseconds, or a duration such as '5s'");
    timeout_ns_ = ns;
  }
  version_ = hash64(entry.name + "=" + value, version_);
  entries_[lower_case(name)].value = std::move(value);
  return Ok();
}

// After GMT or UTC, an offset counts to the west, as in POSIX.
Status Settings::set_zone(const std::string& value) {
  std::string name = value;
  if (name.size() > 4 && (name.starts_with("GMT") || name.starts_with("UTC")) && (name[3] == '+' || name[3] == '-'))
    name = (name[3] == '+' ? "-" : "+") + std::string(name.size() == 5 ? "0" : "") + name.substr(4);
  if (lower_case(name) == "utc" || name == "Etc/UTC" || name == "GMT") name.clear();
  StatusOr<rows::Zone> zone = name.empty() ? rows::Zone() : rows::load_zone(name);
  if (!zone.ok()) return invalid_setting("TimeZone", value, "write a name such as 'Europe/Oslo'");
  zone_ = *std::move(zone);
  zone_name_ = std::move(name);
  return Ok();
}

// A client may send settings that it does not need, so unknown ones are ignored.
Status Settings::take_startup(const pgwire::Settings& given) {
  for (const auto& [name, value] : given) {
    if (find(name).ok()) RS_RETURN_IF_ERROR(set(name, value));
    if (name != "options") continue;
    for (const absl::string_view word : absl::StrSplit(value, ' ')) {
      std::pair<std::string, std::string> option = absl::StrSplit(word, absl::MaxSplits('=', 1));
      if (option.first.starts_with('-')) option.first.erase(0, 2);
      if (find(option.first).ok()) RS_RETURN_IF_ERROR(set(option.first, option.second));
    }
  }
  return Ok();
}
}  // namespace rs::serve
