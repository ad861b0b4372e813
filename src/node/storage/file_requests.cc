#include "node/storage/file_requests.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "hydfs/name.h"
#include "streams/names.h"

namespace rs {
namespace {
constexpr size_t kMostShownFiles = 1024;
constexpr int64_t kNearbyReadNs = 3 * kSecond;

hydfs::SubmitAsk proposal(hydfs::EntryHead head, std::string payload = "") {
  head.length = static_cast<uint32_t>(payload.size());
  if (head.kind != hydfs::EntryKind::kCommitStage) head.digest = hash64(payload);  // The primary fills in that one.
  return {std::move(head), std::move(payload)};
}
}  // namespace

class FileRequests::FileCall final : public storage::Call {
 public:
  FileCall(FileRequests* requests, storage::Target target, storage::Service::Done done)
      : requests_(*requests),
        caller_(requests->deps_.fs.caller()),
        target_(std::move(target)),
        done_(std::move(done)) {}
  ~FileCall() override { caller_.cancel(call_); }

  void start(const storage::Create& create) {
    ask(proposal({.kind = hydfs::EntryKind::kCreate, .file = target_.id, .name = target_.name}),
        [this, may_exist = create.may_exist](const hydfs::Reply& reply) {
          const bool refused = reply.kind == hydfs::Reply::Kind::kRefused;
          if (refused && !may_exist) return finish(hydfs::refusal(reply.verdict, target_.name));
          if (refused) target_.id = {};
          start(storage::Stat{});
        });
  }

  void start(const storage::Stat&) {
    look([this](const hydfs::FileFact* file) {
      if (file == nullptr) return finish(hydfs::missing(target_.name));
      finish(storage::Info{.id = file->id, .range = {.end = file->size}});
    });
  }

  void start(const storage::ListFiles&) {
    look([this](const hydfs::FileFact* file) {
      storage::FileChanges found;
      if (file != nullptr) found.files.push_back({file->id, file->name, file->size});
      finish(std::move(found));
    });
  }

  // The first read asks the primary. After that the replica on this node is asked, if there is one.
  void start(const storage::Read& read) {
    hydfs::BytesAsk bytes{target_.id, read.offset, read.length};
    const auto shown = requests_.shown_.find(target_.id);
    if (shown != requests_.shown_.end() && read.offset + read.length <= shown->second.size)
      bytes.token = shown->second.index;
    hydfs::Host& host = requests_.deps_.fs.host();
    if (!bytes.token || !shown->second.nearby || host.replica(group()) == nullptr)
      return ask(bytes, [this](hydfs::Reply reply) { take_bytes(std::move(reply)); });
    call_ = caller_.call({0, group(), bytes}, {kNearbyReadNs, host.options().node}, [this, read](auto reply) {
      if (reply.ok() && reply->kind == hydfs::Reply::Kind::kBytes) return take_bytes(*std::move(reply));
      requests_.shown_[target_.id].nearby = false;
      start(read);
    });
  }

  void start(const storage::OpenWriter& open) {
    submit(opening(open.writer), [this](hydfs::Reply reply) {
      finish(storage::WriterState{reply.last.value, std::move(reply.text)});
    });
  }

  // A writer that was closed before refuses the opening, which leaves it closed.
  void start(const storage::CloseWriter& close) {
    ask(opening(close.writer), [this, writer = close.writer](const hydfs::Reply& opened) {
      if (opened.kind == hydfs::Reply::Kind::kRefused) return finish(storage::WriterState{});
      ask(proposal(hydfs::expiry_of(target_.id, writer.id, hydfs::WriterEpoch(writer.epoch))),
          [this, last = opened.last](const hydfs::Reply&) { finish(storage::WriterState{last.value}); });
    });
  }

  // An append of one part is one entry. Otherwise each part is staged, and one more entry commits them all.
  void start(storage::Append append) {
    using Outcome = storage::Appended::Outcome;
    const bool staged = append.part > 0 || !append.last;
    hydfs::EntryHead head = head_of(staged ? hydfs::EntryKind::kStage : hydfs::EntryKind::kAppend, append.writer);
    head.sequence = hydfs::Sequence(append.sequence);
    head.part = append.part;
    hydfs::EntryHead commit = head;
    commit.kind = hydfs::EntryKind::kCommitStage;
    ++commit.part;
    if (append.last) head.note = static_cast<uint32_t>(append.token.size());
    if (append.last) append.text += append.token;
    submit(proposal(head, std::move(append.text)), [this, commit, staged, last = append.last](const hydfs::Reply&) {
      if (!staged || !last) return finish(storage::Appended{last ? Outcome::kCommitted : Outcome::kStaged});
      submit(proposal(commit), [this](const hydfs::Reply&) { finish(storage::Appended{}); });
    });
  }

  template <class Other>
  void start(const Other&) {
    RS_CHECK(false, "check_file_request() has refused it");
  }

 private:
  using Next = std::function<void(hydfs::Reply)>;
  hydfs::GroupId group() const { return hydfs::group_of(target_.name); }

  void finish(StatusOr<storage::Reply> reply) {
    RS_CHECK(done_ != nullptr, "a call ends once");
    std::exchange(done_, nullptr)(std::move(reply));
  }

  void ask(decltype(hydfs::Ask::body) body, Next next) {
    call_ = caller_.call({0, group(), std::move(body)}, {.waits_for_room = false},
                         [this, next = std::move(next)](StatusOr<hydfs::Reply> reply) {
                           if (!reply.ok()) return finish(reply.status());
                           next(*std::move(reply));
                         });
  }

  void submit(hydfs::SubmitAsk entry, Next next) {
    ask(std::move(entry), [this, next = std::move(next)](hydfs::Reply reply) {
      if (reply.kind == hydfs::Reply::Kind::kRefused) return finish(hydfs::refusal(reply.verdict, target_.name));
      next(std::move(reply));
    });
  }

  void look(std::function<void(const hydfs::FileFact*)> found) {
    ask(hydfs::LookAsk{.name = target_.name, .exact = true},
        [this, found = std::move(found)](const hydfs::Reply& reply) {
          const bool exists = !reply.files.empty() && (target_.id == Uuid() || target_.id == reply.files[0].id);
          found(exists ? reply.files.data() : nullptr);
        });
  }

  hydfs::EntryHead head_of(hydfs::EntryKind kind, const storage::WriterId& writer) const {
    return {.kind = kind, .file = target_.id, .writer = writer.id, .epoch = hydfs::WriterEpoch(writer.epoch)};
  }

  hydfs::SubmitAsk opening(const storage::WriterId& writer) const {
    hydfs::EntryHead head = head_of(hydfs::EntryKind::kOpenWriter, writer);
    head.part = hydfs::kOfJob;
    return proposal(std::move(head));
  }

  void take_bytes(hydfs::Reply reply) {
    if (reply.kind != hydfs::Reply::Kind::kBytes) {
      requests_.shown_.erase(target_.id);
      return finish(make_error(ErrorId::kFileMissing, target_.name + " was removed while it was being read"));
    }
    if (requests_.shown_.size() >= kMostShownFiles) requests_.shown_.clear();
    Shown& shown = requests_.shown_[target_.id];
    if (reply.size > shown.size) shown = {reply.index, reply.size, shown.nearby};
    finish(storage::Bytes{std::move(reply.text)});
  }

  FileRequests& requests_;
  hydfs::Caller& caller_;
  storage::Target target_;
  storage::Service::Done done_;
  hydfs::CallId call_;
};

// The files below a name lie in all groups, so this is the operation of `fs ls`. A partial list is an error.
class FileRequests::Listing final : public storage::Call {
 public:
  Listing(FileRequests* requests, const std::string& prefix, storage::Service::Done done)
      : requests_(*requests),
        operation_(files::make_operation(requests->deps_, {.kind = FileOrder::Kind::kList, .name = prefix})),
        done_(std::move(done)) {
    requests_.listings_.insert(this);
  }
  ~Listing() override { requests_.listings_.erase(this); }

  void step() {
    FileStep step = operation_->next();
    for (; step.kind == FileStep::Kind::kFile; step = operation_->next())
      found_.files.push_back({parse_uuid(step.file.id).value_or(Uuid()), std::move(step.file.name), step.file.size});
    if (step.kind == FileStep::Kind::kNothing) return;
    requests_.listings_.erase(this);
    const storage::Service::Done done = std::move(done_);
    if (step.kind == FileStep::Kind::kProblem) return done(make_error(ErrorId::kNoQuorum, step.problem.what));
    if (!step.status.ok()) return done(step.status);
    std::ranges::sort(found_.files, {}, &storage::FileChange::name);
    done(std::move(found_));
  }

 private:
  FileRequests& requests_;
  const std::unique_ptr<FileOperation> operation_;
  storage::Service::Done done_;
  storage::FileChanges found_;
};

Status check_file_request(const storage::Request& request) {
  if (const auto* list = std::get_if<storage::ListFiles>(&request))
    return hydfs::check_name(list->name.ends_with('/') ? list->name + "x" : list->name);
  const storage::Target& target = *storage::target_of(request);
  RS_RETURN_IF_ERROR(hydfs::check_name(target.name));
  if (std::holds_alternative<storage::Stat>(request)) return Ok();
  const auto* append = std::get_if<storage::Append>(&request);
  const auto* close = std::get_if<storage::CloseWriter>(&request);
  const bool writes =
      (append != nullptr && append->writer.id != Uuid() && append->sequence > 0 && append->part < INT32_MAX) ||
      (close != nullptr && close->writer.id != Uuid() && close->writer.epoch > 0) ||
      std::holds_alternative<storage::OpenWriter>(request) || std::holds_alternative<storage::Create>(request);
  if (target.id == Uuid() || !(writes || std::holds_alternative<storage::Read>(request)))
    return make_error(ErrorId::kApiRequest,
                      "this storage request is not for a file, or lacks the file's id or a writer");
  if (!writes ||
      !(target.name.starts_with(streams::kDefinitionFolder) || target.name.starts_with(streams::kDataFolder)))
    return Ok();
  return make_error(ErrorId::kFileName, target.name + " belongs to a stream",
                    {{"next", "write to the stream instead: > stream:NAME"}});
}

std::unique_ptr<storage::Call> FileRequests::call(storage::Request request, storage::Service::Done done) {
  const auto* list = std::get_if<storage::ListFiles>(&request);
  if (list != nullptr && list->name.ends_with('/')) return std::make_unique<Listing>(this, list->name, std::move(done));
  auto call = std::make_unique<FileCall>(
      this, list != nullptr ? storage::Target{storage::Target::Kind::kFile, list->name} : *storage::target_of(request),
      std::move(done));
  std::visit([&call](auto& kind) { call->start(std::move(kind)); }, request);
  return call;
}

// The callback of one listing may destroy another.
void FileRequests::step() {
  for (Listing* listing : std::set(listings_))
    if (listings_.contains(listing)) listing->step();
}
}  // namespace rs
