#include "plan/programs/bundle.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "io/path.h"
#include "plan/programs/beyond_line.h"
#include "plan/programs/script_imports.h"
#include "plan/programs/shipped_path.h"

namespace rs {
namespace {
constexpr size_t kMostScannedBytes = size_t{4} << 20;  // A larger file is not searched for imports.
constexpr size_t kMostBundleNotes = 10;
constexpr auto kRegularFile = io::FileStat::Type::kRegular;
constexpr auto kDirectoryFile = io::FileStat::Type::kDirectory;

std::string base_name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

bool lies_below(const std::string& path, const std::string& directory) {
  return path.starts_with(directory == "/" ? directory : directory + "/");
}

bool has_program(const StageSpec& stage) { return stage.kind == StageSpec::Kind::kProgram || stage.stands_in; }

Status bundle_too_large(const std::string& label, const char* limit) {
  return make_error(ErrorId::kBadValue, absl::StrCat("with ", label, ", the job would send more than ", limit),
                    {{"next", "send less, or install the files on every node and refer to them by absolute paths"}});
}

Status cannot_send(const std::string& what, const Status& why, const std::string& next = "check the path") {
  return make_error(ErrorId::kNoInput, "could not read " + what + ": " + std::string(why.message()), {{"next", next}});
}
}  // namespace

Bundle::Place Bundle::Place::operator/(const std::string& name) const {
  return {normal_path((path.empty() ? "." : path) + "/" + name), local + "/" + name};
}

Bundle::Bundle(std::string working_directory, std::string search_path, io::Directory* directory)
    : working_directory_(std::move(working_directory)), search_path_(std::move(search_path)), directory_(*directory) {}

Bundle::Place Bundle::place_of(const std::string& typed) const {
  return {normal_path(typed), typed.starts_with('/') ? typed : working_directory_ + "/" + typed};
}

// Python looks for modules beside the target of a link. On the nodes, the link is a regular file.
Bundle::Place Bundle::directory_of(const Place& file) const {
  return {normal_path(io::folder_of(file.path)), io::folder_of(directory_.real_path(file.local).value_or(file.local))};
}

bool Bundle::is(io::FileStat::Type type, const Place& place) const {
  const StatusOr<io::FileStat> stat = directory_.stat(place.local);
  return stat.ok() && stat->type == type;
}

// A name without a slash is the user's own program if the working directory has it and PATH does not.
bool Bundle::is_own_program(const std::string& argv0) const {
  if (argv0.find('/') != std::string::npos) return !is_interpreter_path(argv0);
  const std::vector<std::string> directories = absl::StrSplit(search_path_, ':', absl::SkipEmpty());
  const auto has_it = [&](const std::string& each) { return is(kRegularFile, place_of(each) / argv0); };
  return std::ranges::none_of(directories, has_it) && is(kRegularFile, place_of(argv0));
}

Status Bundle::add_stage(StageSpec* stage) {
  RS_CHECK(!stage->argv.empty(), "a stage has a name");
  if (!has_program(*stage)) return Ok();
  std::string& command = stage->argv[stage->argv.size() - without_wrappers(stage->argv).size()];
  if (is_interpreter_path(command) && !command.starts_with('/'))
    command = io::absolute_path(command, working_directory_);
  const std::string& argv0 = stage->argv[0];
  if (stage->kind == StageSpec::Kind::kProgram && is_own_program(argv0)) {
    const Place program = place_of(argv0);
    if (const Status opened = directory_.stat(program.local).status(); !opened.ok())
      return cannot_send("program " + argv0, opened,
                         "check the path; to run a program from the PATH of the nodes, give its name without a slash");
    RS_RETURN_IF_ERROR(add_argument({CommandFile::Role::kScript, argv0}, {}, true));
    if (!files_.contains(program.path))
      return cannot_send("program " + argv0, absl::UnknownError("not a regular file"));
    if (std::ranges::count(programs_, argv0) == 0) programs_.push_back(argv0);
  }
  return add_command(stage->argv, true);
}

Status Bundle::add_command(const std::vector<std::string>& argv, bool is_stage) {
  Roots roots;
  for (const CommandFile& argument : files_of_command(argv)) {
    if (argument.role != CommandFile::Role::kPythonPath)
      RS_RETURN_IF_ERROR(add_argument(argument, roots, is_stage));
    else if (!argument.word.starts_with('/'))
      roots.push_back(place_of(argument.word));
  }
  return Ok();
}

// A node can replace an absolute path only if it is a word of the stage, and not within the code after -c.
Status Bundle::add_argument(const CommandFile& argument, const Roots& roots, bool is_stage) {
  using Role = CommandFile::Role;
  const std::string& word = argument.word;
  if (argument.role == Role::kInlineCode && argument.language == ScriptLanguage::kShell) {
    for (std::vector<std::string>& command : shell_commands(word)) {
      command.insert(command.begin(), "exec");  // Behind a wrapper, the program itself is reported too.
      RS_RETURN_IF_ERROR(add_command(command, false));
    }
    return Ok();
  }
  if (argument.role == Role::kInlineCode || argument.role == Role::kPythonModule) {
    Roots all = roots;
    all.insert(all.begin(), place_of("."));
    return add_imports(argument.role == Role::kInlineCode ? word : "import " + word + ".__main__", all[0], all);
  }
  const Place file = place_of(word);
  const bool absolute = word.starts_with('/'), is_script = argument.role == Role::kScript;
  if (is(kRegularFile, file) && (!absolute || (is_script && is_stage))) {
    if (absolute) absolute_.insert(io::folder_of(file.path));
    return add_script(file, argument.language, roots);
  }
  if (is(kRegularFile, file) && is_stage) {
    absolute_.insert(file.path);
    left_[file.path] = "the nodes must have it at this path, unless you add it with --file";
  } else if (!absolute && is_shipped_path(file.path) && is(kDirectoryFile, file)) {
    left_[file.path] = "it is a directory; add it with --file";
  } else if (!absolute && is_script && is_stage) {
    left_[file.path] = "there is no such file";
  }
  return Ok();
}

Status Bundle::add_file(const Place& file, BundleFile how) {
  if (how.label.empty()) how.label = file.path;
  const StatusOr<io::FileStat> stat = directory_.stat(file.local);
  if (!stat.ok()) return cannot_send(how.label, stat.status());
  if (!is_shipped_path(file.path)) return cannot_send(how.label, absl::UnknownError("the path is too long"));
  how.local = directory_.real_path(file.local).value_or(file.local);
  how.executable = stat->executable;
  if (counted_.insert(how.local).second) bytes_ += stat->size;
  if (bytes_ > kMostBundleBytes) return bundle_too_large(how.label, "256 MiB");
  BundleFile& known = files_.try_emplace(file.path, how).first->second;
  if (known.local != how.local)
    return make_error(ErrorId::kBadValue, known.local + " and " + how.local + " would both be " + file.path,
                      {{"next", "rename one of them, or name them by relative paths"}});
  known.for_pip |= how.for_pip;
  if (counted_.size() > kMostBundleFiles || files_.size() > kMostShippedFiles)
    return bundle_too_large(how.label, "1,000 files");
  return Ok();
}

// `roots` are where the imports of a module are searched. A script adds its own directory to them.
Status Bundle::add_script(const Place& file, ScriptLanguage language, Roots roots, bool is_module) {
  RS_RETURN_IF_ERROR(add_file(file, {}));
  const Place directory = directory_of(file);
  if (!is_module) roots.insert(roots.begin(), directory);
  RS_CHECK(!roots.empty(), "a module was found below a root");
  if (!scanned_.emplace(file.path, absl::StrCat(roots.size(), roots[0].path)).second) return Ok();
  const std::string source = io::read_whole(file.local, kMostScannedBytes, &directory_).value_or("");
  if (language == ScriptLanguage::kUnknown) language = language_of_script(file.path, source);
  if (language == ScriptLanguage::kPython) return add_imports(source, directory, roots);
  for (const std::string& path : included_paths(language, source)) RS_RETURN_IF_ERROR(add_included(path, directory));
  return Ok();
}

Status Bundle::add_imports(const std::string& source, const Place& directory, const Roots& roots) {
  for (const std::string& name : python_imports(source)) {
    const size_t dots = std::min(name.find_first_not_of('.'), name.size());
    if (dots == 0) {
      if (name.substr(0, name.find('.')) == "rainstorm") continue;  // Every node has that package.
      for (const Place& root : roots) RS_RETURN_IF_ERROR(add_module(root, name, roots));
      continue;
    }
    Place package = directory;
    for (size_t i = 1; i < dots; ++i) package = package / "..";
    RS_RETURN_IF_ERROR(add_module(package, name.substr(dots), roots));
  }
  return Ok();
}

// Follows the name as far as it leads to packages and modules. Its last parts may be attributes instead.
Status Bundle::add_module(Place directory, const std::string& dotted_name, const Roots& roots) {
  const std::vector<std::string> parts = absl::StrSplit(dotted_name, '.', absl::SkipEmpty());
  for (const std::string& part : parts) {
    const Place package = directory / part, init = package / "__init__.py", module = directory / (part + ".py");
    if (is(kRegularFile, init)) {
      RS_RETURN_IF_ERROR(add_script(init, ScriptLanguage::kPython, roots, true));
    } else if (is(kRegularFile, module)) {
      return add_script(module, ScriptLanguage::kPython, roots, true);
    } else if (!is(kDirectoryFile, package)) {
      for (const std::string& name : directory_.list(directory.local).value_or(std::vector<std::string>()))
        if (name.starts_with(part + ".") && name.ends_with(".so")) RS_RETURN_IF_ERROR(add_file(directory / name, {}));
      return Ok();
    }
    directory = package;
  }
  return Ok();
}

Status Bundle::add_included(const std::string& path, const Place& directory) {
  if (path.empty() || path.starts_with('/')) return Ok();
  for (const Place& file : {directory / path, place_of(path)}) {
    if (!is(kRegularFile, file)) continue;
    if (base_name_of(file.path).starts_with('.'))
      left_[file.path] = "it is hidden; add it with --file, or pass secrets with --env";
    else
      RS_RETURN_IF_ERROR(add_script(file, ScriptLanguage::kUnknown, {}));
  }
  return Ok();
}

void Bundle::allow_replacing(const StageSpec& stage) {
  if (!has_program(stage)) return;
  const std::string& argv0 = stage.argv[0];
  if (argv0.find('/') != std::string::npos && !is_interpreter_path(argv0)) replaceable_.insert(normal_path(argv0));
  for (const CommandFile& argument : files_of_command(stage.argv))
    if (argument.role == CommandFile::Role::kScript) replaceable_.insert(normal_path(argument.word));
  for (const std::string& path : replaceable_)
    if (path.starts_with('/')) absolute_.insert(io::folder_of(path));
}

// A file with an absolute path goes into the working directory: at the same place if it lies below it here, and
// otherwise under its base name.
Status Bundle::add_option(const std::string& path) {
  if (path.empty()) return make_error(ErrorId::kBadValue, "--file needs a path", {{"next", "--file lookup.csv"}});
  Place place = place_of(path);
  const StatusOr<io::FileStat> stat = directory_.stat(place.local);
  if (!stat.ok()) return cannot_send("--file " + path, stat.status());
  std::vector<std::string> namesakes;
  for (const std::string& script : replaceable_)
    if (base_name_of(script) == base_name_of(place.path)) namesakes.push_back(script);
  if (stat->type == kRegularFile && stat->executable && namesakes.empty() && !replaceable_.empty())
    warnings_.push_back(absl::StrCat("note: ", path, " does not replace ", absl::StrJoin(replaceable_, " or "),
                                     ", because its name differs\n"));
  if (stat->type == kRegularFile && namesakes.size() == 1) {
    if (std::exchange(place.path, namesakes[0]) != namesakes[0])
      RS_RETURN_IF_ERROR(add_file(place, {.label = path + " as " + place.path}));
  } else if (path.starts_with('/') && !replaceable_.contains(place.path)) {
    const std::string here = normal_path(working_directory_), whole = place.path;
    place.path = whole == here ? "" : base_name_of(whole);
    if (lies_below(whole, here)) place.path = normal_path("./" + whole.substr(here.size()));
    if (absolute_.contains(whole) && stat->type == kRegularFile) RS_RETURN_IF_ERROR(add_file(place_of(path), {}));
  }
  if (stat->type == kDirectoryFile)
    RS_RETURN_IF_ERROR(add_tree(place, {}));
  else if (stat->type == kRegularFile)
    RS_RETURN_IF_ERROR(add_script(place, ScriptLanguage::kUnknown, {}));
  else
    return cannot_send("--file " + path, absl::UnknownError("not a regular file or a directory"));
  add_absolute_aliases();
  return Ok();
}

// A script with an absolute path runs outside the working directory, and must still find the files beside it.
void Bundle::add_absolute_aliases() {
  std::map<std::string, BundleFile> aliases;
  for (const std::string& absolute : absolute_) {
    const std::string real = directory_.real_path(absolute).value_or(absolute);
    for (const auto& [path, file] : files_)
      if (!path.starts_with('/') && real != "/" && (file.local == real || lies_below(file.local, real)))
        aliases.emplace(absolute + file.local.substr(real.size()), file);
  }
  files_.merge(aliases);
}

Status Bundle::add_tree(const Place& top, const BundleFile& how) {
  BundleFile labeled = how;
  labeled.label = (top.path.empty() ? "." : top.path) + "/";
  return add_entries(top, directory_.real_path(top.local).value_or(top.local), labeled);
}

// Links are followed only within `top`, which is a real path.
Status Bundle::add_entries(const Place& directory, const std::string& top, const BundleFile& how) {
  const std::string real = directory_.real_path(directory.local).value_or(directory.local);
  if (!open_directories_.insert(real).second) return Ok();  // A link has led back to a parent.
  const StatusOr<std::vector<std::string>> names = directory_.list(directory.local);
  if (!names.ok()) return cannot_send(directory.local, names.status());
  for (const std::string& name : *names) {
    const Place entry = directory / name;
    const std::string target = directory_.real_path(entry.local).value_or("");
    if (name == "__pycache__") continue;
    if (name.starts_with('.')) {
      left_[entry.path] = "it is hidden; name it with --file to send it";
    } else if (target != top && !lies_below(target, top)) {
      left_[entry.path] = "it is a link that leads out of " + how.label + "; name it with --file to send it";
    } else if (is(kRegularFile, entry / "pyvenv.cfg")) {
      left_[entry.path] = "it is a virtual environment; use --requirements";
    } else if (is(kDirectoryFile, entry)) {
      RS_RETURN_IF_ERROR(add_entries(entry, top, how));
    } else if (is(kRegularFile, entry)) {
      RS_RETURN_IF_ERROR(add_file(entry, how));
    }
  }
  RS_CHECK(open_directories_.erase(real) == 1, "a directory is open while it is listed");
  return Ok();
}

StatusOr<std::string> Bundle::add_requirements(const std::string& path) {
  const Place file = place_of(path);
  StatusOr<std::string> content = absl::UnknownError("not a regular file");
  if (!is(io::FileStat::Type::kOther, file)) content = io::read_whole(file.local, kMostRequirementsBytes, &directory_);
  if (!content.ok())
    return cannot_send("--requirements " + path, content.status(), "name a pip requirements file of at most 256 KiB");
  // On the nodes it lies in the working directory, wherever it is here.
  RS_RETURN_IF_ERROR(add_requirement_lines(*content, {"", io::folder_of(file.local)}));
  return content;
}

Status Bundle::add_requirement_lines(const std::string& content, const Place& directory) {
  const std::vector<std::string> lines = absl::StrSplit(content, '\n');
  for (const std::string& line : lines) {
    const std::vector<std::string> words = absl::StrSplit(line, absl::ByAnyChar(" \t\r="), absl::SkipEmpty());
    for (size_t i = 0; i < words.size() && !words[i].starts_with('#'); ++i)
      if (i == 0 || words[i - 1].starts_with('-'))
        RS_RETURN_IF_ERROR(add_requirement(i == 0 ? "" : words[i - 1], words[i], directory));
  }
  return Ok();
}

// Sends what a relative path in a requirements file names. pip finds a wheel from its working directory, and an
// included file from `directory`, which holds the file that includes it.
Status Bundle::add_requirement(const std::string& option, const std::string& word, const Place& directory) {
  if (word.starts_with('/') || word.starts_with('-') || word.find(':') != std::string::npos) return Ok();
  const std::string path = word.substr(0, word.find_first_of("[;"));
  const bool includes = option == "-r" || option == "--requirement" || option == "-c" || option == "--constraint";
  const bool links = option == "-f" || option == "--find-links";
  if (option == "-e" || option == "--editable" || (option.empty() && path == "."))
    return make_error(ErrorId::kBadValue, "--requirements cannot install the local project " + word,
                      {{"next", "build a wheel with pip wheel, and name the wheel in the requirements file"}});
  const bool is_archive = path.ends_with(".whl") || path.ends_with(".tar.gz") || path.ends_with(".zip");
  if (!includes && !links && !(option.empty() && (is_archive || path.find('/') != std::string::npos))) return Ok();
  const bool beside = includes || (links && directory_.stat((directory / path).local).ok());
  const Place place = beside ? directory / path : place_of(path);
  if (is(kDirectoryFile, place)) return add_tree(place, {.for_pip = true});
  RS_RETURN_IF_ERROR(add_file(place, {.for_pip = true}));
  if (!includes || !scanned_.emplace(place.path, "").second) return Ok();
  const StatusOr<std::string> content = io::read_whole(place.local, kMostRequirementsBytes, &directory_);
  return content.ok() ? add_requirement_lines(*content, directory_of(place)) : cannot_send(path, content.status());
}

std::vector<std::string> Bundle::absolute_arguments() const {
  std::vector<std::string> paths;
  for (const auto& [path, why] : left_)
    if (path.starts_with('/') && absolute_.contains(path)) paths.push_back(path);
  return paths;
}

std::vector<std::string> Bundle::labels() const {
  std::map<std::string, std::set<std::string>> groups;
  for (const auto& [path, file] : files_) groups[file.label].insert(file.local);
  std::vector<std::string> labels;
  labels.reserve(groups.size());
  for (const auto& [label, locals] : groups) {
    const char* const noun = locals.size() == 1 ? " file)" : " files)";
    labels.push_back(label.ends_with('/') ? absl::StrCat(label, " (", locals.size(), noun) : label);
  }
  return labels;
}

std::vector<std::string> Bundle::notes() const {
  std::vector<std::string> notes = warnings_;
  size_t left = 0;
  for (const auto& [path, why] : left_) {
    const auto below = files_.lower_bound(path + "/");
    if (files_.contains(path) || (below != files_.end() && lies_below(below->first, path))) continue;
    if (++left <= kMostBundleNotes) notes.push_back(absl::StrCat("note: ", path, " is not sent: ", why, "\n"));
  }
  if (left > kMostBundleNotes) notes.push_back(absl::StrCat("note: ", left - kMostBundleNotes, " more are not sent\n"));
  return notes;
}
}  // namespace rs
