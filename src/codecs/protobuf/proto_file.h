// Reads one file of a schema with the parser of libprotobuf. The library neither resolves names nor interprets options
// for us, because those steps can abort on a bad schema, and need every file that defines an option.
#pragma once
#include <google/protobuf/descriptor.pb.h>

#include <map>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rs::codecs::protobuf {
namespace pb = google::protobuf;

// Takes the text of a .proto file, or a FileDescriptorProto in Base64. Nested messages come in the order of Confluent's
// indexes, and the options `packed` and `map_entry` are set. Errors: plain kInvalidArgument.
Status read_file(std::string_view text, pb::FileDescriptorProto* file);

// Returns the `params` of the option confluent.field_meta.
std::map<std::string, std::string> parameters_of(const pb::FieldDescriptorProto& field);
}  // namespace rs::codecs::protobuf
