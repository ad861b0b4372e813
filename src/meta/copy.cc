#include "meta/copy.h"

#include "base/check.h"
#include "base/log.h"

namespace rs::io {
namespace {
constexpr MetaTableLimits kCopyLimits{.bytes = SIZE_MAX, .history_changes = 0};  // The store itself has the bounds.
}

StatusOr<std::unique_ptr<MetaCopy>> MetaCopy::open(const std::string& folder, const Deps& deps) {
  RS_CHECK(deps.wake, "changes wait until they are durable");
  const MetaJournalOptions options{folder, size_t{256} << 10, kCopyLimits, deps.space, "/meta-copy"};
  StatusOr<MetaJournal::Recovered> found = MetaJournal::recover(options, deps.directory);
  if (absl::IsDataLoss(found.status())) {
    log_event(LogLevel::kError, "meta store copy is damaged; recreating it");
    RS_RETURN_IF_ERROR(deps.directory->remove(folder + options.name));
    found = MetaJournal::recover(options, deps.directory);
  }
  if (!found.ok()) return found.status();
  std::unique_ptr<MetaCopy> copy(new MetaCopy(deps.runner));
  for (const MetaEntry& entry : found->table.below("")) copy->keys_[entry.key] = entry;
  copy->journal_ = std::move(found->journal);
  copy->journal_->wake = deps.wake;
  deps.runner->start(copy->journal_.get(), "meta copy");
  return copy;
}

void MetaCopy::apply(const std::vector<MetaWrite>& writes) {
  MetaCommands commands;
  for (const MetaWrite& write : writes) {
    RS_CHECK(write.lease.value == 0, "a copy has no leases");
    const MetaTransaction one{{}, {write}};
    if (!check_bounds(one, MetaBounds::kOfCaller).ok()) continue;  // No node has written this key of an etcd.
    commands.add(one);
    if (write.value)
      keys_[write.key] = {write.key, *write.value, {}};
    else
      keys_.erase(write.key);
  }
  if (commands.empty() || !journal_->status().ok()) return;
  journal_->append(commands.take());
  if (durable() >= replaced_ && journal_->wants_table()) {
    MetaTable table(kCopyLimits);
    for (const auto& [key, entry] : keys_)
      RS_CHECK(table.transact({{}, {{key, entry.value, {}}}}).ok(), "a table without bounds takes every key");
    replaced_ = journal_->replace(table);
  }
  runner_.wake(journal_.get());
}

Status MetaCopy::health() const {
  return journal_->waits_for_room() ? absl::ResourceExhaustedError("the disk is full") : journal_->status();
}

void MetaCopy::retry() {
  if (journal_->waits_for_room()) runner_.wake(journal_.get());
}

void MetaCopy::close() {
  journal_->close();
  runner_.wake(journal_.get());
}
}  // namespace rs::io
