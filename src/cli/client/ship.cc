#include "cli/client/ship.h"

#include <algorithm>
#include <cstdio>

#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "cli/client/local_file.h"
#include "cli/client/meter.h"
#include "cli/client/upload.h"
#include "connectors/file/inputs.h"
#include "plan/job_text.h"

namespace rs {
namespace {
constexpr size_t kMostProgramBytes = size_t{256} << 20;

std::string hex_text(uint64_t number) {
  char text[20];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(number));
  return text;
}

// The last part of a path as a part of a HyDFS name, which people see in messages about the input.
std::string name_of(const std::string& path) {
  constexpr size_t kMostName = 100;
  std::string name = path.substr(path.rfind('/') + 1).substr(0, kMostName);
  for (char& c : name) {
    const bool plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (!plain && c != '.' && c != '-') c = '_';
  }
  return name;
}

class Shipping {
 public:
  Shipping(const Console& console, const ClientBackend& backend, ApiClient* client, bool shows_progress,
           const std::function<bool()>& cancelled)
      : console_(console),
        backend_(backend),
        client_(client),
        cancelled_(cancelled),
        meter_(console, backend, shows_progress) {}

  Status ship(const std::string& line, const JobSpec& job, SubmittedTable* table) {
    shipped_.text = line;
    for (const StageSpec& stage : job.stages)
      if (stage.kind == StageSpec::Kind::kProgram) RS_RETURN_IF_ERROR(program(stage.argv[0]));
    if (job.source.on_cluster() && !job.source.table) return Ok();
    if (job.source.unbounded())
      return make_error(ErrorId::kNotYet, "a cluster job cannot follow a local file",
                        {{"next",
                          "feed it into a stream with rainstorm run --state NAME 'tail:PATH > stream:NAME', then "
                          "submit 'stream:NAME | ...'"}});
    if (job.sink.csv && job.sink.on_cluster()) {  // The job appends behind its header.
      RS_CHECK(!table->outline.header.empty(), "the columns of the sink are known");
      LocalInput header = LocalInput::of(table->outline.header);
      const Status made = send(job.sink.path, &header);
      if (error_id(made) == ErrorId::kFileExists)
        return make_error(ErrorId::kFileExists,
                          "hydfs:" + job.sink.path + " already exists; a csv: sink needs a new file",
                          {{"next", "choose another name, or remove the file with rainstorm fs rm"}});
      RS_RETURN_IF_ERROR(made);
      shipped_.uploads.push_back(job.sink.path);
    }
    JobSpec there = job;
    if (!job.source.on_cluster()) {
      const StatusOr<std::string> name = upload_source(job.source, table);
      if (!name.ok()) return name.status();
      there.source.scheme = "hydfs";
      there.source.paths = {{*name}};
    }
    shipped_.text = one_line(there);
    return Ok();
  }
  const ShippedJob& shipped() const { return shipped_; }

 private:
  // Several inputs are read in the order of their names.
  StatusOr<std::string> upload_source(const SourceSpec& source, SubmittedTable* table) {
    std::vector<std::string> paths = {"-"};
    if (!source.is_stdin()) {
      const auto inputs = expand_inputs(source, *backend_.directory);
      if (!inputs.ok()) return inputs.status();
      paths.clear();
      for (const InputPath& input : *inputs) {
        paths.push_back(input.path);
        total_ += input.packed ? 0 : input.stat.size;
      }
      if (paths.empty()) paths = {"/dev/null"};  // a folder without files is an empty input, as for `run`
      if (source.table) paths = table->paths;    // A pattern may match more files by now.
    }
    RS_CHECK(!source.table || source.table->files.size() == paths.size(), "each file of the table was looked at");
    const std::string folder = ".jobs/uploads/" + hex_text(backend_.random()) + "/";
    for (size_t i = 0; i < paths.size(); ++i) {
      char number[24] = "";
      if (paths.size() > 1) std::snprintf(number, sizeof number, "%06zu-", i + 1);
      const std::string name = folder + number + (paths[i] == "-" ? "stdin" : name_of(paths[i]));
      auto input = table->stream ? *std::move(table->stream) : LocalInput::open_text(paths[i], console_, backend_);
      if (!input.ok()) return input.status();
      if (source.table) input->read_as(source.table->files[i]);
      RS_RETURN_IF_ERROR(send(name, &*input));
      shipped_.uploads.push_back(name);
    }
    return paths.size() == 1 ? shipped_.uploads.back() : folder;
  }

  Status send(const std::string& name, LocalInput* input) {
    UploadCall call{.name = name, .cancelled = cancelled_};
    call.report = [this](uint64_t sent) { meter_.show(sent_ + sent, total_); };
    const auto done = upload(call, input, client_, backend_);
    if (!done.ok()) return done.status();
    sent_ += done->bytes;
    return Ok();
  }

  // One with a slash is meant on this machine; so is one that no folder of PATH has and the working directory does.
  Status program(const std::string& argv0) {
    const bool path = argv0.find('/') != std::string::npos;
    if (!path && (in_path(argv0) || !is_file(console_.working_directory + "/" + argv0))) return Ok();
    for (const JobProgram& each : shipped_.programs)
      if (each.argv0 == argv0) return Ok();
    const std::string local = argv0.starts_with('/') ? argv0 : console_.working_directory + "/" + argv0;
    auto content = io::read_whole(local, kMostProgramBytes, backend_.directory);
    if (!content.ok())
      return make_error(
          ErrorId::kNoInput, "could not read program " + argv0 + ": " + std::string(content.status().message()),
          {{"next", "check the path; to run a program from the PATH of the nodes, give its name without a slash"}});
    const uint64_t hash = hash64(*content);
    const std::string file = ".jobs/programs/" + hex_text(hash);
    LocalInput input = LocalInput::of(*std::move(content));
    const Status sent = send(file, &input);
    if (!sent.ok() && error_id(sent) != ErrorId::kFileExists) return sent;  // the same bytes are there already
    shipped_.programs.push_back({argv0, file, hash});
    return Ok();
  }

  bool is_file(const std::string& path) const {
    const auto stat = backend_.directory->stat(path);
    return stat.ok() && stat->type == io::FileStat::Type::kRegular;
  }

  bool in_path(const std::string& name) const {
    std::string folders = console_.environment("PATH").value_or("");
    while (!folders.empty()) {
      const size_t end = std::min(folders.find(':'), folders.size());
      if (end > 0 && is_file(folders.substr(0, end) + "/" + name)) return true;
      folders.erase(0, end + 1);
    }
    return false;
  }

  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  const std::function<bool()>& cancelled_;
  Meter meter_;
  uint64_t sent_ = 0, total_ = 0;  // bytes; total: 0 if it is not known
  ShippedJob shipped_;
};
}  // namespace

StatusOr<ShippedJob> ship_job(const std::string& line, const JobSpec& job, SubmittedTable* table,
                              const Console& console, const ClientBackend& backend, ApiClient* client,
                              bool shows_progress, const std::function<bool()>& cancelled) {
  Shipping shipping(console, backend, client, shows_progress, cancelled);
  const Status done = shipping.ship(line, job, table);
  if (done.ok()) return shipping.shipped();
  remove_uploads(shipping.shipped(), client);
  return done;
}

void remove_uploads(const ShippedJob& job, ApiClient* client) {
  client->set_cancelled(nullptr);
  for (const std::string& name : job.uploads)
    client->send({.method = "DELETE", .target = "/api/v1/files/" + encode_component(name)}).IgnoreError();
}
}  // namespace rs
