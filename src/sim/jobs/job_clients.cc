#include "sim/jobs/job_clients.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/time.h"
#include "control/job_life.h"
#include "node/file_api.h"
#include "sim/compare.h"
#include "sim/jobs/job_owner.h"
#include "sim/jobs/stream_download.h"

namespace rs::sim {
namespace {
constexpr int64_t kJobRetryNs = 200 * kMillisecond;
constexpr size_t kPieceBytes = 64u << 10;

uint64_t sum_of_last_counts(const std::vector<std::string>& lines) {
  std::map<std::string, uint64_t> last;
  for (const std::string& line : lines) {
    const size_t tab = line.rfind('\t');
    RS_CHECK(absl::SimpleAtoi(line.substr(tab + 1), &last[line.substr(0, tab)]), "each line ends with a count");
  }
  uint64_t sum = 0;
  for (const auto& [key, count] : last) sum += count;
  return sum;
}
}  // namespace

bool JobClients::stored() const {
  return std::all_of(inputs_.begin(), inputs_.end(), [](const Input& input) { return input.stored; });
}

void JobClients::submit(RandomJob job, int64_t in_ns) {
  submissions_.push_back({.job = std::move(job), .at_ns = world_.clock.now_ns() + in_ns, .node = some_node()});
  wake(submissions_.back().node);
}

std::string JobClients::waits_for() const {
  for (const Submission& submission : submissions_)
    if (!submission.done) return absl::StrCat("not submitted: ", submission.job.request.text);
  for (const auto& [id, reader] : readers_)
    if (!reader.done)
      return absl::StrCat(reader.job, reader.whole   ? ": its files stay"
                                      : reader.ended ? ": its output is not read"
                                                     : " does not end");
  return "";
}

JobClients::Reader* JobClients::some_running() {
  std::vector<Reader*> running;
  for (auto& [id, reader] : readers_)
    if (!reader.ended && !reader.stopped) running.push_back(&reader);
  return running.empty() ? nullptr : random_.pick(running);
}

void JobClients::request(JobOrder order) {
  requests_.push_back({some_node(), std::move(order), nullptr, nullptr});
  wake(requests_.back().node);
}

void JobClients::remove(const std::string& file) {
  removals_.push_back({some_node(), file});
  wake(removals_.back().node);
}

bool JobClients::stop(bool drain) {
  const Reader* const reader = some_running();
  return reader != nullptr && stop(reader->id, drain);
}

bool JobClients::stop(const std::string& job, bool drain) {
  const auto reader = readers_.find(job);
  if (reader == readers_.end() || reader->second.ended) return false;
  reader->second.stopped = true;
  reader->second.drained |= drain && reader->second.submitted->feeds.empty();
  request({.kind = JobOrder::Kind::kStop, .job = job, .drain = drain});
  return true;
}

void JobClients::wake(size_t node) {
  if (cluster_.lives(node)) cluster_[node].order([](NodeCore&) {});
}

void JobClients::serve(size_t node, NodeCore& core) {
  for (Input& input : inputs_)
    if (node == 0 && !input.stored) store(&input, core);
  for (size_t number = 0; number < submissions_.size(); ++number)
    if (submissions_[number].node == node && !submissions_[number].done) submit(number, core);
  for (auto& [id, reader] : readers_)
    if (reader.node == node && !reader.done) reader.whole ? look_for_files(&reader, core) : read(&reader, core);
  std::erase_if(requests_, [&](Request& request) {
    if (request.node != node) return false;
    if (!request.api) {
      request.api = std::make_unique<JobApi>(core.jobs());
      request.operation = request.api->begin(request.order);
    }
    return request.operation->poll().has_value();  // refused: it has ended, or ends; or the stage can't change
  });
  std::erase_if(removals_, [&](Removal& removal) {
    if (removal.node != node) return false;
    if (!removal.operation)
      removal.operation =
          files::make_operation(core.file_deps(), {.kind = FileOrder::Kind::kRemove, .name = removal.file});
    return removal.operation->next().kind != FileStep::Kind::kNothing;
  });
}

void JobClients::dies(size_t node) {
  for (Submission& submission : submissions_) {
    if (submission.node != node) continue;
    submission.operation.reset();
    submission.node = (node + 1) % cluster_.size();
  }
  for (auto& [id, reader] : readers_) {
    if (reader.node != node) continue;
    reader.download.reset();
    reader.listing.reset();
    reader.node = (node + 1) % cluster_.size();
  }
  std::erase_if(requests_, [node](const Request& request) { return request.node == node; });
  std::erase_if(removals_, [node](const Removal& removal) { return removal.node == node; });
}

void JobClients::store(Input* input, NodeCore& core) {
  if (!input->upload)
    input->upload = files::make_upload(core.file_deps(), {UploadOrder::Kind::kCreate, input->text.name});
  if (input->upload->state().phase == UploadState::Phase::kWriting) {
    RS_CHECK(input->upload->room() >= input->text.content.size(), "inputs are small");
    input->upload->write(input->text.content);
    input->upload->commit();
  }
  input->stored = input->upload->state().phase == UploadState::Phase::kDone;
  if (input->stored) input->upload.reset();
}

void JobClients::submit(size_t number, NodeCore& core) {
  Submission& submission = submissions_[number];
  if (world_.clock.now_ns() < submission.at_ns) return;
  if (!submission.operation) {
    JobOrder order{.kind = JobOrder::Kind::kSubmit, .request = submission.job.request};
    absl::StrAppend(&order.request.text, number, ".", ++submission.tries, submission.job.numbers_keys ? " key=1" : "");
    submission.operation = JobApi(core.jobs()).begin(order);
  }
  const std::optional<StatusOr<JobAnswer>> answer = submission.operation->poll();
  if (!answer) return;
  submission.operation.reset();
  submission.done = answer->ok();
  if (submission.done) std::ranges::for_each(submission.job.feeds, &Feed::begin);
  submission.node = (submission.node + 1) % cluster_.size();
  submission.at_ns = world_.clock.now_ns() + kJobRetryNs;
}

// A job that never ends is drained once its output is complete. The last line of each feed changes the output, so it
// has then read everything, unless its stages drop all lines.
void JobClients::drain_if_complete(Reader* reader) {
  const RandomJob& job = *reader->submitted;
  if (reader->ended || job.feeds.empty() || !std::ranges::all_of(job.feeds, &Feed::is_done)) return;
  if (world_.clock.now_ns() < reader->drain_ns) return;
  reader->stopped |= job.expected.output.lines.empty();
  reader->drain_ns = world_.clock.now_ns() + kJobRetryNs;
  if (wrong_whole(job.expected.output, reader->content).empty())
    request({.kind = JobOrder::Kind::kStop, .job = reader->id, .drain = true});
}

void JobClients::look() {
  for (auto& [id, reader] : readers_) drain_if_complete(&reader);
  const io::MetaTable& table = cluster_.meta().table();
  if (std::exchange(looked_, table.revision()) == table.revision()) return;
  for (const io::MetaEntry& entry : table.below(kRecordKeys)) see(decode_record(entry.value).value());
}

void JobClients::see(const JobRecord& record) {
  if (is_owned(record)) return;
  const auto [at, fresh] = readers_.try_emplace(record.id);
  Reader& reader = at->second;
  if (fresh) {
    const std::vector<std::string> words = absl::StrSplit(record.output, absl::ByAnyChar("/.-"));
    size_t number = 0;
    RS_CHECK(words.size() == 3 && absl::SimpleAtoi(words[1], &number), "outputs are named here");
    reader.id = record.id;
    reader.job = absl::StrCat(record.id, ", ", record.text);
    reader.output = record.output;
    reader.in_stream = record.sink == "stream";
    reader.begin = record.output_begin;
    reader.submitted = &submissions_[number].job;
    reader.node = some_node();
  }
  if (!has_ended(record.state) || std::exchange(reader.ended, true)) return;
  reader.resumable = record.state != JobState::kFinished;
  if (reader.submitted->lies && names_nondeterminism(record.reason)) {
    reader.stopped = true;
    ++lies_found_;
  } else if (may_be_overtaken(record.text) && record.reason.find("retention deleted lines") != std::string::npos) {
    reader.stopped = true;
    ++overtaken_;
  } else if (record.state != JobState::kFinished && !(reader.stopped && record.state == JobState::kCanceled)) {
    verdict_.breach(Invariant::kReason, absl::StrCat(record.id, ": ", record.text, ": ", record.reason));
  }
  reader.complete = record.state == JobState::kFinished && (!reader.stopped || reader.submitted->feeds.empty());
  if (reader.complete) check_input(record, reader);
  reader.seen = std::exchange(reader.content, {});
  reader.seen_partitions = std::exchange(reader.partitions, {});
  reader.download.reset();
  reader.again_ns = 0;
  reader.node = some_node();
  wake(reader.node);
}

// A drain ends the input where the job has got to. Windows close and totals are written for exactly that part.
JobResult JobClients::expected_of(const Reader& reader) const {
  const RandomJob& job = *reader.submitted;
  return reader.drained ? job.result_of(input_watch_.read_by(reader.id, job.inputs)) : job.expected;
}

void JobClients::check_input(const JobRecord& record, const Reader& reader) {
  const uint64_t lines = expected_of(reader).input_lines;
  // A source that has lost its latest count reads those lines again, which it cannot once retention has deleted them.
  const bool has_restarted = record.minted > record.former_processes + record.processes.size();
  const bool may_lack_lines = has_restarted && may_be_overtaken(record.text);
  if (record.totals.tuples_in > lines || (record.totals.tuples_in < lines && !may_lack_lines))
    verdict_.breach(Invariant::kTuplesIn, absl::StrCat(reader.job, ": ", record.totals.tuples_in, " of ", lines));
  if (lines == reader.submitted->expected.input_lines) return;
  ++drained_early_;
  if (!is_partial(record))
    verdict_.breach(Invariant::kResult, absl::StrCat(reader.job, ": its result is not called partial"));
}

void JobClients::read(Reader* reader, NodeCore& core) {
  if (world_.clock.now_ns() < reader->again_ns) return;
  if (!reader->download) {
    const DownloadOrder order{
        .name = reader->output, .from = reader->begin + reader->content.size(), .follow = !reader->ended};
    if (!reader->in_stream)
      reader->download = files::make_download(core.file_deps(), order);
    else if (reader->submitted->has_partitions)
      reader->download = std::make_unique<PartitionsDownload>(&core.storage(), order.name, &reader->partitions);
    else
      reader->download =
          std::make_unique<StreamDownload>(&core.storage(), storage::Target{.name = order.name}, order.from);
  }
  while (reader->download) {
    const DownloadPiece piece = reader->download->next(kPieceBytes);
    if (piece.kind == DownloadPiece::Kind::kNothing) return;
    take(reader, piece);
  }
}

void JobClients::take(Reader* reader, const DownloadPiece& piece) {
  reader->content += piece.bytes;
  if (piece.kind == DownloadPiece::Kind::kEnd) return end_of_file(reader, piece.status);
  if (reader->ended || piece.bytes.empty()) return;
  const std::string wrong = wrong_part(expected_of(*reader).output, reader->content);
  if (!wrong.empty()) verdict_.breach(Invariant::kOutput, absl::StrCat(reader->job, ": ", wrong));
}

void JobClients::end_of_file(Reader* reader, const Status& status) {
  reader->download.reset();
  reader->again_ns = world_.clock.now_ns() + kJobRetryNs;
  if (!reader->ended || !status.ok()) return;
  if (reader->output == quarantine_name(reader->id)) return end_of_quarantine(reader);
  const std::string wrong = wrong_end(*reader);
  if (!wrong.empty()) verdict_.breach(Invariant::kResult, absl::StrCat(reader->job, ": ", wrong));
  if (const std::string misplaced = wrong_partitions(*reader); !misplaced.empty())
    verdict_.breach(Invariant::kPartitions, absl::StrCat(reader->job, ": ", misplaced));
  if (reader->partitions.empty() && !reader->content.starts_with(reader->seen))
    verdict_.breach(Invariant::kSeen, absl::StrCat(reader->job, ": a reader saw ", shown(reader->seen)));
  for (const std::string& text : reader->partitions) filled_partitions_ += text.empty() ? 0 : 1;
  reader->whole = !reader->submitted->request.quarantine && !reader->submitted->has_late_rows;
  reader->output = quarantine_name(reader->id);
  reader->in_stream = false;
  reader->begin = 0;
  reader->content.clear();
}

void JobClients::end_of_quarantine(Reader* reader) {
  const std::string wrong =
      (reader->complete ? wrong_whole : wrong_part)(expected_of(*reader).quarantine, reader->content);
  if (!wrong.empty()) verdict_.breach(Invariant::kResult, absl::StrCat(reader->job, ", its quarantine: ", wrong));
  quarantined_ += lines_of(reader->content).size();
  reader->whole = true;
}

// A job that was canceled or has failed leaves a part of its result.
std::string JobClients::wrong_end(const Reader& reader) const {
  const Expected expected = expected_of(reader).output;
  if (reader.submitted->lies) {  // Whatever key a line got, it is counted once.
    const uint64_t counted = sum_of_last_counts(lines_of(reader.content)), lines = sum_of_last_counts(expected.lines);
    return counted == lines || (!reader.complete && counted < lines)
               ? ""
               : absl::StrCat(counted, " lines of ", lines, " are counted");
  }
  return (reader.complete ? wrong_whole : wrong_part)(expected, reader.content);
}

// Numbered lines and counts have their key before the last tab. Other results have no key, and go to one partition.
std::string JobClients::wrong_partitions(const Reader& reader) {
  const RandomJob& job = *reader.submitted;
  std::map<std::string, size_t> homes;
  for (size_t number = 0; number < reader.partitions.size(); ++number) {
    const std::string& text = reader.partitions[number];
    if (number < reader.seen_partitions.size() && !text.starts_with(reader.seen_partitions[number]))
      return absl::StrCat("a reader saw ", shown(reader.seen_partitions[number]), " in partition ", number);
    if (const std::string wrong = wrong_part({Compare::kRising}, text); job.numbers_keys && !wrong.empty())
      return wrong;
    for (const std::string& line : lines_of(text)) {
      const bool has_key = job.numbers_keys || job.expected.output.compare == Compare::kRising;
      const size_t home = homes.try_emplace(has_key ? line.substr(0, line.rfind('\t')) : "", number).first->second;
      if (home != number) return absl::StrCat(shown(line), " is in partition ", number, " instead of ", home);
    }
  }
  return "";
}

void JobClients::look_for_files(Reader* reader, NodeCore& core) {
  if (world_.clock.now_ns() < reader->again_ns) return;
  if (!reader->listing) {
    const std::string own = absl::StrCat(std::string(kJobFolder), reader->id, "/");
    reader->listing = files::make_operation(core.file_deps(), {.kind = FileOrder::Kind::kList, .name = own});
    reader->keeps = false;
  }
  for (;;) {
    const FileStep step = reader->listing->next();
    if (step.kind == FileStep::Kind::kNothing) return;
    if (step.kind == FileStep::Kind::kFile && step.file.name == quarantine_name(reader->id)) continue;
    reader->keeps |= step.kind != FileStep::Kind::kEnd || !step.status.ok();
    if (step.kind == FileStep::Kind::kEnd) break;
  }
  reader->listing.reset();
  reader->again_ns = world_.clock.now_ns() + kJobRetryNs;
  reader->done = !reader->keeps;
  if (reader->keeps && reader->resumable)
    requests_.push_back({reader->node, {.kind = JobOrder::Kind::kRemove, .job = reader->id}, nullptr, nullptr});
}
}  // namespace rs::sim
