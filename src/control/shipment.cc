#include "control/shipment.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "io/cipher.h"
#include "io/seal.h"

namespace rs {
namespace {
constexpr std::string_view kOwnDirectorySuffix = "+d";
constexpr size_t kSealedPaddingBytes = 64;  // Values are padded to a multiple of this, which hides their length.

std::string key_of_variables(const Uuid& secret) {
  return io::seal(uuid_text(secret), "variables", io::kCipherKeyBytes);
}

// Equal values have equal ciphertexts, which is how an update sees that a variable is unchanged.
std::string seal_variable(const Uuid& secret, const std::string& name, std::string value) {
  RS_CHECK(secret != Uuid(), "a job gets its secret before its first variable");
  RS_CHECK(value.find('\0') == std::string::npos, "the padding is not part of any value");
  value.resize((value.size() / kSealedPaddingBytes + 1) * kSealedPaddingBytes, '\0');
  return io::encrypt(key_of_variables(secret), name + "=", value);
}

Status bad_shipped_path(const std::string& path) {
  return make_error(ErrorId::kBadValue, "invalid path for a file of the job: " + path.substr(0, 200),
                    {{"next", "name a file by a normalized path, such as lib/helper.py"}});
}

// Whether the two paths cannot both name files, because one is a directory of the other.
bool paths_nest(const std::string& a, const std::string& b) {
  const auto [outer, inner] = std::minmax(a, b);
  return inner.size() > outer.size() && inner.starts_with(outer) && inner[outer.size()] == '/';
}

bool runs_as_stage(const Graph& graph, const std::string& argv0) {
  return std::ranges::any_of(graph.tasks,
                             [&](const TaskSpec& task) { return task.program && task.program->argv[0] == argv0; });
}

// A file that a stage runs as its program stays in SubmittedJob::programs, which earlier releases can read.
void put_shipped_file(const ShippedFile& file, SubmittedJob* job, std::vector<std::string>* changes) {
  std::vector<ShippedFile>& files = job->environment.files;
  const auto known = std::ranges::find(files, file.path, &ShippedFile::path);
  bool is_program = false;
  for (ShippedProgram& program : job->programs) {
    if (normal_path(program.argv0) != file.path) continue;
    if (program.hash != file.hash) changes->push_back("program " + program.argv0 + " changed");
    program = {program.argv0, file.file, file.hash, file.id};
    is_program = true;
  }
  if (is_program) {
    if (known != files.end()) files.erase(known);
  } else if (known == files.end()) {
    std::erase_if(files, [&](const ShippedFile& other) { return paths_nest(other.path, file.path); });
    files.push_back(file);
    changes->push_back("file " + file.path + " added");
  } else {
    if (known->hash != file.hash || known->executable != file.executable)
      changes->push_back("file " + file.path + " changed");
    *known = file;
  }
}

void put_variable(const std::string& name, const std::string& sealed, ProgramEnvironment* environment,
                  std::vector<std::string>* changes) {
  RS_CHECK(environment->variables.size() == environment->sealed_values.size(), "each variable has a value");
  const auto at = static_cast<size_t>(std::ranges::find(environment->variables, name) - environment->variables.begin());
  if (at == environment->variables.size()) {
    environment->variables.push_back(name);
    environment->sealed_values.push_back(sealed);
    changes->push_back("variable " + name + " added");
  } else if (std::exchange(environment->sealed_values[at], sealed) != sealed) {
    changes->push_back("variable " + name + " changed");
  }
}

Status check_shipment_counts(size_t files, size_t variables) {
  if (files > kMostShippedFiles)
    return make_error(ErrorId::kBadValue, absl::StrCat("a job can have at most ", kMostShippedFiles, " file paths"),
                      {{"next", "send fewer files, or an archive of them"}});
  if (variables > kMostVariables)
    return make_error(ErrorId::kBadValue, absl::StrCat("a job can have at most ", kMostVariables, " variables"),
                      {{"next", "pass fewer variables"}});
  return Ok();
}
}  // namespace

bool is_variable_name(std::string_view name) {
  const auto allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '_'; };
  return !name.empty() && !absl::ascii_isdigit(static_cast<unsigned char>(name[0])) &&
         std::ranges::all_of(name, allowed);
}

Status check_shipment(const Shipment& shipment) {
  RS_RETURN_IF_ERROR(
      check_shipment_counts(shipment.programs.size() + shipment.files.size(), shipment.variables.size()));
  for (const ShippedProgram& program : shipment.programs)
    if (!is_shipped_path(normal_path(program.argv0))) return bad_shipped_path(program.argv0);
  std::set<std::string> paths;
  for (const ShippedFile& file : shipment.files)
    if (!is_shipped_path(file.path) || !paths.insert(file.path).second) return bad_shipped_path(file.path);
  if (shipment.requirements.size() > kMostRequirementsBytes)
    return make_error(ErrorId::kBadValue, "the requirements file is larger than 256 KiB",
                      {{"next", "move some of its lines into a second file, and include that with -r"}});
  for (const auto& [name, value] : shipment.variables) {
    if (!is_variable_name(name))
      return make_error(ErrorId::kBadValue, "invalid name of a variable",
                        {{"next", "use letters, digits and underscores, and pass only the name: --env NAME"}});
    if (value.size() > kMostVariableBytes || value.find('\0') != std::string::npos)
      return make_error(ErrorId::kBadValue, "the value of " + name + " is longer than 32 KiB or contains a NUL byte",
                        {{"next", "put it in a file on the nodes"}});
  }
  return Ok();
}

StatusOr<std::vector<std::string>> add_shipment(const Shipment& shipment, SubmittedJob* job, Uuid* secret,
                                                io::Random* random) {
  RS_CHECK(!job->graph.tasks.empty(), "the graph says which programs are still needed");
  RS_RETURN_IF_ERROR(check_shipment(shipment));
  std::vector<std::string> changes;
  for (const ShippedProgram& program : shipment.programs) {
    if (std::ranges::count(job->programs, program.argv0, &ShippedProgram::argv0) == 0) {
      job->programs.push_back(program);
      changes.push_back("program " + program.argv0 + " added");
    }
    put_shipped_file({normal_path(program.argv0), program.file, program.hash, program.id, true}, job, &changes);
  }
  std::erase_if(job->programs, [&](const ShippedProgram& each) { return !runs_as_stage(job->graph, each.argv0); });
  for (const ShippedFile& file : shipment.files) put_shipped_file(file, job, &changes);
  ProgramEnvironment& environment = job->environment;
  if (!shipment.requirements.empty() && environment.requirements != shipment.requirements) {
    changes.emplace_back(environment.requirements.empty() ? "requirements added" : "requirements changed");
    environment.requirements = shipment.requirements;
  }
  if (!shipment.variables.empty() && *secret == Uuid()) {
    const uint64_t high = random->next();
    *secret = random_uuid(high, random->next());
  }
  for (const auto& [name, value] : shipment.variables)
    put_variable(name, seal_variable(*secret, name, value), &environment, &changes);
  RS_RETURN_IF_ERROR(
      check_shipment_counts(job->programs.size() + environment.files.size(), environment.variables.size()));
  return changes;
}

StatusOr<Variables> open_variables(const ProgramEnvironment& environment, const Uuid& secret) {
  RS_CHECK(environment.variables.size() == environment.sealed_values.size(), "each variable has a value");
  Variables variables;
  for (size_t i = 0; i < environment.variables.size(); ++i) {
    const std::string& name = environment.variables[i];
    const auto padded = io::decrypt(key_of_variables(secret), name + "=", environment.sealed_values[i]);
    if (!padded)
      return make_error(ErrorId::kStateDamaged, "could not decrypt the value of the variable " + name,
                        {{"next", "pass it again with rainstorm resume JOB --env " + name}});
    variables.emplace_back(name, padded->substr(0, padded->find('\0')));
  }
  return variables;
}

void give_own_directory(SubmittedJob* job) {
  RS_CHECK(!job->key.empty() && !job->key.ends_with(kOwnDirectorySuffix), "a new job has a key, and is marked once");
  job->key += kOwnDirectorySuffix;
}

bool has_own_directory(const SubmittedJob& job) {
  return job.key.ends_with(kOwnDirectorySuffix) || !job.environment.files.empty() ||
         !job.environment.requirements.empty();
}
}  // namespace rs
