// The messages that the server sends, and PostgreSQL's codes for the project's errors. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace rs::pgwire {
void put_big_endian(uint64_t number, size_t bytes, std::string* out);

// Appends one message to *out. It is complete when this object has been destroyed.
class Reply {
 public:
  Reply(char type, std::string* out);
  ~Reply();
  Reply(const Reply&) = delete;
  Reply& operator=(const Reply&) = delete;

  Reply& int16(uint64_t number);
  Reply& int32(uint64_t number);
  Reply& text(std::string_view text);  // It ends at its first NUL, if it has one.
  Reply& bytes(std::string_view bytes);

 private:
  std::string& out_;
  const size_t begin_;
};
inline void put_empty_reply(char type, std::string* out) { const Reply empty(type, out); }

// Sets the four bytes at `at` to the number of bytes from `from` to the end.
void fill_in_length(size_t at, size_t from, std::string* out);

Status sql_error(ErrorId id, const char* state, std::string_view message, std::string_view next = {});
std::string state_of(const Status& error);
// True if the connection ends after the error. It survives a violation of the protocol that sql_error() reports,
// because the message itself could be read.
bool is_fatal(const Status& error);

// `position` counts the characters of the client's text from 1, or is zero.
void put_error(const Status& error, bool ends_connection, size_t position, std::string* out);
void put_notice(const char* severity, std::string_view message, std::string* out);  // NOTICE or WARNING.
std::string fatal_reply(const Status& error);
Status error_in_fatal_reply(
    std::string_view bytes);  // It is kQueryLimit or kViewsAway, even if the bytes are no reply.
}  // namespace rs::pgwire
