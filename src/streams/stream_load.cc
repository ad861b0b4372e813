// S1: how an owner takes a stream over.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/variants.h"
#include "streams/stream.h"

namespace rs::streams {
Stream::Stream(const Deps& deps, Identity identity, uint32_t load)
    : deps_(deps),
      identity_(std::move(identity)),
      files_(&deps.fs, identity_.group),
      epoch_(files_.view().value << 32 | load),
      archive_(identity_, &files_, &deps.clock, &deps.random) {
  constexpr uint64_t kMaxDefinitionBytes = 4096;
  RS_CHECK(files_.view().value >> 32 == 0, "the epoch has room for the view number");
  files_.read(identity_.id, 0, kMaxDefinitionBytes, [this](const StatusOr<std::string>& bytes) {
    if (!bytes.ok() || !files_.still_serves()) return fail(bytes.status());
    const std::optional<Definition> definition = decode_definition(*bytes);
    if (!definition || definition->id != identity_.id || definition->partitions > storage::kMaxPartitions)
      return fail_as_damaged("its definition is malformed");
    partitions_ = definition->partitions;
    list_journals(*definition);
  });
}

void Stream::list_journals(const Definition& definition) {
  std::vector<DataFile> journals;
  for (const DataFile& file : files_.list(data_prefix(identity_.id))) {
    if (file.name.segment || file.id != journal_id(identity_.id, file.name.number)) continue;
    // A journal before a gap has its segment, and only its deletion has failed.
    if (!journals.empty() && journals.back().name.number + 1 != file.name.number) journals.clear();
    journals.push_back(file);
  }
  const uint64_t newest = journals.empty() ? 0 : journals.back().name.number;
  if (files_.table().is_deleted(journal_id(identity_.id, newest + 1), files_.commit()))
    return fail_as_damaged("its newest journal was deleted");
  ledger_.emplace(Checkpoint{.retention = definition.retention});
  if (journals.empty()) return finish_load(0);
  open_journal(newest, [this, journals](const hydfs::Opened& opened) {
    size_.appends = opened.last.value;
    files_.read_at_least(opened.index);
    read_journal(journals, 0);
  });
}

void Stream::read_journal(std::vector<DataFile> files, size_t next) {
  if (!files_.still_serves()) return fail(Ok());
  if (next == files.size()) return finish_load(files.back().name.number);
  const DataFile file = files[next];
  const uint64_t end = broken(Variant::kStreamJournalNotFenced) ? file.size : UINT64_MAX;
  files_.read(file.id, 0, end, [this, file, next, files = std::move(files)](const StatusOr<std::string>& bytes) {
    if (!bytes.ok()) return fail(bytes.status());
    const bool awaits_checkpoint = bytes->empty() && next + 1 == files.size() && (sealed_ || file.name.number == 1);
    if (!awaits_checkpoint && !adopt_journal(file, *bytes))
      return fail_as_damaged(absl::StrCat("its journal ", file.name.number, " is malformed"));
    read_journal(files, next + 1);
  });
}

bool Stream::adopt_journal(const DataFile& file, const std::string& bytes) {
  std::optional<Replayed> replayed = replay(file.name.number, bytes);
  if (!replayed || (!journals_.empty() && replayed->journal.bounds().first != ledger_->end())) return false;
  ledger_ = std::move(replayed->ledger);
  journals_.push_back(std::move(replayed->journal));
  newest_ns_ = std::max(newest_ns_, journals_.back().bounds().newest_ns);
  size_.checkpoint_bytes = replayed->checkpoint_bytes;
  size_.record_bytes = bytes.size() - replayed->checkpoint_bytes;
  sealed_ = replayed->sealed;
  checkpointed_ = file.name.number;
  return true;
}

void Stream::finish_load(uint64_t newest) {
  RS_CHECK(phase_ == Phase::kLoading, "a stream is loaded once");
  if (journals_.empty() || sealed_) begin_journal();
  unfenced_ = journals_.back().number() != newest;
  archive_.load(journals_.front());
  if (!archive_.segments().empty()) newest_ns_ = std::max(newest_ns_, archive_.segments().back().bounds.newest_ns);
  committed_ = {ledger_->end(), ledger_->end_line(), newest_ns_, ledger_->retention()};
  if (!batches_.empty()) batches_.back().after = committed_;
  phase_ = Phase::kServing;
}

// The next step() stops the stream: this may run inside a callback of the writer, which must not be destroyed there.
// `why` is OK if the view has ended.
void Stream::fail(const Status& why) {
  constexpr int64_t kReloadNs = 100 * kMillisecond, kDamagedReloadNs = 60 * kSecond;
  if (phase_ == Phase::kFailed) return;
  phase_ = Phase::kFailed;
  failure_ = why;
  reload_ns_ = deps_.clock.now_ns() + (error_id(why) == ErrorId::kStreamDamaged ? kDamagedReloadNs : kReloadNs);
  if (!why.ok())
    log_event(LogLevel::kWarn, "stream will be reloaded",
              {{"stream", identity_.name}, {"reason", report_of(why).message}});
}

void Stream::fail_as_damaged(const std::string& what) {
  fail(make_error(ErrorId::kStreamDamaged, absl::StrCat("the stream ", identity_.name, " is damaged: ", what),
                  {{"name", identity_.name}, {"where", data_prefix(identity_.id)}}));
}
}  // namespace rs::streams
