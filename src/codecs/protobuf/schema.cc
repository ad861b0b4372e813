#include "codecs/protobuf/schema.h"

#include <algorithm>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "codecs/protobuf/built_in.h"
#include "codecs/protobuf/proto_file.h"
#include "rows/value/spelling.h"

namespace rs::codecs::protobuf {
namespace {
using Kind = DataType::Kind;
using FieldProto = pb::FieldDescriptorProto;
constexpr size_t kLongestNameBytes = 1000;

struct FieldType {
  const char* name;
  Base base;
  Wire wire;
  Kind kind = Kind::kText;
};
// In the order of FieldDescriptorProto::Type, which begins at 1.
constexpr FieldType kFieldTypes[] = {{"double", Base::kDouble, Wire::kFixed64, Kind::kDouble},
                                     {"float", Base::kFloat, Wire::kFixed32, Kind::kFloat},
                                     {"int64", Base::kInt64, Wire::kVarint, Kind::kInt64},
                                     {"uint64", Base::kUint64, Wire::kVarint, Kind::kUint64},
                                     {"int32", Base::kInt32, Wire::kVarint, Kind::kInt32},
                                     {"fixed64", Base::kUint64, Wire::kFixed64, Kind::kUint64},
                                     {"fixed32", Base::kUint32, Wire::kFixed32, Kind::kUint32},
                                     {"bool", Base::kBool, Wire::kVarint, Kind::kBoolean},
                                     {"string", Base::kString, Wire::kSized},
                                     {"group", Base::kMessage, Wire::kGroup},
                                     {"message", Base::kMessage, Wire::kSized},
                                     {"bytes", Base::kBytes, Wire::kSized, Kind::kBlob},
                                     {"uint32", Base::kUint32, Wire::kVarint, Kind::kUint32},
                                     {"enum", Base::kEnum, Wire::kVarint},
                                     {"sfixed32", Base::kInt32, Wire::kFixed32, Kind::kInt32},
                                     {"sfixed64", Base::kInt64, Wire::kFixed64, Kind::kInt64},
                                     {"sint32", Base::kSint32, Wire::kVarint, Kind::kInt32},
                                     {"sint64", Base::kSint64, Wire::kVarint, Kind::kInt64}};
static_assert(std::size(kFieldTypes) == FieldProto::Type_MAX);

// A schema may bring its own copy of a well-known type, so the fields must match too.
constexpr std::pair<std::string_view, Shape> kWellKnown[] = {
    {".confluent.type.Decimal bytes uint32 int32", Shape::kDecimal},
    {".google.protobuf.Duration int64 int32", Shape::kDuration},
    {".google.protobuf.Timestamp int64 int32", Shape::kTimestamp},
    {".google.protobuf.Value named double string bool named named", Shape::kValue},
    {".google.type.Date int32 int32 int32", Shape::kDate},
    {".google.type.TimeOfDay int32 int32 int32 int32", Shape::kTimeOfDay}};

Shape shape_of(const std::string& name, const pb::DescriptorProto& proto, const SchemaOptions& options) {
  const auto is_branch = [](const FieldProto& field) {
    return field.has_oneof_index() && field.oneof_index() == 0 && field.label() == FieldProto::LABEL_OPTIONAL;
  };
  if (options.keeps_branches && proto.field_size() > 0 && std::ranges::all_of(proto.field(), is_branch) &&
      parameters_of(proto.field(0)).contains(kUnionAttribute))
    return Shape::kUnion;
  if (proto.field_size() == 1) {
    const bool is_known =
        name.starts_with(".google.protobuf.") && (name.ends_with("Value") || name.ends_with(".Struct"));
    return is_known || parameters_of(proto.field(0)).contains(kWrappedAttribute) ? Shape::kWrapper : Shape::kPlain;
  }
  std::string signature = name;
  for (int number = 0; const FieldProto& field : proto.field()) {
    if (field.number() != ++number || field.label() != FieldProto::LABEL_OPTIONAL) return Shape::kPlain;
    absl::StrAppend(&signature, " ", field.type_name().empty() ? kFieldTypes[field.type() - 1].name : "named");
  }
  if (proto.options().map_entry() && proto.field_size() == 2) return Shape::kEntry;
  const auto* found = std::ranges::find(kWellKnown, signature, &std::pair<std::string_view, Shape>::first);
  return found == std::end(kWellKnown) || name.find(' ') != name.npos ? Shape::kPlain : found->second;
}

// The types of times are not final, because a value may have nanoseconds.
void add_later_type(Shape shape, Field* field) {
  if (shape == Shape::kDecimal && field->plain.kind == Kind::kJson) field->plain = {Kind::kDecimal};
  if (shape == Shape::kDuration) field->plain = {Kind::kDuration};
  field->plain.is_inferred = shape == Shape::kTimestamp || shape == Shape::kTimeOfDay || shape == Shape::kDuration;
  field->keeps_null = true;
}

// Unless the job asks for all tags, only those that leave each path into the value intact are written. A field of JSON
// has its tag within its text.
void add_tags(const SchemaOptions& options, Message* branches) {
  const auto is_object = [](const Field& field) {
    if (field.message == nullptr) return field.plain.kind == Kind::kJson;
    return field.message->shape == Shape::kPlain ||
           (field.message->shape == Shape::kWrapper && field.message->fields[0].is_map());
  };
  const bool has_several = std::ranges::count_if(branches->fields, is_object) > 1;
  for (size_t i = 0; i < branches->fields.size(); ++i) {
    Field& field = branches->fields[i];
    const bool is_record = field.message != nullptr && field.message->shape == Shape::kPlain;
    if (field.plain.kind != Kind::kJson && (options.tags_all_branches || (is_record && has_several)))
      field.tag = BranchTag(branches->names.names()[i], !field.holds_its_tag());
  }
}

void add_parameters(std::map<std::string, std::string> parameters, const SchemaOptions& options, Field* field) {
  const Shape shape = field->message == nullptr ? Shape::kPlain : field->message->shape;
  if (shape == Shape::kDecimal) {
    if (int precision = 0; absl::SimpleAtoi(parameters["precision"], &precision) && precision > 0)
      field->precision = precision;
    if (int scale = 0; absl::SimpleAtoi(parameters["scale"], &scale)) field->scale = scale;
    field->plain = decimal_type(field->precision, field->scale.value_or(-1));
    if (field->scale) field->title = absl::StrCat("decimal(", field->precision, ",", *field->scale, ")");
  }
  if (shape == Shape::kValue) field->plain = {Kind::kJson};
  if (shape == Shape::kTimestamp) field->plain = {Kind::kTimestampUtc};
  if (shape == Shape::kDate) field->plain = {Kind::kDate};
  if (shape == Shape::kTimeOfDay) field->plain = {Kind::kTime};
  if (options.has_all_types) add_later_type(shape, field);
  const std::optional<DataType> own = attribute_type(parameters[field->is_map() ? kKeysAttribute : kTypeAttribute]);
  if (!own) return;
  const Kind kind = own->kind;
  if (field->is_map() || (field->base == Base::kInt32 && (kind == Kind::kInt8 || kind == Kind::kInt16)) ||
      (field->base == Base::kUint32 && (kind == Kind::kUint8 || kind == Kind::kUint16)) ||
      (field->base == Base::kString &&
       (kind == Kind::kJson || kind == Kind::kUuid || kind == Kind::kInterval || kind == Kind::kTimeUtc)) ||
      (shape == Shape::kTimestamp && own->is_timestamp()) || (shape == Shape::kTimeOfDay && kind == Kind::kTimeNanos) ||
      (shape == Shape::kDuration && kind == Kind::kDuration) || (shape == Shape::kDecimal && own->is_numeric())) {
    field->plain = *own;
    if (!field->is_map()) field->title = data_type_text(*own);
  }
}

// Returns the JSON of a declared default, or of the type's zero if `text` is empty. An invalid default gives "".
std::string default_json(const Field& field, const std::string& text) {
  const std::string number = text.empty() ? "0" : text;
  std::string json;
  if (field.base == Base::kString) return quoted_json(text);
  if (field.base == Base::kBool) return text == "true" ? "true" : "false";
  if (field.base == Base::kEnum) {
    const std::optional<size_t> position = text.empty() ? 0 : field.enumeration->names.find(text, 0);
    if (position) json = field.enumeration->symbols.at(field.enumeration->numbers[*position]).text();
  } else if (field.base == Base::kBytes) {
    if (std::string bytes; absl::CUnescape(text, &bytes)) print_blob(bytes, &json);
  } else if (field.base == Base::kFloat) {
    if (float real = 0; absl::SimpleAtof(number, &real)) print_real(real, &json);
  } else if (field.base == Base::kDouble) {
    if (double real = 0; absl::SimpleAtod(number, &real)) print_real(real, &json);
  } else if (field.base == Base::kUint64) {
    if (uint64_t whole = 0; absl::SimpleAtoi(number, &whole)) print_integer(whole, &json);
  } else if (int64_t whole = 0; field.base != Base::kMessage && absl::SimpleAtoi(number, &whole)) {
    print_integer(whole, &json);
  }
  return json;
}

// Declares the types of all files first, and then gives each message its fields.
class Linker {
 public:
  explicit Linker(Schema* schema) : schema_(*schema) {}

  Status link(const SchemaText& text) {
    std::map<std::string_view, std::string_view> supplied;
    size_t bytes = text.text.size();
    for (const SchemaText::Import& other : text.imports)
      bytes += supplied.emplace(other.name, other.text).first->second.size();
    if (bytes > kSchemaLimitBytes) return schema_error("has more than 8 MiB");
    RS_RETURN_IF_ERROR(add_file("", text.text));
    std::set<std::string> seen;
    for (size_t i = 0; i < files_.size(); ++i) {
      for (const std::string& name : files_[i].imports) {
        if (!seen.insert(name).second) continue;
        const std::optional<std::string> other =
            supplied.contains(name) ? std::string(supplied[name]) : built_in_file(name);
        if (!other) missing_import_ = ", and lacks its import " + name;
        if (const Status read = other ? add_file(name, *other) : Ok(); !read.ok())
          return absl::InvalidArgumentError(absl::StrCat("in ", name, ", ", read.message()));
      }
    }
    for (const auto& [name, definition] : definitions_)
      if (definition.message != nullptr) RS_RETURN_IF_ERROR(add_fields(name, definition));
    for (Message& message : schema_.messages)
      if (message.shape == Shape::kUnion) add_tags(schema_.options, &message);
    return choose(text.message);
  }

 private:
  struct File {
    std::string name;
    pb::FileDescriptorProto proto = {};
    std::set<std::string> imports = {};
    bool is_proto3() const { return proto.syntax() == "proto3"; }
  };
  struct Definition {
    const File* file = nullptr;
    const Enum* enumeration = nullptr;
    Message* message = nullptr;
    const pb::DescriptorProto* proto = nullptr;
  };

  Status add_file(const std::string& name, std::string_view text) {
    File& file = files_.emplace_back(File{name});
    RS_RETURN_IF_ERROR(read_file(text, &file.proto));
    file.imports.insert(file.proto.dependency().begin(), file.proto.dependency().end());
    const std::string scope = file.proto.package().empty() ? "" : "." + file.proto.package();
    for (const pb::EnumDescriptorProto& proto : file.proto.enum_type()) RS_RETURN_IF_ERROR(declare(proto, scope));
    for (const pb::DescriptorProto& proto : file.proto.message_type())
      RS_RETURN_IF_ERROR(declare(proto, scope, &schema_.file));
    return Ok();
  }

  Status define(const std::string& name, const Definition& definition) {
    constexpr size_t kMostTypes = 50'000;
    if (name.size() > kLongestNameBytes) return schema_error("has too long a name: " + name.substr(1));
    if (definitions_.size() >= kMostTypes) return schema_error("has too many types");
    return definitions_.emplace(name, definition).second ? Ok() : schema_error("has two types named " + name.substr(1));
  }

  Status declare(const pb::EnumDescriptorProto& proto, const std::string& scope) {
    if (proto.value().empty()) return schema_error("has no symbols in " + proto.name());
    Enum& type = schema_.enums.emplace_back();
    type.is_closed = !files_.back().is_proto3();
    for (const pb::EnumValueDescriptorProto& symbol : proto.value()) {
      if (symbol.name().size() > kLongestNameBytes) return schema_error("has too long a name: " + symbol.name());
      if (type.names.find(symbol.name(), 0)) return schema_error("has two symbols named " + symbol.name());
      type.names.add(symbol.name());
      type.numbers.push_back(symbol.number());
      type.symbols.emplace(symbol.number(), Literal::of_string(symbol.name()));
    }
    return define(scope + "." + proto.name(), {&files_.back(), &type});
  }

  Status declare(const pb::DescriptorProto& proto, const std::string& scope, Message* outer) {
    const std::string name = scope + "." + proto.name();
    Message& message = schema_.messages.emplace_back();
    RS_RETURN_IF_ERROR(define(name, {&files_.back(), nullptr, &message, &proto}));
    message.name = name.substr(1);
    message.shape = shape_of(name, proto, schema_.options);
    if (files_.size() == 1) {
      message.indexes = outer->indexes;
      message.indexes.push_back(static_cast<int>(outer->nested.size()));
      outer->nested.push_back(&message);
    }
    for (const pb::EnumDescriptorProto& inner : proto.enum_type()) RS_RETURN_IF_ERROR(declare(inner, name));
    for (const pb::DescriptorProto& inner : proto.nested_type()) RS_RETURN_IF_ERROR(declare(inner, name, &message));
    return Ok();
  }

  // Searches from the innermost scope outwards, and prefers the file itself and those that it imports directly.
  const Definition* resolve(const std::string& name, std::string scope, const File& file) const {
    RS_CHECK(scope.starts_with('.'), "full names begin with a dot");
    const Definition* indirect = nullptr;
    for (;; scope.resize(scope.rfind('.'))) {
      if (const auto found = definitions_.find(name.starts_with('.') ? name : scope + "." + name);
          found != definitions_.end()) {
        if (found->second.file == &file || file.imports.contains(found->second.file->name)) return &found->second;
        if (indirect == nullptr) indirect = &found->second;
      }
      if (scope.empty()) return indirect;
    }
  }

  StatusOr<Field> typed_field(const FieldProto& proto, const std::string& scope, const File& file) const {
    Field field{.title = proto.type_name()};
    FieldProto::Type code = proto.type();
    if (!field.title.empty() || !proto.has_type() || code == FieldProto::TYPE_ENUM ||
        kFieldTypes[code - 1].base == Base::kMessage) {
      const Definition* found =
          field.title.empty() || field.title.size() > kLongestNameBytes ? nullptr : resolve(field.title, scope, file);
      if (found == nullptr) return schema_error("does not define the type " + field.title + missing_import_);
      field.message = found->message;
      field.enumeration = found->enumeration;
      code = found->message == nullptr        ? FieldProto::TYPE_ENUM
             : code == FieldProto::TYPE_GROUP ? code
                                              : FieldProto::TYPE_MESSAGE;
    }
    const FieldType& type = kFieldTypes[code - 1];
    field.base = type.base;
    field.wire = type.wire;
    field.plain = {type.kind};
    field.title = field.title.empty() ? type.name : field.title.substr(field.title.rfind('.') + 1);
    field.is_repeated = proto.label() == FieldProto::LABEL_REPEATED;
    field.is_required = proto.label() == FieldProto::LABEL_REQUIRED;
    field.is_packed =
        field.is_packable() && (proto.options().has_packed() ? proto.options().packed() : file.is_proto3());
    field.has_presence = !file.is_proto3() || proto.has_oneof_index() || proto.proto3_optional() ||
                         field.message != nullptr || field.is_required;
    RS_CHECK((field.base == Base::kMessage) == (field.message != nullptr), "a message has its definition");
    return field;
  }

  Status add_fields(const std::string& scope, const Definition& definition) {
    constexpr int kLargestNumber = (1 << 29) - 1;
    Message& message = *definition.message;
    const bool is_entry = message.shape == Shape::kEntry;
    std::map<int, uint32_t> oneofs;
    for (const FieldProto& proto : definition.proto->field()) {
      const auto invalid = [&](const char* fault) {
        return schema_error(absl::StrCat("has ", fault, " in the field ", scope.substr(1), ".", proto.name()));
      };
      RS_ASSIGN_OR_RETURN(field, typed_field(proto, scope, *definition.file));
      std::map<std::string, std::string> parameters = parameters_of(proto);
      const std::string name = parameters.emplace(kNameAttribute, proto.name()).first->second;
      field.number = static_cast<uint32_t>(proto.number());
      if (proto.number() < 1 || proto.number() > kLargestNumber) return invalid("an invalid number");
      if (!message.positions.emplace(field.number, message.fields.size()).second) return invalid("a repeated number");
      if (message.names.find(name, 0)) return invalid("a repeated name");
      if (is_entry && field.number == 1 && field.base >= Base::kEnum && field.base != Base::kString)
        return invalid("an invalid type of keys");
      if (proto.has_oneof_index() && !proto.proto3_optional())
        field.oneof = oneofs.emplace(proto.oneof_index(), oneofs.size()).first->second;
      if (!is_entry || field.number == 2) add_parameters(std::move(parameters), schema_.options, &field);
      const bool has_default =
          is_entry ? field.message == nullptr : !field.has_presence || (proto.has_default_value() && !field.oneof);
      field.absent = Literal(field.is_map()      ? "{}"
                             : field.is_repeated ? "[]"
                             : has_default       ? default_json(field, proto.default_value())
                                                 : "null");
      if (field.absent.text().empty()) return invalid("an invalid default");
      field.key = Literal::of_key(name, message.names.add(name) == 0);
      message.fields.push_back(std::move(field));
    }
    message.oneofs = oneofs.size();
    return Ok();
  }

  Status choose(const std::string& name) {
    if (name.empty()) {
      if (schema_.file.nested.empty()) return schema_error("has no message");
      schema_.row = schema_.file.nested[0];
      return Ok();
    }
    const std::string ending = name.starts_with('.') ? name : "." + name;
    const bool is_full = definitions_.contains(ending);
    for (const auto& [full_name, definition] : definitions_) {
      if (definition.message == nullptr || (is_full ? full_name != ending : !full_name.ends_with(ending))) continue;
      if (schema_.row != nullptr) return schema_error("has several messages named " + name);
      schema_.row = definition.message;
    }
    return schema_.row != nullptr ? Ok() : schema_error("has no message named " + name);
  }

  Schema& schema_;
  std::deque<File> files_;
  std::map<std::string, Definition> definitions_;
  std::string missing_import_;  // It is an error only if a type is missing too, since many imports only define options.
};
}  // namespace

StatusOr<std::unique_ptr<Schema>> parse(const SchemaText& text) {
  auto schema = std::make_unique<Schema>();
  schema->options = text.options;
  RS_RETURN_IF_ERROR(Linker(schema.get()).link(text));
  RS_CHECK(schema->row != nullptr, "a message was chosen");
  return schema;
}

StatusOr<std::vector<std::string>> imports_of(std::string_view text) {
  pb::FileDescriptorProto file;
  RS_RETURN_IF_ERROR(read_file(text, &file));
  std::vector<std::string> names(file.dependency().begin(), file.dependency().end());
  std::erase_if(names, [](const std::string& name) { return built_in_file(name).has_value(); });
  return names;
}
}  // namespace rs::codecs::protobuf
