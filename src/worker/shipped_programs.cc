#include "worker/shipped_programs.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/redact.h"
#include "control/shipment.h"

namespace rs {
namespace {
size_t leading_parents(std::string_view path) {
  size_t count = 0;
  for (; path.starts_with("../"); path.remove_prefix(3)) ++count;
  return count;
}

std::string path_of_copy(const std::string& root, const std::string& working_directory, const std::string& path) {
  return normal_path(path.starts_with('/') ? root + "/absolute" + path : working_directory + "/" + path);
}
}  // namespace

std::string program_path(const std::string& folder, const ShippedProgram& program) {
  constexpr size_t kMostName = 100;
  const std::string name = program.argv0.substr(program.argv0.rfind('/') + 1);
  return absl::StrCat(folder, "/", absl::Hex(program.hash, absl::kZeroPad16), "-", name.substr(0, kMostName));
}

StatusOr<JobTree> job_tree(const SubmittedJob& job, const std::string& root) {
  RS_CHECK(root.starts_with('/'), "programs change their directory, so the root is absolute");
  JobTree tree;
  std::vector<ShippedFile> files = job.environment.files;
  for (const ShippedProgram& program : job.programs) {
    files.push_back({normal_path(program.argv0), program.file, program.hash, program.id, true});
    if (!has_own_directory(job)) tree.copies[program_path(root, program)] = files.back();
  }
  if (!has_own_directory(job)) return tree;
  size_t depth = 0;
  for (const ShippedFile& file : files) {
    if (!is_shipped_path(file.path)) return make_error(ErrorId::kStateDamaged, "a file of the job has an invalid path");
    depth = std::max(depth, leading_parents(file.path));
  }
  tree.working_directory = root + "/files";
  for (size_t i = 0; i < depth; ++i) tree.working_directory += "/_job";
  const std::string inside = normal_path(root) + "/";
  for (const ShippedFile& file : files) {
    const std::string copy = path_of_copy(root, tree.working_directory, file.path);
    RS_CHECK(copy.starts_with(inside), "no path of a job leaves its directory");
    tree.copies[copy] = file;
  }
  return tree;
}

bool runs_program(const SubmittedJob& job, ProcessId process) {
  return process.value < job.processes.size() && std::ranges::any_of(job.processes[process.value], [&](TaskId task) {
           return job.graph.tasks[task.value].program.has_value();
         });
}

ShippedPrograms::ShippedPrograms(const SubmittedJob& job, const TaskStart& start, io::Children* children)
    : job_(job), start_(start), children_(children) {
  if (children_ != nullptr) status_ = prepare();
}

Status ShippedPrograms::prepare() {
  if (!start_.directory.empty()) {
    RS_ASSIGN_OR_RETURN(tree, job_tree(job_, start_.directory));
    tree_ = std::move(tree);
  }
  if (!job_.environment.variables.empty()) {
    RS_ASSIGN_OR_RETURN(record, decode_record(start_.record));
    RS_ASSIGN_OR_RETURN(variables, open_variables(job_.environment, record.secret));
    for (const auto& [name, value] : variables) {
      environment_.push_back(absl::StrCat(name, "=", value));
      secrets_.push_back(value);
    }
  }
  environment_.insert(environment_.end(), start_.environment.begin(), start_.environment.end());
  return Ok();
}

std::string ShippedPrograms::redact(std::string text) const { return rs::redact(text, secrets_); }

std::string ShippedPrograms::redact_shortened(std::string_view text) const {
  constexpr std::string_view kCut = "...";
  if (!text.ends_with(kCut)) return rs::redact(text, secrets_);
  text.remove_suffix(kCut.size());
  return Redactor(secrets_).feed(text).append(kCut);
}

std::string ShippedPrograms::program_on_node(const std::string& argv0) const {
  const auto shipped = std::ranges::find(job_.programs, argv0, &ShippedProgram::argv0);
  if (shipped == job_.programs.end()) return argument_on_node(argv0);
  if (tree_.working_directory.empty())
    return program_path(start_.directory.empty() ? start_.programs : start_.directory, *shipped);
  return argv0.find('/') == std::string::npos ? "./" + argv0 : argument_on_node(argv0);
}

// Most relative paths work as they are. An absolute path, or one that passes through a directory which was not sent,
// is replaced by that of the copy. It may be the whole word, or follow "-f" or "NAME=".
std::string ShippedPrograms::argument_on_node(const std::string& word) const {
  if (tree_.working_directory.empty()) return word;
  const size_t after_flag = word.starts_with('-') ? std::min<size_t>(2, word.size()) : 0;
  for (const size_t begin : {size_t{0}, word.find('=') + 1, after_flag}) {
    const std::string path = word.substr(begin);
    if (!path.starts_with('/') && path.find("/../") == std::string::npos) continue;
    const std::string copy = path_of_copy(start_.directory, tree_.working_directory, normal_path(path));
    if (tree_.copies.contains(copy)) return word.substr(0, begin) + copy;
  }
  return word;
}

StatusOr<std::unique_ptr<io::Child>> ShippedPrograms::start(const io::ChildSpec& spec) {
  RS_CHECK(children_ != nullptr && !spec.argv.empty(), "only a process with a guardian starts programs");
  RS_RETURN_IF_ERROR(status_);
  io::ChildSpec here = spec;
  here.argv[0] = program_on_node(spec.argv[0]);
  for (size_t i = 1; i < here.argv.size(); ++i) here.argv[i] = argument_on_node(spec.argv[i]);
  here.env.insert(here.env.begin(), environment_.begin(), environment_.end());
  here.working_directory = tree_.working_directory;
  here.secrets = secrets_;
  StatusOr<std::unique_ptr<io::Child>> child = children_->start(here);
  if (!absl::IsNotFound(child.status())) return child;
  const bool is_installed = spec.argv[0].starts_with('/') && here.argv[0] == spec.argv[0];
  return absl::NotFoundError(
      absl::StrCat(std::string(child.status().message()), " on node ", start_.name,
                   is_installed ? "; an interpreter is not copied, so it must be at this path on every node" : ""));
}
}  // namespace rs
