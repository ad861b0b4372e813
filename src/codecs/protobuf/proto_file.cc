#include "codecs/protobuf/proto_file.h"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codecs/message_types.h"

namespace rs::codecs::protobuf {
namespace {
struct Tokens final : pb::io::ErrorCollector {
  explicit Tokens(std::string_view text)
      : stream(text.data(), static_cast<int>(text.size())), tokenizer(&stream, this) {
    RS_CHECK(text.size() <= INT32_MAX, "the size of a schema is limited");
  }
  void AddError(int line, int, const std::string& message) override {
    if (first_error.empty())
      first_error =
          absl::StrCat("has an error in line ", line + 1, ": ", message.substr(0, message.find_last_not_of('.') + 1));
  }

  std::string first_error;
  pb::io::ArrayInputStream stream;
  pb::io::Tokenizer tokenizer;
};

// The parser has no limits of its own. It takes any token as a default, so a brace after `=` closes no block.
Status check_tokens(std::string_view text) {
  constexpr int kMostLevels = 64, kMostTokens = 500'000;
  Tokens tokens(text);
  for (int count = 0, depth = 0; tokens.tokenizer.Next(); ++count) {
    const std::string& token = tokens.tokenizer.current().text;
    if (count == 0 && token == "edition")
      return schema_error("uses editions, and only proto2 and proto3 are supported");
    depth += (token == "{") - (token == "}" && depth > 0 && tokens.tokenizer.previous().text != "=");
    if (depth > kMostLevels) return schema_error("is nested too deeply");
    if (count > kMostTokens) return schema_error("has too many tokens");
  }
  return tokens.first_error.empty() ? Ok() : schema_error(tokens.first_error);
}

bool is_option(const pb::UninterpretedOption& option, std::string_view name) {
  return option.name_size() == 1 && !option.name(0).is_extension() && option.name(0).name_part() == name;
}

// Confluent counts the messages that a text declares, and not those that the parser adds for maps.
void finish_message(pb::DescriptorProto* message) {
  auto& nested = *message->mutable_nested_type();
  std::stable_partition(nested.pointer_begin(), nested.pointer_end(),
                        [](const pb::DescriptorProto* inner) { return !inner->options().map_entry(); });
  for (pb::DescriptorProto& inner : nested) finish_message(&inner);
  for (const pb::UninterpretedOption& option : message->options().uninterpreted_option())
    if (is_option(option, "map_entry")) message->mutable_options()->set_map_entry(option.identifier_value() == "true");
  for (pb::FieldDescriptorProto& field : *message->mutable_field())
    for (const pb::UninterpretedOption& option : field.options().uninterpreted_option())
      if (is_option(option, "packed")) field.mutable_options()->set_packed(option.identifier_value() == "true");
}

void add_written_parameters(const std::string& text, std::map<std::string, std::string>* parameters) {
  Tokens tokens(text);
  std::string label;
  std::map<std::string, std::string> entry;
  while (tokens.tokenizer.Next() && tokens.first_error.empty()) {
    const pb::io::Tokenizer::Token& token = tokens.tokenizer.current();
    if (token.type == pb::io::Tokenizer::TYPE_IDENTIFIER) label = token.text.substr(0, 8);
    if (token.type == pb::io::Tokenizer::TYPE_STRING) pb::io::Tokenizer::ParseStringAppend(token.text, &entry[label]);
    if (token.text != "}" && token.text != ">") continue;
    (*parameters)[entry["key"]] = entry["value"];
    entry.clear();
  }
}

std::vector<std::string> nested_bytes(const std::string& message, int number) {
  pb::UnknownFieldSet fields;
  std::vector<std::string> found;
  if (!fields.ParseFromString(message)) return found;
  for (int i = 0; i < fields.field_count(); ++i)
    if (fields.field(i).number() == number && fields.field(i).type() == pb::UnknownField::TYPE_LENGTH_DELIMITED)
      found.push_back(fields.field(i).length_delimited());
  return found;
}
}  // namespace

Status read_file(std::string_view text, pb::FileDescriptorProto* file) {
  constexpr size_t kLongestDescriptorBytes = 2u << 20;  // Each two bytes can make an object of 200.
  if (text.size() > kSchemaLimitBytes) return schema_error("has more than 8 MiB");
  const pb::LogSilencer silencer;
  if (std::string bytes; !text.starts_with("//") && absl::Base64Unescape({text.data(), text.size()}, &bytes)) {
    if (bytes.size() > kLongestDescriptorBytes) return schema_error("is a descriptor of more than 2 MiB");
    if (!file->ParsePartialFromString(bytes))
      return schema_error("is neither a .proto file nor a descriptor in Base64");
    if (file->syntax().empty() || file->syntax() == "proto2" || file->syntax() == "proto3") return Ok();
    return schema_error("uses " + file->syntax() + ", and only proto2 and proto3 are supported");
  }
  RS_RETURN_IF_ERROR(check_tokens(text));
  Tokens tokens(text);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&tokens);
  if (!parser.Parse(&tokens.tokenizer, file))
    return schema_error(tokens.first_error.empty() ? "is not valid" : tokens.first_error);
  delete file->release_source_code_info();
  for (pb::DescriptorProto& message : *file->mutable_message_type()) finish_message(&message);
  return Ok();
}

std::map<std::string, std::string> parameters_of(const pb::FieldDescriptorProto& field) {
  constexpr int kFieldMetaNumber = 1088, kParamsNumber = 2;
  std::map<std::string, std::string> parameters;
  if (!field.has_options()) return parameters;
  const pb::LogSilencer silencer;
  for (const pb::UninterpretedOption& option : field.options().uninterpreted_option())
    if (option.name_size() > 0 && option.name(0).name_part().ends_with("confluent.field_meta"))
      add_written_parameters(option.aggregate_value() + "}", &parameters);
  for (const std::string& meta : nested_bytes(field.options().SerializePartialAsString(), kFieldMetaNumber)) {
    for (const std::string& entry : nested_bytes(meta, kParamsNumber)) {
      const std::vector<std::string> keys = nested_bytes(entry, 1), values = nested_bytes(entry, 2);
      if (!keys.empty()) parameters[keys.back()] = values.empty() ? "" : values.back();
    }
  }
  return parameters;
}
}  // namespace rs::codecs::protobuf
