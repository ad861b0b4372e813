#include "plan/bind/schema_files.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "connectors/kafka/schemas/settings.h"
#include "io/path.h"

namespace rs {
namespace {
constexpr size_t kMostSchemaFileBytes = 256u << 10;  // Together with its imports.

Status bad_schema_file(const std::string& path, std::string_view why) {
  return make_error(ErrorId::kBadSchema, "cannot use the schema file " + quote_word(path) + ": " + std::string(why));
}

StatusOr<std::string> read_schema_file(const std::string& path, io::Directory* files, size_t* bytes_left) {
  StatusOr<std::string> text = io::read_whole(path, *bytes_left, files);
  if (absl::IsNotFound(text.status())) return bad_schema_file(path, "it does not exist");
  if (absl::IsDataLoss(text.status())) return bad_schema_file(path, "a schema and its imports may have 256 KiB");
  if (!text.ok()) return bad_schema_file(path, std::string(text.status().message()));
  RS_CHECK(text->size() <= *bytes_left, "a longer file is refused");
  *bytes_left -= text->size();
  return text;
}

// An import is relative to the root of its project: the directory of the schema, or one above it in the given path.
std::optional<std::string> path_of_import(const std::string& schema_path, const std::string& name,
                                          io::Directory* files) {
  for (std::string folder = io::folder_of(schema_path);; folder = io::folder_of(folder)) {
    if (files->stat(folder + "/" + name).ok()) return folder + "/" + name;
    if (folder == io::folder_of(folder)) return std::nullopt;
  }
}

StatusOr<std::string> pinned_file(const Codec* codec, const std::string& path, io::Directory* files) {
  RS_CHECK(codec == nullptr || codec->messages != nullptr, "the parser has checked that the format has messages");
  size_t bytes_left = kMostSchemaFileBytes;
  RS_ASSIGN_OR_RETURN(text, read_schema_file(path, files, &bytes_left));
  SchemaText schema{std::move(text)};
  const auto imports_of = codec == nullptr ? nullptr : codec->messages->imports_of;
  for (size_t next = 0; imports_of != nullptr && next <= schema.imports.size(); ++next) {
    const StatusOr<std::vector<std::string>> names =
        imports_of(next == 0 ? schema.text : schema.imports[next - 1].text);
    if (!names.ok())
      return bad_schema_file(next == 0 ? path : schema.imports[next - 1].name, std::string(names.status().message()));
    for (const std::string& name : *names) {
      if (std::ranges::count(schema.imports, name, &SchemaText::Import::name) > 0) continue;
      const std::optional<std::string> found = path_of_import(path, name, files);
      if (!found) continue;  // It may define only options. Otherwise the codec reports it.
      RS_ASSIGN_OR_RETURN(imported, read_schema_file(*found, files, &bytes_left));
      schema.imports.push_back({name, std::move(imported)});
    }
  }
  return encode_pinned_schema(std::move(schema));
}

template <class Visit>
void visit_ends(JobSpec* job, const Visit& visit) {
  for (size_t input = 0; input < job->inputs(); ++input) visit(job->source_of(input));
  visit(job->sink);
  for (Branch& branch : job->branches) visit(branch.sink);
}
}  // namespace

bool has_schema_file(const JobSpec& job) {
  const auto names_file = [](const auto& end) {
    return end.settings.contains("schema") || end.settings.contains("key_schema");
  };
  return names_file(job.source) || std::ranges::any_of(job.joined, names_file) || job.any_sink(names_file);
}

Status pin_schema_file(const Codec* codec, io::Directory* files, Settings* settings) {
  if (settings->contains(kPinnedSchema)) return Ok();
  std::string pinned;
  if (settings->contains("schema")) {
    RS_ASSIGN_OR_RETURN(values, pinned_file(codec, settings->at("schema"), files));
    pinned = std::move(values);
  }
  if (settings->contains("key_schema")) {
    const Codec* const own = settings->contains("key_format") ? find_codec(settings->at("key_format")) : codec;
    RS_ASSIGN_OR_RETURN(keys, pinned_file(own, settings->at("key_schema"), files));
    pinned += "." + keys;
  }
  if (!pinned.empty()) (*settings)[kPinnedSchema] = std::move(pinned);
  return Ok();
}

Status pin_schema_files(io::Directory* files, JobSpec* job) {
  Status status;
  visit_ends(job, [&](auto& end) { status.Update(pin_schema_file(end.codec, files, &end.settings)); });
  return status;
}

JobSpec without_schema_pins(JobSpec job) {
  visit_ends(&job, [](auto& end) { end.settings.erase(kPinnedSchema); });
  return job;
}
}  // namespace rs
