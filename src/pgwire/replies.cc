#include "pgwire/replies.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace rs::pgwire {
void put_big_endian(uint64_t number, size_t bytes, std::string* out) {
  while (bytes-- > 0) out->push_back(static_cast<char>(number >> (8 * bytes)));
}

void fill_in_length(size_t at, size_t from, std::string* out) {
  RS_CHECK(at + 4 <= out->size() && from <= out->size(), "there is room for the length");
  const size_t length = out->size() - from;
  for (size_t byte = 0; byte < 4; ++byte) (*out)[at + byte] = static_cast<char>(length >> (24 - 8 * byte));
}

Reply::Reply(char type, std::string* out) : out_(*out), begin_(out->size() + 1) {
  out->append(1, type).append(4, '\0');
}
Reply::~Reply() { fill_in_length(begin_, begin_, &out_); }

Reply& Reply::int16(uint64_t number) {
  put_big_endian(number, 2, &out_);
  return *this;
}
Reply& Reply::int32(uint64_t number) {
  put_big_endian(number, 4, &out_);
  return *this;
}
Reply& Reply::text(std::string_view text) {
  out_.append(text.substr(0, text.find('\0'))).push_back('\0');
  return *this;
}
Reply& Reply::bytes(std::string_view bytes) {
  out_.append(bytes);
  return *this;
}

Status sql_error(ErrorId id, const char* state, std::string_view message, std::string_view next) {
  if (next.empty()) return make_error(id, message, {{kStateDetail, state}});
  return make_error(id, message, {{"next", next}, {kStateDetail, state}});
}

std::string state_of(const Status& error) {
  using enum ErrorId;
  constexpr std::pair<ErrorId, const char*> kStates[] = {
      {kViewFilling, "55000"},   {kViewError, "22000"},  {kViewsAway, "57P03"},      {kViewFile, "58030"},
      {kQueryDenied, "42501"},   {kQueryLimit, "53200"}, {kClientMessage, "08P01"},  {kViewValue, "22003"},
      {kReadOnlyViews, "0A000"}, {kNoView, "42P01"},     {kNoJob, "3D000"},          {kQuery, "42601"},
      {kExpression, "42601"},    {kNoColumn, "42703"},   {kNumberOverflow, "22003"}, {kMemory, "53200"},
      {kOutOfMemory, "53200"},   {kSpillFailed, "53100"}};
  constexpr int kUsageExit = 2, kDataExit = 3;
  const ErrorReport report = report_of(error);
  for (const auto& [name, value] : report.details)
    if (name == kStateDetail) return value;
  const auto* const known = std::ranges::find(kStates, report.row->id, &std::pair<ErrorId, const char*>::first);
  if (known != std::end(kStates)) return known->second;
  return report.row->exit_code == kDataExit ? "22000" : report.row->exit_code == kUsageExit ? "42000" : "XX000";
}

bool is_fatal(const Status& error) {
  const std::string state = state_of(error);
  const bool is_in_step =
      std::ranges::count(report_of(error).details, kStateDetail, &ErrorDetails::value_type::first) > 0;
  return (state.starts_with("08") && !is_in_step) || state.starts_with("57P") || state == "72000";
}

void put_error(const Status& error, bool ends_connection, size_t position, std::string* out) {
  const ErrorReport report = report_of(error);
  const char* const severity = ends_connection ? "FATAL" : "ERROR";
  Reply reply('E', out);
  reply.bytes("S").text(severity).bytes("V").text(severity).bytes("C").text(state_of(error));
  reply.bytes("M").text(absl::StrCat(report.message, " (RS", report.row->number, ")"));
  for (const auto& [name, value] : report.details)
    if (name == "next" && !value.empty()) reply.bytes("H").text(value);
  if (position > 0) reply.bytes("P").text(std::to_string(position));
  reply.text("");
}

void put_notice(const char* severity, std::string_view message, std::string* out) {
  Reply reply('N', out);
  reply.bytes("S").text(severity).bytes("V").text(severity);
  reply.bytes("C").text(std::string_view(severity) == "WARNING" ? "01000" : "00000").bytes("M").text(message).text("");
}

std::string fatal_reply(const Status& error) {
  std::string bytes;
  put_error(error, true, 0, &bytes);
  return bytes;
}

Status error_in_fatal_reply(std::string_view bytes) {
  constexpr size_t kHeadBytes = 5;
  std::map<char, std::string> fields = {{'M', "the node of the views has ended the connection"}};
  bytes.remove_prefix(std::min(kHeadBytes, bytes.size()));
  for (size_t end = bytes.find('\0'); end != bytes.npos && end > 0; end = bytes.find('\0')) {
    fields[bytes[0]] = bytes.substr(1, end - 1);
    bytes.remove_prefix(end + 1);
  }
  return make_error(fields['C'].starts_with("53") ? ErrorId::kQueryLimit : ErrorId::kViewsAway,
                    fields['M'].substr(0, fields['M'].rfind(" (RS")),
                    {{"next", fields['H'].empty() ? "try again" : fields['H']}});
}
}  // namespace rs::pgwire
