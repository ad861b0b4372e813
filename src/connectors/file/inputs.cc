#include "connectors/file/inputs.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "codecs/packed_file.h"
#include "codecs/xlsx/xlsx.h"
#include "connectors/leftovers.h"

namespace rs {
namespace {
using Type = io::FileStat::Type;

Status unread(const Status& why, const std::string& path) {
  ErrorDetails where = {{"where", path}, {"system", std::string(why.message())}};
  if (absl::IsNotFound(why)) {
    if (path.starts_with("stream:"))
      where.emplace_back("next", "to follow a stream, use " + path + " as the source, with no prefix");
    return make_error(ErrorId::kNoInput, quote_word(path) + " does not exist", where);
  }
  if (absl::IsPermissionDenied(why))
    return make_error(ErrorId::kInputDenied, "permission denied for " + quote_word(path), where);
  return make_error(ErrorId::kInputUnread, "could not access " + quote_word(path), where);
}

std::string joined(const std::string& folder, const std::string& name) {
  if (folder.empty()) return name;
  return folder.ends_with('/') ? folder + name : folder + "/" + name;
}

bool has_glob(std::string_view component) {
  for (size_t i = 0; i < component.size(); ++i) {
    if (component[i] == '\\')
      ++i;
    else if (component[i] == '*' || component[i] == '?' || component[i] == '[')
      return true;
  }
  return false;
}

std::string without_backslashes(std::string_view component) {
  std::string name;
  for (size_t i = 0; i < component.size(); ++i) {
    if (component[i] == '\\' && i + 1 < component.size()) ++i;
    name += component[i];
  }
  return name;
}

class Expansion {
 public:
  Expansion(io::Directory& files, bool follows) : files_(files), follows_(follows) {}
  Status file(const std::string& path);
  Status folder(const std::string& path);
  Status pattern(const std::string& text);
  Status logs(const PathPattern& path);
  StatusOr<std::vector<std::string>> matching(const std::string& text);
  std::vector<InputPath> take() { return std::move(found_); }

 private:
  StatusOr<std::vector<std::string>> step(const std::vector<std::string>& folders, std::string_view component);
  Status match(const std::string& folder, std::string_view component, std::vector<std::string>* out);
  using FolderIds = std::set<std::pair<uint64_t, uint64_t>>;  // Device and inode.
  Status descend(const std::string& folder, FolderIds* seen, std::vector<std::string>* out);
  Status add(const std::string& path, const io::FileStat& stat);

  io::Directory& files_;
  const bool follows_;  // The source is tail:.
  std::vector<InputPath> found_;
};

// A file is read up to the size it has at the start. A pipe has none, and what /proc shows says that it has none: taken
// as files they would be empty, and nobody would know.
Status Expansion::add(const std::string& path, const io::FileStat& stat) {
  const auto without_size = [&](const char* what) {
    return make_error(ErrorId::kInputKind, quote_word(path) + what,
                      {{"next", "omit the source (for a table, use csv:- or json:-) and pipe it in: cat " +
                                    quote_word(path) + " | rainstorm run '...'"}});
  };
  if (stat.type != Type::kRegular) return without_size(" is a pipe or a device, not a regular file");
  auto file = files_.open(path, io::OpenMode::kRead);
  if (!file.ok()) return unread(file.status(), path);
  if (stat.size == 0) {
    char byte = 0;
    const auto read = (*file)->read(0, {&byte, 1});
    if (!read.ok()) return unread(read.status(), path);
    const auto now = files_.stat(path);
    if (!now.ok()) return unread(now.status(), path);
    if (read->kind == io::ReadResult::Kind::kData && now->size == 0)
      return without_size(" has content but reports a size of 0");
  }
  char first[kSignatureBytes];
  const StatusOr<io::ReadResult> got = (*file)->read(0, first);
  if (!got.ok()) return unread(got.status(), path);
  const std::string_view head(first, got->size);
  const Packing packing = packing_of(head);
  // An archive is refused now; damage is reported when the job reaches it. The planner knows who may read a workbook.
  if (packing != Packing::kNone && packing != Packing::kContainer && (follows_ || !is_workbook(head))) {
    char byte = 0;
    const Status read = as_text(*std::move(file), quote_word(path), quote_word(path))->read(0, {&byte, 1}).status();
    if (error_id(read) == ErrorId::kInputKind) return read;
  }
  found_.push_back({path, stat, packing != Packing::kNone});
  return Ok();
}

Status Expansion::file(const std::string& path) {
  const auto stat = files_.stat(path);
  if (!stat.ok()) return unread(stat.status(), path);
  if (stat->type == Type::kDirectory) {
    const std::string all = quote_word(path) + (path.ends_with('/') ? "*" : "/*");
    const std::string tables = "for tables, csv:" + all + " or json:" + all + "; " + all + "* includes subdirectories";
    const std::string next = follows_ ? "use tail:" + all : "use dir:" + quote_word(path) + "; " + tables;
    return make_error(ErrorId::kInputKind, quote_word(path) + " is a directory", {{"next", next}});
  }
  return add(path, *stat);
}

Status Expansion::folder(const std::string& path) {
  const auto stat = files_.stat(path);
  if (!stat.ok()) return unread(stat.status(), path);
  if (stat->type != Type::kDirectory)
    return make_error(ErrorId::kInputKind, quote_word(path) + " is not a directory",
                      {{"next", "use file:" + quote_word(path)}});
  const auto names = files_.list(path);
  if (!names.ok()) return unread(names.status(), path);
  RS_CHECK(std::is_sorted(names->begin(), names->end()), "a directory lists in byte order");
  bool has_subdirectories = false;
  for (const std::string& name : *names) {
    if (name.starts_with('.') || has_leftover(name)) continue;
    const std::string whole = joined(path, name);
    const auto entry = files_.stat(whole);
    if (!entry.ok()) return unread(entry.status(), whole);
    if (entry->type == Type::kRegular) RS_RETURN_IF_ERROR(add(whole, *entry));
    has_subdirectories |= entry->type == Type::kDirectory;
  }
  if (!found_.empty() || !has_subdirectories) return Ok();
  return make_error(ErrorId::kNoInput, quote_word(path) + " has only subdirectories, which dir: does not read",
                    {{"next", "replace dir:" + quote_word(path) + " with the pattern " +
                                  joined(quote_word(path), "**") + ", after file:, csv:, json: or parquet:"}});
}

Status Expansion::match(const std::string& folder, std::string_view component, std::vector<std::string>* out) {
  const auto names = files_.list(folder.empty() ? "." : folder);
  if (!names.ok()) {
    // A pattern speaks of what is there: a file where it wants a folder is no match, a refusal is an error.
    if (absl::IsPermissionDenied(names.status()) && !follows_) return unread(names.status(), folder);
    return Ok();
  }
  const bool is_spelled = component.starts_with('_') || component.starts_with('.');
  for (const std::string& name : *names)
    if (matches(component, name) && (is_spelled || !has_leftover(name))) out->push_back(joined(folder, name));
  return Ok();
}

// Adds a folder and all below it, except hidden ones. One that links lead to more than once comes once.
Status Expansion::descend(const std::string& folder, FolderIds* seen, std::vector<std::string>* out) {
  const auto stat = files_.stat(folder.empty() ? "." : folder);
  if (absl::IsPermissionDenied(stat.status()) && !follows_) return unread(stat.status(), folder);
  if (!stat.ok() || stat->type != Type::kDirectory || !seen->emplace(stat->device, stat->inode).second) return Ok();
  out->push_back(folder);
  std::vector<std::string> entries;
  RS_RETURN_IF_ERROR(match(folder, "*", &entries));
  for (const std::string& entry : entries) RS_RETURN_IF_ERROR(descend(entry, seen, out));
  return Ok();
}

StatusOr<std::vector<std::string>> Expansion::step(const std::vector<std::string>& folders,
                                                   std::string_view component) {
  std::vector<std::string> out;
  FolderIds seen;
  for (const std::string& folder : folders) {
    if (component == "**")
      RS_RETURN_IF_ERROR(descend(folder, &seen, &out));
    else if (has_glob(component))
      RS_RETURN_IF_ERROR(match(folder, component, &out));
    else
      out.push_back(joined(folder, without_backslashes(component)));
  }
  return out;
}

StatusOr<std::vector<std::string>> Expansion::matching(const std::string& text) {
  std::vector<std::string> paths = {text.starts_with('/') ? "/" : ""};
  for (size_t begin = 0; begin < text.size();) {
    const size_t end = std::min(text.find('/', begin), text.size());
    const std::string_view component = std::string_view(text).substr(begin, end - begin);
    begin = end + 1;
    if (component.empty()) continue;
    auto next = step(paths, component);
    if (next.ok() && component == "**" && end == text.size()) next = step(*next, "*");
    if (!next.ok()) return next.status();
    paths = *std::move(next);
  }
  std::sort(paths.begin(), paths.end());
  return paths;
}

// The running job reports the matches that it can't follow, as it does for those that appear later.
Status Expansion::logs(const PathPattern& path) {
  if (path.glob) {
    RS_ASSIGN_OR_RETURN(paths, matching(path.text));
    for (const std::string& one : paths)
      if (file(one).ok() && found_.back().packed) found_.pop_back();
    return Ok();
  }
  RS_RETURN_IF_ERROR(file(path.text));
  if (!found_.back().packed) return Ok();
  RS_ASSIGN_OR_RETURN(opened, files_.open(path.text, io::OpenMode::kRead));
  RS_ASSIGN_OR_RETURN(packing, packing_of(*opened));
  const char* const kind = packing == Packing::kUtf16       ? " is UTF-16"
                           : packing == Packing::kContainer ? " is Parquet or Avro"
                                                            : " is compressed";
  return make_error(ErrorId::kInputKind, quote_word(path.text) + kind + ", but tail: follows only plain text",
                    {{"next", "file:" + quote_word(path.text) + " reads its current contents"}});
}

Status Expansion::pattern(const std::string& text) {
  RS_ASSIGN_OR_RETURN(paths, matching(text));
  const size_t before = found_.size();
  for (const std::string& path : paths) {
    const auto stat = files_.stat(path);
    if (!stat.ok() && absl::IsNotFound(stat.status())) continue;  // named behind a pattern, but not there
    if (!stat.ok()) return unread(stat.status(), path);
    if (stat->type != Type::kDirectory) RS_RETURN_IF_ERROR(add(path, *stat));
  }
  if (found_.size() > before) return Ok();
  return make_error(ErrorId::kNoInput, "no file matches " + text,
                    {{"next", "check the pattern and the working directory; quote a name that contains * ? or ["}});
}
}  // namespace

StatusOr<std::vector<InputPath>> list_files(const SourceAddress& source, io::Directory& files) {
  Expansion expansion(files, false);
  for (const PathPattern& path : source.paths)
    RS_RETURN_IF_ERROR(path.glob ? expansion.pattern(path.text) : expansion.file(path.text));
  return expansion.take();
}

StatusOr<std::vector<std::string>> list_paths(const SourceAddress& source, io::Directory& files) {
  Expansion expansion(files, false);
  std::vector<std::string> all;
  for (const PathPattern& path : source.paths) {
    RS_ASSIGN_OR_RETURN(paths, path.glob ? expansion.matching(path.text) : std::vector{path.text});
    std::erase_if(paths, [&](const std::string& each) {
      const auto stat = files.stat(each);
      return stat.ok() ? stat->type == Type::kDirectory : absl::IsNotFound(stat.status());
    });
    if (paths.empty()) return make_error(ErrorId::kNoInput, "no file matches " + path.text);
    all.insert(all.end(), paths.begin(), paths.end());
  }
  return all;
}

StatusOr<std::vector<InputPath>> list_folder(const SourceAddress& source, io::Directory& files) {
  RS_CHECK(source.paths.size() == 1, "dir: names one folder");
  Expansion expansion(files, false);
  RS_RETURN_IF_ERROR(expansion.folder(source.paths[0].text));
  return expansion.take();
}

StatusOr<std::vector<InputPath>> list_plain_files(const SourceAddress& source, io::Directory& files) {
  Expansion expansion(files, true);
  for (const PathPattern& path : source.paths) RS_RETURN_IF_ERROR(expansion.logs(path));
  return expansion.take();
}

StatusOr<std::vector<InputPath>> expand_inputs(const SourceAddress& source, io::Directory& files) {
  RS_CHECK(source.paths.empty() == source.is_stdin(), "all sources but stdin have a path");
  const auto list = source.connector().list;
  return list == nullptr ? std::vector<InputPath>() : list(source, files);
}

std::vector<std::string> list_logs(const SourceAddress& source, io::Directory& files) {
  RS_CHECK(source.unbounded(), "only tail: takes files that appear later");
  Expansion expansion(files, true);
  std::vector<std::string> all;
  for (const PathPattern& path : source.paths) {
    const auto paths = path.glob ? expansion.matching(path.text) : std::vector{path.text};
    if (paths.ok()) all.insert(all.end(), paths->begin(), paths->end());
  }
  return all;
}
}  // namespace rs
