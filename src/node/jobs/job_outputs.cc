#include "node/jobs/job_outputs.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/task/packed_output.h"
#include "hydfs/name.h"

namespace rs {
namespace {
constexpr int64_t kOutputPatienceMs = 15'000;

Status check_output_names(const SubmittedJob& job) {
  std::vector<JobOutput> outputs = job.outputs;
  outputs.insert(outputs.end(), job.branch_outputs.begin(), job.branch_outputs.end());
  for (const JobOutput& output : outputs) {
    RS_RETURN_IF_ERROR(hydfs::check_name(output.name));
    for (size_t number = 0; number < job.graph.inputs(); ++number)
      for (const InputFile& input : job.graph.files_of(number))
        if (input.path == output.name)
          return make_error(ErrorId::kOutputIsInput, absl::StrCat(input.path, " is both an input and the output"),
                            {{"next", "write to another file"}});
  }
  return Ok();
}
}  // namespace

JobOutputs::JobOutputs(const files::Deps& files, SubmittedJob* job, Done done)
    : files_(files), rules_(job->graph.rules()), done_(std::move(done)), calls_(files, kOutputPatienceMs) {
  if (const Status status = check_output_names(*job); !status.ok()) {
    finish(status);
    return;
  }
  for (std::vector<JobOutput>* outputs : {&job->outputs, &job->branch_outputs})
    for (JobOutput& output : *outputs)
      if (output.file == Uuid()) look_up(&output);
  if (job->quarantine && job->quarantine->file == Uuid()) look_up(&*job->quarantine);
  found();
}

void JobOutputs::look_up(JobOutput* output) {
  ++pending_;
  calls_.look_up(output->name, [this, output](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return finish(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kFiles || reply->files.empty()) return create(output);
    output->file = reply->files.front().id;
    output->begin = reply->files.front().size;
    if (output->begin == 0) return found();
    const Packing packing = packing_of_sink({.mode = SinkMode::kToken, .path = output->name}, rules_);
    packing == Packing::kNone ? end_last_line(output) : check_packing(output, packing);
  });
}

void JobOutputs::check_packing(JobOutput* output, Packing packing) {
  const auto length = static_cast<uint32_t>(std::min<uint64_t>(output->begin, kSignatureBytes));
  const hydfs::BytesAsk head{output->file, 0, length, std::nullopt, false};
  calls_.call({0, hydfs::group_of(output->name), head}, [this, output, packing](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return finish(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kBytes) return finish(hydfs::missing(output->name));
    packing_of(reply->text) == packing ? found() : finish(other_packing("hydfs:" + output->name, packing));
  });
}

void JobOutputs::end_last_line(JobOutput* output) {
  const hydfs::BytesAsk last_byte{output->file, output->begin - 1, 1, std::nullopt, false};
  calls_.call({0, hydfs::group_of(output->name), last_byte}, [this, output](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return finish(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kBytes) return finish(hydfs::missing(output->name));
    if (reply->text == "\n") return found();
    hydfs::Writer& writer = add_writer(output, false);
    writer.open([](const StatusOr<hydfs::Opened>&) {});
    writer.append({std::make_shared<const std::string>("\n")}, "",
                  [this, output](const StatusOr<hydfs::Written>& written) {
                    if (!written.ok()) return;
                    output->begin = written->offset + 1;
                    found();
                  });
  });
}

void JobOutputs::create(JobOutput* output) {
  RS_CHECK(output->file == Uuid(), "an output is created once");
  output->file = random_uuid(files_.random.next(), files_.random.next());
  add_writer(output, true).open([this](const StatusOr<hydfs::Opened>& opened) {
    if (opened.ok()) found();
  });
}

// A failure of the writer finishes the whole operation, unless another submission has just created the file.
hydfs::Writer& JobOutputs::add_writer(JobOutput* output, bool ensures) {
  hydfs::WriterOptions options{.name = output->name, .file = output->file, .ensures = ensures};
  options.writer = random_uuid(files_.random.next(), files_.random.next());
  const size_t place = writers_.size();
  const auto moved = [this, place, output, ensures, id = output->file] {
    if (place >= writers_.size() || writers_[place]->status().ok() || output->file != id) return;
    const Status failure = writers_[place]->status();
    if (!ensures || error_id(failure) != ErrorId::kFileExists) return finish(failure);
    output->file = {};
    look_up(output);
    found();
  };
  writers_.push_back(std::make_unique<hydfs::Writer>(&files_.fs.caller(), options, moved));
  return *writers_.back();
}

void JobOutputs::found() {
  RS_CHECK(pending_ > 0, "each output is found once");
  if (--pending_ == 0) finish(Ok());
}

void JobOutputs::finish(const Status& status) {
  if (const Done done = std::exchange(done_, nullptr)) done(status);
}
}  // namespace rs
