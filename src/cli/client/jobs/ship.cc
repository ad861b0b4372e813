#include "cli/client/jobs/ship.h"

#include <algorithm>
#include <cstdio>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "cli/client/files/local_file.h"
#include "cli/client/files/meter.h"
#include "cli/client/files/upload.h"
#include "cli/format.h"
#include "cli/notes.h"
#include "control/shipment.h"
#include "control/submitted_job.h"
#include "format/binary_input.h"
#include "format/packer.h"
#include "format/packing.h"
#include "operators/join/lookup/lookup.h"
#include "plan/bind/dates.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/output_names.h"
#include "plan/bind/pending_time.h"
#include "plan/lowering/cluster_check.h"
#include "plan/programs/bundle.h"
#include "plan/sample/input_files.h"
#include "plan/syntax/job_text.h"
#include "plan/syntax/spelling.h"

namespace rs {
namespace {
constexpr size_t kSmallFileBytes = size_t{1} << 20, kSmallFilesAtOnce = 16;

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

// The directories that give columns to a table stay in the name of its upload.
std::string directories_of(const std::string& path) {
  std::string directories;
  for (size_t begin = 0, end = path.find('/'); end != path.npos; begin = end + 1, end = path.find('/', begin))
    if (path.find('=', begin) < end) directories += path.substr(begin, end + 1 - begin);
  return directories.empty() ? "" : "in/" + directories;
}

class Shipping {
 public:
  Shipping(const ShipOptions& options, const Console& console, const ClientBackend& backend, ApiClient* client,
           const std::function<bool()>& cancelled)
      : options_(options),
        console_(console),
        backend_(backend),
        client_(client),
        cancelled_(cancelled),
        meter_(console, backend, options.progress),
        bundle_(console.working_directory, console.environment("PATH").value_or(""), backend.directory) {}

  Status ship(const std::string& line, const JobSpec& job, SubmittedTable* table) {
    JobSpec there = job;
    for (StageSpec& stage : there.stages) RS_RETURN_IF_ERROR(bundle_.add_stage(&stage));
    RS_RETURN_IF_ERROR(send_bundle());
    for (StageSpec& stage : there.stages)
      if (stage.table) RS_RETURN_IF_ERROR(send_lookup_table(&stage));
    const bool same = std::ranges::equal(job.stages, there.stages, {}, &StageSpec::argv, &StageSpec::argv);
    const bool is_as_typed =
        same && line == job.text && !job.query && !has_table(job) && std::ranges::none_of(job.stages, is_revised_verb);
    shipped_.job = is_as_typed ? job : as_printed(there);
    if (!options_.inputs || (!has_local_input(job) && !has_table(job))) return Ok();
    for (size_t input = 0; input < job.inputs(); ++input)
      if (job.source_of(input).unbounded() && !job.source_of(input).on_cluster()) return cannot_follow_local_file();
    for (const uint32_t branch : job.sinks()) {
      if (!needs_header(job.sink_of(branch))) continue;
      RS_ASSIGN_OR_RETURN(header, branch == 0 ? table->header : sink_header(job, branch));
      RS_RETURN_IF_ERROR(send_header(job.sink_of(branch), header));
    }
    for (size_t input = 0; input < job.inputs(); ++input) {
      if (job.source_of(input).on_cluster()) continue;
      RS_ASSIGN_OR_RETURN(
          name, upload_source(job.source_of(input), table->paths[input], needs_time_release(job), &table->stream));
      there.source_of(input).scheme = "hydfs";
      there.source_of(input).paths = {{name}};
    }
    shipped_.job = as_printed(there);
    return Ok();
  }

  Status ship_options(const JobSpec& job) {
    for (const StageSpec& stage : job.stages) bundle_.allow_replacing(stage);
    return send_bundle();
  }

  const ShippedJob& shipped() const { return shipped_; }

 private:
  // The job appends its rows after it. It is empty if the job writes the header itself.
  Status send_header(const SinkSpec& sink, const std::string& header) {
    RS_CHECK(!header.empty() || sink.scheme == "hydfs", "the columns of a stream are known");
    if (sink.scheme == "stream" || options_.continues_outputs) {
      const uint64_t high = backend_.random();
      return write_cluster_header(sink, header, random_uuid(high, backend_.random()), storage_calls(client_),
                                  options_.continues_outputs, *options_.rules);
    }
    LocalInput input = LocalInput::of(header.empty() ? "" : pack(output_packing(sink, *options_.rules), header));
    const Status made = send(sink.path, &input);
    if (made.ok()) shipped_.uploads.push_back(sink.path);
    return error_id(made) == ErrorId::kFileExists ? table_exists(sink.path) : made;
  }

  // Several inputs are read in the order of their names.
  StatusOr<std::string> upload_source(const SourceSpec& source, const std::vector<std::string>& sampled,
                                      bool with_dates, std::optional<LocalInput>* stream) {
    std::vector<std::string> paths = {"-"};
    if (!source.is_stdin()) {
      SourceSpec fixed = source;  // A pattern may match more files by now.
      if (!sampled.empty()) fixed = {{"file"}};
      for (const std::string& path : sampled) fixed.paths.push_back({path});
      RS_ASSIGN_OR_RETURN(inputs, list_inputs(fixed, *backend_.directory));
      paths.clear();
      for (const InputPath& input : inputs) {
        paths.push_back(input.path);
        total_ += input.packed ? 0 : input.stat.size;
      }
      if (paths.empty()) paths = {"/dev/null"};  // a folder without files is an empty input, as for `run`
    }
    RS_CHECK(!source.table || source.table->files.size() <= paths.size(), "each file of the table is uploaded");
    const std::string folder = ".jobs/uploads/" + hash_text(backend_.random()) + "/";
    for (size_t i = 0; i < paths.size(); ++i) {
      char number[24] = "";
      if (paths.size() > 1) std::snprintf(number, sizeof number, "%06zu-", i + 1);
      std::string name = folder + number + (source.table ? directories_of(paths[i]) : "") +
                         (paths[i] == "-" ? "stdin" : name_of(paths[i]));
      const StatusOr<io::FileStat> file = backend_.directory->stat(paths[i] == "-" ? "/dev/stdin" : paths[i]);
      if (with_dates && file.ok()) name += upload_date_suffix(*file);
      auto input = source.is_stdin() && *stream
                       ? std::move(**stream)
                       : LocalInput::open_text(paths[i], console_, backend_, source.table ? source.table->reading : "");
      if (!input.ok()) return input.status();
      RS_ASSIGN_OR_RETURN(head, input->read(kSignatureBytes, cancelled_));
      if (const std::string warning = binary_warning(head, paths[i]); !warning.empty())
        shipped_.notes.push_back(warning_line(warning, false));
      input->rewind(std::move(head));
      if (source.table && i < source.table->files.size()) input->read_as(source.table->files[i]);
      RS_RETURN_IF_ERROR(send(name, &*input));
      shipped_.uploads.push_back(name);
    }
    return paths.size() == 1 ? shipped_.uploads.back() : folder;
  }

  Status send(const std::string& name, LocalInput* input) {
    UploadCall call{.name = name, .cancelled = cancelled_};
    call.report = [this](uint64_t sent) { meter_.show(sent_ + sent, total_); };
    RS_ASSIGN_OR_RETURN(done, upload(call, input, client_, backend_));
    sent_ += done.bytes;
    return Ok();
  }

  // A word that is not a name may contain the value, so it is not quoted.
  Status read_variables() {
    for (const std::string& name : options_.env) {
      if (!is_variable_name(name))
        return make_error(ErrorId::kBadValue, "--env takes the name of a variable, without a value",
                          {{"next", "export TOKEN=..., then use --env TOKEN"}});
      const std::optional<std::string> value = console_.environment(name);
      if (!value)
        return make_error(ErrorId::kBadValue, "--env " + name + ": the variable is not set",
                          {{"next", "export " + name + " in the shell that runs this command"}});
      if (std::ranges::count(shipped_.env, name, &Variables::value_type::first) == 0)
        shipped_.env.emplace_back(name, *value);
    }
    return check_shipment({.variables = shipped_.env});
  }

  Status send_bundle() {
    RS_RETURN_IF_ERROR(read_variables());
    for (const std::string& path : options_.files) RS_RETURN_IF_ERROR(bundle_.add_option(path));
    if (!options_.requirements.empty()) {
      RS_ASSIGN_OR_RETURN(content, bundle_.add_requirements(options_.requirements));
      shipped_.requirements = content + "\n";
    }
    total_ = bundle_.bytes();
    std::map<std::string, uint64_t> hashes;  // By the local path.
    for (const auto& [path, file] : bundle_.files()) {
      if (!hashes.contains(file.local)) {
        RS_ASSIGN_OR_RETURN(hash, send_content(file));
        hashes[file.local] = hash;
      }
      add_to_request(path, file, hashes[file.local]);
    }
    RS_RETURN_IF_ERROR(send_small_files());
    RS_CHECK(shipped_.programs.size() == bundle_.programs().size(), "each program is a file of the bundle");
    std::ranges::sort(shipped_.programs, {}, [this](const JobProgram& program) {
      return std::ranges::find(bundle_.programs(), program.argv0);
    });
    shipped_.notes = bundle_.notes();
    if (bundle_.count() > 0)
      shipped_.notes.insert(shipped_.notes.begin(), "sending " + count_of(bundle_.count(), "file", "files") + " (" +
                                                        bytes_text(static_cast<double>(bundle_.bytes())) +
                                                        "): " + absl::StrJoin(bundle_.labels(), ", ") + "\n");
    if (!options_.requirements.empty())
      shipped_.notes.push_back("sending requirements: " + options_.requirements + "\n");
    if (!options_.env.empty())
      shipped_.notes.push_back("sending variables: " + absl::StrJoin(options_.env, ", ") + "\n");
    return Ok();
  }

  // The jobs of one day share a file with the same content. Older files are never used again, so they can be deleted.
  std::string content_name(uint64_t hash) const { return std::string(kProgramFolder) + hash_text(hash) + day_; }

  StatusOr<uint64_t> send_content(const BundleFile& file) {
    StatusOr<std::string> content = io::read_whole(file.local, kMostBundleBytes, backend_.directory);
    if (!content.ok())
      return make_error(ErrorId::kNoInput,
                        "could not read " + file.local + ": " + std::string(content.status().message()),
                        {{"next", "check the file's permissions"}});
    const uint64_t hash = hash64(*content);
    if (content->size() <= kSmallFileBytes) {
      small_files_[hash] = *std::move(content);
      if (small_files_.size() == kSmallFilesAtOnce) RS_RETURN_IF_ERROR(send_small_files());
      return hash;
    }
    LocalInput input = LocalInput::of(*std::move(content));
    const Status sent = send(content_name(hash), &input);
    if (!sent.ok() && error_id(sent) != ErrorId::kFileExists) return sent;
    return hash;
  }

  // The node reads the table while it plans the job, and finds it by the pin at the end of the stage.
  Status send_lookup_table(StageSpec* stage) {
    std::string encoded = encode_lookup_table(*stage->table);
    const uint64_t hash = hash64(encoded);
    stage->argv.push_back(stage->reads);
    const std::string path = std::string(kShippedTablePath) + stage->reads;
    if (std::ranges::count(shipped_.files, path, &UploadedFile::path) > 0) return Ok();
    table_bytes_ += encoded.size();
    RS_RETURN_IF_ERROR(check_shipped_table_bytes(table_bytes_));
    shipped_.files.push_back({path, content_name(hash), hash, false});
    LocalInput input = LocalInput::of(std::move(encoded));
    const Status sent = send(content_name(hash), &input);
    return error_id(sent) == ErrorId::kFileExists ? Ok() : sent;
  }

  // The time of a small upload is that of its commit, so several go at once, each with its own copy of the client.
  Status send_small_files() {
    RS_CHECK(small_files_.size() <= kSmallFilesAtOnce, "the number of threads is bounded");
    std::vector<Status> results(small_files_.size());
    std::vector<std::function<void()>> uploads;
    for (const auto& file : small_files_) {
      sent_ += file.second.size();
      uploads.emplace_back([this, &file, result = &results[uploads.size()]] {
        ApiClient client = *client_;
        LocalInput input = LocalInput::of(file.second);
        *result =
            upload({.name = content_name(file.first), .cancelled = cancelled_}, &input, &client, backend_).status();
      });
    }
    backend_.at_once(uploads);
    small_files_.clear();
    meter_.show(sent_, total_);
    for (const Status& result : results)
      if (!result.ok() && error_id(result) != ErrorId::kFileExists) return result;
    return Ok();
  }

  void add_to_request(const std::string& path, const BundleFile& file, uint64_t hash) {
    const size_t programs = shipped_.programs.size();
    for (const std::string& argv0 : bundle_.programs())
      if (normal_path(argv0) == path) shipped_.programs.push_back({argv0, content_name(hash), hash});
    if (shipped_.programs.size() == programs)
      shipped_.files.push_back({path, content_name(hash), hash, file.executable});
    // Nodes cache an environment by this text, so it has to change with a local wheel.
    if (file.for_pip) shipped_.requirements += "# " + hash_text(hash) + "\n";
  }

  const ShipOptions& options_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  const std::function<bool()>& cancelled_;
  Meter meter_;
  Bundle bundle_;
  std::map<uint64_t, std::string> small_files_;  // The contents that wait for their upload, by their hash.
  uint64_t sent_ = 0, total_ = 0;                // bytes; total: 0 if it is not known
  size_t table_bytes_ = 0;                       // Of the lookups.
  const std::string day_ = backend_.wall_ns ? "." + std::to_string(upload_day(backend_.wall_ns())) : "";
  ShippedJob shipped_;
};
}  // namespace

std::string hash_text(uint64_t hash) { return absl::StrCat(absl::Hex(hash, absl::kZeroPad16)); }

StatusOr<ShippedJob> ship_job(const std::string& line, const JobSpec& job, SubmittedTable* table,
                              const ShipOptions& options, const Console& console, const ClientBackend& backend,
                              ApiClient* client, const std::function<bool()>& cancelled) {
  Shipping shipping(options, console, backend, client, cancelled);
  const Status done = shipping.ship(line, job, table);
  if (done.ok()) return shipping.shipped();
  remove_uploads(shipping.shipped(), client);
  return done;
}

StatusOr<ShippedJob> ship_for_resume(const JobSpec& job, const ShipOptions& options, const Console& console,
                                     const ClientBackend& backend, ApiClient* client,
                                     const std::function<bool()>& cancelled) {
  Shipping shipping(options, console, backend, client, cancelled);
  RS_RETURN_IF_ERROR(shipping.ship_options(job));
  RS_CHECK(shipping.shipped().uploads.empty(), "a resume sends no input");
  return shipping.shipped();
}

void remove_uploads(const ShippedJob& job, ApiClient* client) {
  client->set_cancelled(nullptr);
  for (const std::string& name : job.uploads)
    client->send({.method = "DELETE", .target = "/api/v1/files/" + encode_component(name)}).IgnoreError();
}
}  // namespace rs
