// Copies structs to and from protobuf messages. For each struct, an overload of
// copy_fields(copier, value, message) lists its fields with the macros below, and serves both directions.
#pragma once
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/uuid.h"

// A number, a text or an id; a list of those; a list of structs; and an optional struct.
#define RS_COPY_VALUE(member, field)    \
  copier.value(member, message.field(), \
               [&](auto&& plain) { message.set_##field(std::forward<decltype(plain)>(plain)); })
#define RS_COPY_VALUES(members, field) copier.values(members, *message.mutable_##field())
#define RS_COPY_MESSAGES(members, field) copier.messages(members, *message.mutable_##field())
#define RS_COPY_OPTIONAL(member, field) \
  copier.optional(                      \
      member, message.has_##field(), [&] { return message.mutable_##field(); }, [&] { message.clear_##field(); })

namespace rs {
// Loading removes each field from its message, so that only those remain which this release does not know.
// `Self` derives from this, and may add overloads of to_plain() and from_plain() for further kinds of values.
template <class Self, bool kSaves>
class MessageCopier {
 public:
  static constexpr bool saves = kSaves;
  bool is_valid = true;             // Each value that was loaded fits its member.
  bool has_unknown_fields = false;  // A later release has written the message.

  template <class Value, class Plain, class Set>
  void value(Value&& member, const Plain& plain, const Set& set) {
    if constexpr (kSaves) {
      set(self().to_plain(member));
    } else {
      self().from_plain(plain, member);
      set(Plain());
    }
  }
  template <class Value, class List>
  void values(std::vector<Value>& members, List& list) {
    if constexpr (kSaves) {
      for (Value& member : members) list.Add(typename List::value_type(self().to_plain(member)));
    } else {
      members.clear();
      for (const auto& plain : list) self().from_plain(plain, members.emplace_back());
      list.Clear();
    }
  }
  template <class Value, class Message>
  void message(Value& member, Message& stored) {
    copy_fields(self(), member, stored);
    if constexpr (!kSaves) has_unknown_fields |= stored.ByteSizeLong() > 0;
  }
  template <class Value, class List>
  void messages(std::vector<Value>& members, List& list) {
    if constexpr (!kSaves) members.assign(static_cast<size_t>(list.size()), Value());
    for (int i = 0; Value & member : members) message(member, kSaves ? *list.Add() : list[i++]);
    if constexpr (!kSaves) list.Clear();
  }
  template <class Value, class Get, class Clear>
  void optional(std::optional<Value>& member, bool is_stored, const Get& get, const Clear& clear) {
    if (!kSaves && is_stored) member.emplace();
    if (member) message(*member, *get());
    if (!kSaves) clear();
  }

  template <class Value>
  static auto to_plain(const Value& member) {
    if constexpr (std::is_same_v<Value, Uuid>) {
      std::string bytes;
      put_uuid(&bytes, member);
      return bytes;
    } else if constexpr (requires { member.last; }) {  // See choice() in base/fields.h.
      return static_cast<uint32_t>(member.value);
    } else if constexpr (requires { member.value; }) {
      return member.value;
    } else if constexpr (std::is_same_v<Value, char>) {
      return uint32_t{static_cast<unsigned char>(member)};
    } else {
      return member;
    }
  }
  template <class Plain, class Value>
  void from_plain(const Plain& plain, Value& member) {
    if constexpr (std::is_same_v<Value, Uuid>) {
      is_valid &= plain.size() == sizeof(Uuid);
      if (plain.size() == sizeof(Uuid)) member = uuid_of(plain);
    } else if constexpr (requires { member.last; }) {
      is_valid &= plain <= static_cast<uint32_t>(member.last);
      if (is_valid) member.value = static_cast<decltype(member.last)>(plain);
    } else if constexpr (requires { member.value; }) {
      member.value = plain;
    } else {
      member = static_cast<Value>(plain);
    }
  }

 private:
  Self& self() { return static_cast<Self&>(*this); }
};
}  // namespace rs
