#include "serve/settings.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/hash.h"
#include "base/time.h"
#include "pgwire/replies.h"
#include "rows/value/interval.h"
#include "rows/value/times.h"
#include "storage/start.h"

namespace rs::serve {
namespace {
struct KnownSetting {
  const char *name, *value;
  bool is_reported = false;
  // The beginnings of the values that may be set, between bars. It keeps its own value then. Null: it takes any.
  const char* accepted = nullptr;
};
constexpr int64_t kMostSnapshotNs = 300 * kSecond;
// Tools and applications set these, and the settings that begin with enable_. None of them has a counterpart here.
constexpr std::string_view kIgnoredSettings[] = {"check_function_bodies",
                                                 "default_tablespace",
                                                 "effective_cache_size",
                                                 "idle_session_timeout",
                                                 "join_collapse_limit",
                                                 "from_collapse_limit",
                                                 "maintenance_work_mem",
                                                 "max_parallel_workers_per_gather",
                                                 "plan_cache_mode",
                                                 "random_page_cost",
                                                 "row_security",
                                                 "synchronize_seqscans",
                                                 "synchronous_commit",
                                                 "temp_buffers",
                                                 "work_mem",
                                                 "xmloption"};
constexpr KnownSetting kKnownSettings[] = {
    {"application_name", "", true},
    {"bytea_output", "hex", false, "hex"},
    {"client_encoding", "UTF8", true},
    {"client_min_messages", "notice"},
    {"DateStyle", "ISO, MDY", true, "iso"},
    {"default_table_access_method", "heap", false, "heap"},
    {"default_transaction_isolation", "read committed"},
    {"default_transaction_read_only", "off", true},
    {"dialect", "rainstorm"},
    {"extra_float_digits", "1"},
    {"idle_in_transaction_session_timeout", "0", false, ""},
    {"in_hot_standby", "off", true, "off"},
    {"integer_datetimes", "on", true, "on"},
    {"IntervalStyle", "postgres", true, "postgres"},
    {"is_superuser", "off", true, "off"},
    {"jit", "off", false, ""},
    {"lc_collate", "C", false, "c"},
    {"lock_timeout", "0"},
    {"max_identifier_length", "63", false, "63"},
    {"max_index_keys", "32", false, "32"},
    {"old_snapshot_threshold", "5min"},
    {"search_path", "\"$user\", public", false, ""},
    {"server_encoding", "UTF8", true, "utf8"},
    {"server_version", "15.0", true, "15.0"},
    {"server_version_num", "150000", false, "150000"},
    {"session_authorization", kUserName, true, kUserName},
    {"standard_conforming_strings", "on", true, "on|true"},
    {"statement_timeout", "0"},
    {"TimeZone", "UTC", true},
    {"transaction_isolation", "read committed"},
    {"transaction_read_only", "off"},
};

std::string lower_case(std::string_view text) { return absl::AsciiStrToLower(std::string(text)); }

Status invalid_setting(const std::string& name, const std::string& value, std::string_view next) {
  return pgwire::sql_error(ErrorId::kBadValue, "22023", "invalid value for " + name + ": " + value, next);
}

bool has_no_effect(const std::string& name) {
  return name.find('.') != std::string::npos || name.starts_with("enable_") ||
         std::ranges::count(kIgnoredSettings, name) > 0;
}

// Returns -1 unless the value is milliseconds, or a duration with its unit.
int64_t duration_ns(const std::string& value) {
  if (uint32_t ms = 0; absl::SimpleAtoi(value, &ms)) return ms * kMillisecond;
  return storage::parse_duration_ns(absl::StrReplaceAll(value, {{" ", ""}, {"min", "m"}})).value_or(-1);
}

// A number of hours and an interval count to the east. Returns them in the form of POSIX, or any other text unchanged.
std::string as_posix_zone(const std::string& value) {
  constexpr double kMostHours = 23;
  double hours = kMostHours + 1;
  if (absl::StartsWithIgnoreCase(value, "interval ")) {
    const std::string length = absl::StrReplaceAll(value.substr(value.find(' ') + 1), {{"'", ""}, {"+", ""}});
    const std::optional<rows::CalendarInterval> parts = rows::parse_calendar_interval(length);
    if (parts && parts->months == 0 && parts->days == 0) hours = static_cast<double>(parts->micros) / rows::kHourMicros;
  } else if (value.size() == 5 && value.find_first_of("+-") == 0 &&
             value.find_first_not_of("0123456789", 1) == std::string::npos) {
    const int hhmm = std::stoi(value);  // PostgreSQL refuses +0530, but release 0.5.0 has taken it.
    const int minutes = hhmm / 100 * 60 + hhmm % 100;
    hours = minutes / 60.0;
  } else if (!absl::SimpleAtod(value, &hours)) {
    return value;
  }
  if (!(std::abs(hours) <= kMostHours)) return "";
  const int64_t minutes = std::llround(std::abs(hours) * 60);
  const std::string offset =
      absl::StrFormat("%02d%s", minutes / 60, minutes % 60 == 0 ? "" : absl::StrFormat(":%02d", minutes % 60));
  return absl::StrCat(hours < 0 ? "<-" : "<+", offset, hours < 0 ? ">+" : ">-", offset);
}
}  // namespace

Settings::Settings(bool may_change) : may_change_(may_change), old_snapshot_ns_(kMostSnapshotNs) {
  for (const KnownSetting& known : kKnownSettings)
    entries_[lower_case(known.name)] = {known.name, known.value, known.is_reported};
  if (!may_change) entries_["default_transaction_read_only"].value = entries_["transaction_read_only"].value = "on";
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
  const std::string key = lower_case(name);
  if (has_no_effect(key)) {
    constexpr size_t kMostSettings = 1000;
    if (entries_.size() >= kMostSettings && !entries_.contains(key))
      return pgwire::sql_error(ErrorId::kQueryLimit, "54000", "there are too many settings", "send RESET ALL");
    if (entries_.try_emplace(key, Entry{key, ""}).second) version_ = hash64(key, version_);
  }
  RS_ASSIGN_OR_RETURN(entry, find(key));
  const KnownSetting* const known = std::ranges::find(kKnownSettings, entry.name, &KnownSetting::name);
  if (known != std::end(kKnownSettings) && known->accepted != nullptr) {
    for (const absl::string_view beginning : absl::StrSplit(known->accepted, '|'))
      if (lower_case(value).starts_with(std::string(beginning))) return Ok();
    return pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", entry.name + " = " + value + " is not supported",
                             "it is always " + entry.value);
  }
  RS_ASSIGN_OR_RETURN(shown, apply(key, std::move(value)));
  if (shown != entry.value) version_ = hash64(key + "=" + shown, version_);
  entries_[key].value = std::move(shown);
  return Ok();
}

StatusOr<std::string> Settings::apply(const std::string& name, std::string value) {
  const std::string word = lower_case(value);
  if (name == "timezone") return apply_zone(value);
  if (name == "client_encoding") return apply_encoding(value);
  if (name == "dialect")
    return word == "postgres" || word == "rainstorm" ? StatusOr<std::string>(word)
                                                     : invalid_setting(name, value, "write 'postgres' or 'rainstorm'");
  if (name.ends_with("transaction_isolation")) {
    if (word == "read committed" || word == "read uncommitted" || word == "repeatable read" || word == "serializable")
      return word;
    return invalid_setting(name, value, "write 'read committed' or 'repeatable read'");
  }
  if (name.ends_with("transaction_read_only")) {
    bool is_on = word == "on";
    if (!is_on && word != "off" && !absl::SimpleAtob(word, &is_on))
      return invalid_setting(name, value, "write on or off");
    return is_on || !may_change_ ? "on" : "off";
  }
  if (name == "statement_timeout") {
    if (duration_ns(value) < 0) return invalid_setting(name, value, "write milliseconds, or a duration such as '5s'");
    timeout_ns_ = duration_ns(value);
  }
  if (name == "old_snapshot_threshold") {
    if (duration_ns(value) <= 0 || duration_ns(value) > kMostSnapshotNs)
      return invalid_setting(name, value, "write a duration of at most '5min'");
    old_snapshot_ns_ = duration_ns(value);
  }
  return value;
}

StatusOr<std::string> Settings::apply_zone(const std::string& value) {
  const std::string written = as_posix_zone(value);
  const std::optional<std::string> name = rows::postgres_zone_name(written);
  std::optional<rows::ZoneOffsets> zone = name ? rows::ZoneOffsets::of(*name) : std::nullopt;
  if (!name || !zone) return invalid_setting("TimeZone", value, "write a name such as 'Europe/Oslo'");
  zone_ = *std::move(zone);
  zone_name_ = *name == "UTC" || name->substr(1) == "00:00" ? "" : *name;
  return absl::EqualsIgnoreCase(*name, written) ? *name : written;
}

StatusOr<std::string> Settings::apply_encoding(const std::string& value) {
  const std::string name = absl::StrReplaceAll(lower_case(value), {{"-", ""}, {"_", ""}, {"'", ""}});
  const bool is_latin = name == "latin1" || name == "iso88591", is_windows = name == "win1252" || name == "windows1252";
  if (!is_latin && !is_windows && name != "utf8" && name != "unicode" && name != "sqlascii")
    return pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000", "client_encoding = " + value + " is not supported",
                             "use UTF8, LATIN1 or WIN1252; for psql, set PGCLIENTENCODING");
  encoding_ = is_latin ? ClientEncoding::kLatin1 : is_windows ? ClientEncoding::kWindows1252 : ClientEncoding::kUtf8;
  return is_latin ? "LATIN1" : is_windows ? "WIN1252" : "UTF8";
}

void Settings::reset_modes() {
  for (const std::string name : {"transaction_isolation", "transaction_read_only"})
    if (const std::string usual = entries_.at("default_" + name).value; usual != entries_.at(name).value)
      set(name, usual).IgnoreError();
}

int64_t Settings::held_epoch_ns() const {
  return entries_.at("transaction_isolation").value.starts_with("read ") ? 0 : old_snapshot_ns_;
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
  reset_modes();
  return Ok();
}
}  // namespace rs::serve
