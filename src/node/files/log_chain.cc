#include "node/files/log_chain.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "hydfs/name.h"

namespace rs::files {
namespace {
constexpr uint8_t kFormat = 1;
constexpr uint64_t kPartBytes = 1u << 20;  // The records of a shorter file are handed over with the next ones.

Status damaged(const std::string& name, const std::string& what) {
  return make_error(ErrorId::kDataLoss, absl::StrCat("the log ", name, " is damaged: ", what), {{"where", name}});
}
}  // namespace

LogChain::LogChain(const Deps& deps, LogChainOptions options, LogEvents events)
    : deps_(deps), options_(std::move(options)), events_(std::move(events)), calls_(deps, kJobPatienceMs) {}

std::string LogChain::name_of(const Uuid& file) const {
  const auto adopted = adopted_.find(file);
  return adopted != adopted_.end() ? adopted->second : absl::StrCat(options_.name, "/", uuid_text(file));
}

std::unique_ptr<hydfs::Writer> LogChain::writer_of(const std::string& name, const Uuid& file) {
  hydfs::WriterOptions options{.name = name, .file = file, .writer = derived_uuid(options_.name)};
  options.epoch = hydfs::WriterEpoch(options_.writer.value);
  options.owner = hydfs::kOfJob;
  options.ensures = true;
  options.patience_ns = hydfs::kAsLongAsItTakes;
  return std::make_unique<hydfs::Writer>(&deps_.fs.caller(), std::move(options), [this] { moved(); });
}

void LogChain::moved() {
  for (const auto& writer : {root_.get(), last_.get()})
    if (writer != nullptr && !writer->status().ok()) return fail(writer->status());
  pump();
}

void LogChain::fail(const Status& why) {
  ready_ = false;
  if (!std::exchange(failed_, true)) events_.failed(why);
}

// Who was replaced finds files gone and others longer: that is no damage, and the root says which it is.
void LogChain::fail_as_writer(const Status& why) {
  save([this, why] { fail(why); });
}

// ------------------------------------------------------------------------------------------------ the chain

std::string LogChain::encode() const {
  std::string note(1, static_cast<char>(kFormat));
  put_varint(&note, segments_.size());
  for (const Segment& segment : segments_) put_uuid(&note, segment.file), put_varint(&note, segment.first);
  put_varint(&note, doomed_.size());
  for (const Uuid& file : doomed_) put_uuid(&note, file);
  put_varint(&note, needed_);
  for (const auto& [file, name] : adopted_) {
    if (!doomed_.contains(file) && std::ranges::count(segments_, file, &Segment::file) == 0) continue;
    put_uuid(&note, file);
    put_string(&note, name);
  }
  return note;
}

// The id of the first file is known without a note. It is one with which the file lies in the group of the root: so a
// new log makes one group wait for its first view, and not two.
Uuid LogChain::first_file() const {
  for (uint32_t tries = 0;; ++tries) {
    const Uuid file = derived_uuid(absl::StrCat(options_.name, "/", tries));
    if (hydfs::group_of(name_of(file)) == hydfs::group_of(options_.name)) return file;
  }
}

bool LogChain::decode(std::string_view note) {
  if (note.empty()) {
    segments_.push_back({first_file()});
    return true;
  }
  ByteReader in(note);
  bool ok = in.fixed<uint8_t>() == kFormat;
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Uuid file = take_uuid(&in);
    segments_.push_back({file, in.varint()});
    ok = ok && (segments_.size() == 1 || segments_[segments_.size() - 2].first < segments_.back().first);
  }
  for (uint64_t left = in.varint(); left > 0 && in.ok(); --left) doomed_.insert(take_uuid(&in));
  needed_ = in.done() ? 1 : in.varint();  // a root that was written before it had this field
  while (in.ok() && !in.done()) {
    const Uuid file = take_uuid(&in);
    adopted_[file] = in.string();
  }
  return ok && in.ok() && in.done() && !segments_.empty();
}

// The root's last note is the chain. Each one replaces the one before; a fenced writer has written its last.
void LogChain::save(std::function<void()> then) {
  root_->append({}, encode(), [then = std::move(then)](const StatusOr<hydfs::Written>& written) {
    if (written.ok()) then();
  });
}

void LogChain::open_root(std::function<void()> then) {
  RS_CHECK(root_ == nullptr, "a chain is opened once");
  root_ = writer_of(options_.name, derived_uuid(options_.name));
  root_->open([this, then = std::move(then)](const StatusOr<hydfs::Opened>& opened) {
    if (!opened.ok()) return;
    is_new_ = opened->note.empty();
    if (!decode(opened->note)) return fail(damaged(options_.name, "its list of files is malformed"));
    then();
  });
}

void LogChain::begin(std::function<void(TakeExtents)> inherit) {
  open_root([this, inherit = std::move(inherit)] {
    inherit&& is_new_ ? inherit(std::bind_front(&LogChain::take_over, this)) : open_last();
  });
}

// A file has no positions in it, so it can follow any other. The note comes before the first record of this log.
void LogChain::take_over(const std::vector<LogExtent>& logs) {
  segments_.clear();
  needed_ = logs.at(0).needed;
  uint64_t next = logs[0].files.at(0).first;
  for (const LogExtent& log : logs) {
    for (size_t i = 0; i < log.files.size(); ++i) {
      const LogFile& file = log.files[i];
      const uint64_t records = (i + 1 < log.files.size() ? log.files[i + 1].first : log.end) - file.first;
      adopted_[file.id] = file.name;
      records > 0 ? segments_.push_back({file.id, next}) : void(doomed_.insert(file.id));
      next += records;
    }
  }
  segments_.push_back({first_file(), next});
  save([this] { open_last(); });
}

std::vector<LogFile> LogChain::files() const {
  std::vector<LogFile> files;
  files.reserve(segments_.size());
  for (const Segment& segment : segments_) files.push_back({name_of(segment.file), segment.file, segment.first});
  return files;
}

void LogChain::list(std::function<void(std::vector<LogFile>, uint64_t)> done) {
  open_root([this, done = std::move(done)] { done(files(), needed_); });
}

void LogChain::seal(std::function<void(LogExtent)> done) {
  open_root([this, done = std::move(done)] {
    last_ = writer_of(name_of(segments_.back().file), segments_.back().file);
    last_->open([this, done](const StatusOr<hydfs::Opened>& opened) {
      if (opened.ok()) done({files(), needed_, segments_.back().first + opened->last.value});
    });
  });
}

void LogChain::adopt(std::vector<LogFile> files, uint64_t end, std::function<void()> done) {
  RS_CHECK(!files.empty() && files.back().first < end, "each file has a record");
  open_root([this, files = std::move(files), end, done = std::move(done)] {
    segments_.clear();
    for (const LogFile& file : files) {
      segments_.push_back({file.id, file.first});
      adopted_[file.id] = file.name;
    }
    segments_.push_back({first_file(), end});
    save(done);
  });
}

// Later files lie in the group of the root too. Another group might have no view yet, and the task would stop while the
// meta store is away.
Uuid LogChain::next_file() const {
  for (;;) {
    const Uuid file = new_uuid(deps_.random);
    if (hydfs::group_of(name_of(file)) == hydfs::group_of(options_.name) || broken(Variant::kLogInNewGroup))
      return file;
  }
}

// A file is named before it is made, and all before it is committed: no other order leaves nothing behind.
void LogChain::extend() {
  RS_CHECK(under_way_ == 0, "the records of the last file are committed");
  ready_ = false;
  segments_.push_back({next_file(), given_ + 1});
  save([this] { open_last(); });
}

void LogChain::open_last() {
  RS_CHECK(!segments_.empty(), "a chain has a last file");
  const Uuid file = segments_.back().file;
  last_ = writer_of(name_of(file), file);
  last_->open([this](const StatusOr<hydfs::Opened>& opened) {
    if (!opened.ok()) return;
    last_records_ = opened->last.value;
    bytes_ = 0;
    const bool is_empty = segments_.size() == 1 && last_records_ == 0;
    if (!read_) return read(is_empty || options_.skips_records ? segments_.size() : 0);
    ready_ = true;
  });
}

void LogChain::trim(uint64_t before) {
  needed_ = std::max(needed_, before);
  size_t gone = 0;
  while (gone + 1 < segments_.size() && segments_[gone + 1].first <= before) doomed_.insert(segments_[gone++].file);
  if (gone == 0) return;
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<int64_t>(gone));
  save([this] { remove_doomed(); });
}

// What was named as trimmed stays so, whoever deletes it.
void LogChain::remove_doomed() {
  for (const Uuid& file : doomed_) remove_file(name_of(file), file, [this, file] { doomed_.erase(file); });
}

void LogChain::remove_file(const std::string& name, const Uuid& file, std::function<void()> done) {
  calls_.remove(name, file, [done = std::move(done)](const StatusOr<hydfs::Reply>& reply) {
    if (reply.ok()) done();
  });
}

// The task may be about to make this file. An id that was never there is not refused, so it is made before it goes.
void LogChain::make_and_remove(const Uuid& file, std::function<void()> done) {
  const std::string name = name_of(file);
  hydfs::EntryHead empty = hydfs::deletion_of(file);
  empty.kind = hydfs::EntryKind::kCreate;
  empty.name = name;
  calls_.call({0, hydfs::group_of(name), hydfs::SubmitAsk{std::move(empty), nullptr}},
              [this, name, file, done = std::move(done)](const auto&) { remove_file(name, file, done); });
}

// The root goes last, for it names the others. Its id is never used again, so nobody makes the log anew.
void LogChain::remove(std::function<void()> done, bool taken_over) {
  const Uuid root = derived_uuid(options_.name);
  const auto remove_root = [this, root, done = std::move(done)] { remove_file(options_.name, root, done); };
  root_ = writer_of(options_.name, root);
  root_->open([this, remove_root, taken_over](const StatusOr<hydfs::Opened>& opened) {
    if (!opened.ok()) return;
    if (!decode(opened->note) || taken_over) segments_.clear();
    for (const Segment& segment : segments_) doomed_.insert(segment.file);
    if (doomed_.empty()) return remove_root();
    const auto left = std::make_shared<size_t>(doomed_.size());  // shared by the callbacks
    for (const Uuid& file : doomed_) {
      make_and_remove(file, [left, remove_root] {
        if (--*left == 0) remove_root();
      });
    }
  });
}

// ------------------------------------------------------------------------------------------------ reading

void LogChain::read(size_t segment) {
  if (segment == segments_.size()) {
    given_ = segments_.back().first + last_records_ - 1;
    ready_ = read_ = true;
    if (!doomed_.empty()) remove_doomed();
    return events_.opened(std::exchange(contents_, {}), given_);
  }
  const std::string name = name_of(segments_[segment].file);
  hydfs::BytesAsk ask{segments_[segment].file, content_.size(), hydfs::kMaxPayloadBytes, token_, false};
  calls_.call({0, hydfs::group_of(name), ask}, [this, segment, name](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return fail(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kBytes) return fail_as_writer(damaged(name, "the file no longer exists"));
    token_ = reply->index;  // H10: the first piece was asked of the primary, the others are shown at least that
    content_ += reply->text;
    if (content_.size() < reply->size) return read(segment);
    if (const Status taken = take_records(segment, content_); !taken.ok()) return fail_as_writer(taken);
    bytes_ = content_.size();
    content_.clear();
    token_.reset();
    const bool hands_over = events_.partly_read && bytes_ >= kPartBytes && segment + 1 < segments_.size();
    if (!hands_over || events_.partly_read(std::exchange(contents_, {}))) return read(segment + 1);
    paused_ = segment + 1;
  });
}

void LogChain::read_on() {
  if (const std::optional<size_t> segment = std::exchange(paused_, std::nullopt)) read(*segment);
}

Status LogChain::take_records(size_t segment, std::string_view content) {
  const bool last = segment + 1 == segments_.size();
  const uint64_t first = segments_[segment].first;
  const uint64_t end = last ? first + last_records_ : segments_[segment + 1].first;
  ByteReader in(content);
  uint64_t position = first;
  // What was trimmed is left out: the file may begin within a snapshot, of which the first records are gone.
  for (; !in.done() && in.ok(); ++position)
    if (const std::string_view record = in.string(); position >= needed_)
      contents_.records.push_back({position, std::string(record)});
  if (in.ok() && position == end) return Ok();
  return damaged(name_of(segments_[segment].file), absl::StrCat("its records end at ", position, " instead of ", end));
}

// ------------------------------------------------------------------------------------------------ appending

void LogChain::append(std::string record) {
  std::string framed;
  framed.reserve(record.size() + 5);
  put_string(&framed, record);
  queue_.push_back(std::move(framed));
  pump();
}

void LogChain::pump() {
  while (ready_ && !queue_.empty()) {
    if (bytes_ >= options_.segment_bytes || given_ + 1 - segments_.back().first >= options_.segment_records) {
      if (under_way_ == 0) extend();
      return;
    }
    auto record = std::make_shared<const std::string>(std::move(queue_.front()));
    queue_.pop_front();
    bytes_ += record->size();
    ++under_way_;
    last_->append({std::move(record)}, "", [this, position = ++given_](const StatusOr<hydfs::Written>& written) {
      --under_way_;
      if (written.ok() && !failed_) events_.durable(position);  // and all before it: they stand in one order
    });
  }
}
}  // namespace rs::files
