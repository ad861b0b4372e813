#include "streams/ledger.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/variants.h"

namespace rs::streams {
KeyTable::KeyTable(int64_t lifetime_ns, const std::vector<KeyRow>& rows) : lifetime_ns_(lifetime_ns) {
  for (const KeyRow& row : rows) add(row);
}

const Receipt* KeyTable::find(const Uuid& key) const {
  const auto found = rows_.find(key);
  return found == rows_.end() ? nullptr : &found->second.receipt;
}

void KeyTable::add(const KeyRow& row) {
  if (rows_.emplace(row.key, row).second) order_.push_back(row.key);
  if (order_.size() > kMaxKeys) drop_oldest();
}

void KeyTable::expire(int64_t now_ns) {
  while (!order_.empty() && rows_.at(order_.front()).time_ns < now_ns - lifetime_ns_) drop_oldest();
}

void KeyTable::drop_oldest() {
  RS_CHECK(!order_.empty() && order_.size() == rows_.size(), "each key has one place in the order");
  rows_.erase(order_.front());
  order_.pop_front();
}

std::vector<KeyRow> KeyTable::rows() const {
  std::vector<KeyRow> rows;
  rows.reserve(order_.size());
  for (const Uuid& key : order_) rows.push_back(rows_.at(key));
  return rows;
}

Ledger::Ledger(Checkpoint checkpoint)
    : end_(checkpoint.end),
      end_line_(checkpoint.end_line),
      time_ns_(std::max<int64_t>(checkpoint.time_ns, 0)),
      retention_(checkpoint.retention),
      keys_(kKeyLifetimeNs, checkpoint.keys),
      uploads_(kUploadLifetimeNs, checkpoint.uploads) {
  for (WriterRow& row : checkpoint.writers) writers_.emplace(Uuid(row.writer.id), std::move(row));
  for (const PartitionRow& row : checkpoint.partitions) partitions_.emplace(row.label, row);
}

int64_t Ledger::advance(int64_t wall_ns) {
  time_ns_ = std::max(time_ns_, wall_ns);
  keys_.expire(time_ns_);
  uploads_.expire(time_ns_);
  return time_ns_;
}

void Ledger::apply(const Record& record) {
  RS_CHECK(!std::holds_alternative<Checkpoint>(record), "a checkpoint makes a new ledger");
  if (const auto* lines = std::get_if<Lines>(&record)) apply_lines(*lines);
  if (const auto* set = std::get_if<RetentionSet>(&record)) retention_ = set->retention;
  if (const auto* opened = std::get_if<WriterOpened>(&record)) {
    WriterRow& row = writers_[opened->writer.id];
    row.writer = opened->writer;
    row.temporary = opened->temporary;
    row.label = opened->label;
    row.active_ns = advance(opened->time_ns);
  }
  if (const auto* closed = std::get_if<WriterClosed>(&record)) {
    WriterRow& row = writers_[closed->writer.id];
    row = {closed->writer, row.temporary, true, advance(closed->time_ns), row.sequence};
  }
}

void Ledger::apply_lines(const Lines& lines) {
  const int64_t now_ns = advance(lines.time_ns);
  const Receipt receipt{lines.digest, end_, lines.bytes, lines.lines};
  end_ += lines.bytes;
  end_line_ += lines.lines;
  if (lines.key != Uuid()) keys_.add({lines.key, now_ns, receipt});
  if (lines.upload != Uuid()) uploads_.add({lines.upload, now_ns, receipt});
  if (const auto found = writers_.find(lines.writer); found != writers_.end()) {
    WriterRow& row = found->second;
    row.active_ns = now_ns;
    row.sequence = lines.sequence;
    row.receipt = receipt;
    row.token = lines.token;
  }
  if (partitions_.size() >= kMaxPartitions && !partitions_.contains(lines.label))
    partitions_.erase(std::ranges::min_element(partitions_, {}, [](const auto& p) { return p.second.last_append_ns; }));
  PartitionRow& partition = partitions_[lines.label];
  partition = {lines.label, now_ns, lines.watermark_ns ? lines.watermark_ns : partition.watermark_ns};
}

Checkpoint Ledger::checkpoint() {
  std::erase_if(writers_, [this](const auto& entry) {
    const WriterRow& row = entry.second;
    const int64_t idle_ns = time_ns_ - row.active_ns;
    return (row.temporary && idle_ns > kKeyLifetimeNs) || (row.closed && idle_ns > kClosedWriterLifetimeNs);
  });
  Checkpoint checkpoint{.end = end_, .end_line = end_line_, .time_ns = time_ns_, .retention = retention_};
  for (const auto& [id, row] : writers_)
    if (!broken(Variant::kStreamForgetsWriters)) checkpoint.writers.push_back(row);
  if (!broken(Variant::kStreamForgetsKeys)) checkpoint.keys = keys_.rows();
  checkpoint.uploads = uploads_.rows();
  for (const auto& [label, row] : partitions_) checkpoint.partitions.push_back(row);
  return checkpoint;
}

const WriterRow* Ledger::writer(const Uuid& id) const {
  const auto found = writers_.find(id);
  return found == writers_.end() ? nullptr : &found->second;
}

std::vector<storage::WriterInfo> Ledger::partitions() const {
  std::vector<storage::WriterInfo> all;
  all.reserve(partitions_.size());
  for (const auto& [label, row] : partitions_) all.push_back({label, row.last_append_ns, row.watermark_ns});
  std::ranges::stable_sort(all, std::greater(), &storage::WriterInfo::last_append_ns);
  return all;
}
}  // namespace rs::streams
