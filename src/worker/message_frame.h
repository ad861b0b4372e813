// How messages become the bodies of frames (docs/internals/formats/task-link.md). What a message carries in bulk, its
// payload, stands first: whoever reads it keeps the string, and copies nothing. Behind it stand the other fields
// (base/fields.h), and last the number of bytes that these take.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/fields.h"

namespace rs {
template <class Message>
std::string* payload_of(Message&) {  // overloaded where there is one, which fields_of() then leaves out
  return nullptr;
}

inline void end_body(std::string* body, std::string_view fields) {
  body->append(fields);
  put_fixed(body, static_cast<uint32_t>(fields.size()));
}

template <class Message>
std::string write_message(Message message) {
  std::string body;
  if (std::string* payload = payload_of(message)) body = std::move(*payload);
  end_body(&body, write_fields(std::move(message)));
  return body;
}

// Takes the fields off the end of a body; what is left of it is the payload. False: malformed.
inline bool split_body(std::string* body, std::string* fields) {
  uint32_t size = 0;
  if (body->size() < sizeof size) return false;
  const size_t end = body->size() - sizeof size;
  size = ByteReader(std::string_view(*body).substr(end)).fixed<uint32_t>();
  if (size > end) return false;
  fields->assign(*body, end - size, size);
  body->resize(end - size);
  return true;
}

template <class Message>
bool read_message(std::string body, Message* message) {
  std::string fields;
  if (!split_body(&body, &fields)) return false;
  std::string* payload = payload_of(*message);
  if (payload == nullptr && !body.empty()) return false;
  if (payload != nullptr) *payload = std::move(body);
  return read_fields(fields, message);
}
}  // namespace rs
