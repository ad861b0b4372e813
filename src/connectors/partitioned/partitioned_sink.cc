#include "connectors/partitioned/partitioned_sink.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/append_position.h"
#include "connectors/partitioned/partitioning.h"
#include "connectors/storage_sink.h"
#include "engine/log/task_log.h"

namespace rs {
namespace {
constexpr size_t kActivePartitions = 64;  // Files with requests in flight.
constexpr size_t kIdlePartitions = 1024;  // Files that stay open although they have nothing to append.

// The appends to one file, in the order of their epochs.
class PartitionFile {
 public:
  PartitionFile(const SinkContext& context, std::string name, const std::string& header)
      : context_(context), name_(std::move(name)), packing_(packing_of_name(name_)), header_(header) {
    context_.last_token = &last_token_;
  }

  void add(AppendPosition position, std::string lines) {
    RS_CHECK(epochs_.empty() || epochs_.back().position < position, "appends come in order");
    if (packing_ != Packing::kNone) lines = pack(packing_, lines);
    epochs_.push_back({position, std::make_shared<const std::string>(std::move(lines))});
  }
  std::optional<AppendPosition> oldest_uncommitted() const {
    return epochs_.empty() ? std::nullopt : std::optional(epochs_.front().position);
  }

  Status step() {
    if (!sink_) RS_RETURN_IF_ERROR(create());
    if (reading_header_) RS_RETURN_IF_ERROR(check_header());
    if (!sink_ || reading_header_) return Ok();
    if (const Status status = sink_->status(); !status.ok()) return absl::IsUnavailable(status) ? Ok() : status;
    const AppendPosition present = AppendPosition::decode(last_token_);
    while (!epochs_.empty() && epochs_.front().position <= present) epochs_.pop_front();
    for (Pending& pending : epochs_) {
      if (!pending.lines) continue;
      sink_->append(pending.position.encode(), {std::exchange(pending.lines, nullptr)});
    }
    for (const uint64_t committed = sink_->committed(); committed_ < committed; ++committed_) epochs_.pop_front();
    return Ok();
  }

 private:
  struct Pending {
    AppendPosition position;
    std::shared_ptr<const std::string> lines;  // Null once they have been passed to sink_.
  };

  Status create() {
    storage::Target target{storage::Target::Kind::kFile, name_};
    if (!creating_) {
      std::string seed;
      put_uuid(&seed, context_.writer.id);
      target.id = derived_uuid(absl::StrCat(seed, context_.writer.epoch, name_));
      creating_ = context_.storage->send(storage::Create{.target = target, .may_exist = true}, context_.woken);
    }
    const std::optional<StatusOr<storage::Info>> file = take_reply<storage::Info>(&creating_);
    if (!file) return Ok();
    RS_RETURN_IF_ERROR(file->status());
    target.id = (*file)->id;
    const uint64_t size = (*file)->range.end;
    const uint64_t wanted = packing_ == Packing::kNone ? header_.size() : 2 * header_.size() + kSignatureBytes;
    const auto length = static_cast<uint32_t>(std::min<uint64_t>({size, wanted, storage::kMaxTextBytes}));
    if (length > 0) reading_header_ = context_.storage->send(storage::Read{target, 0, length}, context_.woken);
    sink_ = std::make_unique<StorageSink>(context_, std::move(target),
                                          size == 0 && !header_.empty() ? pack(packing_, header_) : "");
    return Ok();
  }

  // Rows that were appended under another job's header would be read as its columns.
  Status check_header() {
    const std::optional<StatusOr<storage::Bytes>> head = take_reply<storage::Bytes>(&reading_header_);
    if (!head) return Ok();
    RS_RETURN_IF_ERROR(head->status());
    if (packing_ != Packing::kNone && packing_of((*head)->text) != packing_)
      return other_packing("hydfs:" + name_, packing_);
    if (header_.starts_with(unpack_beginning(packing_, (*head)->text, header_.size()))) return Ok();
    return make_error(ErrorId::kFileExists, "hydfs:" + name_ + " already exists, and has other columns",
                      {{"next", "write to another prefix, or remove the file with rainstorm fs rm"}});
  }

  SinkContext context_;
  const std::string name_;
  const Packing packing_;
  const std::string& header_;
  std::string last_token_;
  std::unique_ptr<PendingReply> creating_, reading_header_;
  std::unique_ptr<StorageSink> sink_;
  std::deque<Pending> epochs_;
  uint64_t committed_ = 0;
};

class PartitionedSink final : public Sink {
 public:
  PartitionedSink(SinkContext context, const StatusOr<Partitioning>& partitioning)
      : context_(std::move(context)), lines_(partitioning.value_or(Partitioning())), status_(partitioning.status()) {}

  bool keeps_tokens() const override { return false; }
  uint64_t most_append_bytes() const override { return kDistributedAppendBytes; }
  bool is_congested() override { return appended_bytes_ > 2 * kDistributedAppendBytes; }
  void write(Bytes bytes) override {
    for (const auto& piece : bytes)
      if (status_.ok()) status_ = lines_.add(*piece);
  }
  void drop() override { lines_.take(); }

  void append(std::string token, Bytes bytes) override {
    write(std::move(bytes));
    const StatusOr<TokenRecord> record = decode_token(token);
    status_.Update(record.status());
    if (!status_.ok()) return;
    appended_.emplace_back(AppendPosition::of(*record), lines_.bytes());
    appended_bytes_ += lines_.bytes();
    for (auto& [name, lines] : lines_.take())
      files_.try_emplace(name, context_, context_.spec.path + name, lines_.header())
          .first->second.add(appended_.back().first, std::move(lines));
    advance();
  }

  uint64_t committed() override {
    advance();
    return committed_;
  }
  Status status() override {
    advance();
    return status_;
  }

 private:
  void advance() {
    if (appended_.empty()) return;
    AppendPosition oldest{UINT64_MAX};
    size_t active = 0;
    for (auto& [name, file] : files_) {
      if (status_.ok() && active < kActivePartitions && file.oldest_uncommitted()) status_ = file.step();
      if (const std::optional<AppendPosition> position = file.oldest_uncommitted()) {
        oldest = std::min(oldest, *position);
        ++active;
      }
    }
    for (; status_.ok() && !appended_.empty() && appended_.front().first < oldest; ++committed_) {
      appended_bytes_ -= appended_.front().second;
      appended_.pop_front();
    }
    if (files_.size() - active > kIdlePartitions)
      std::erase_if(files_, [](const auto& file) { return !file.second.oldest_uncommitted(); });
  }

  const SinkContext context_;
  PartitionedLines lines_;
  Status status_;
  std::map<std::string, PartitionFile> files_;
  std::deque<std::pair<AppendPosition, uint64_t>> appended_;  // Not yet committed in all files, with their sizes.
  uint64_t appended_bytes_ = 0;
  uint64_t committed_ = 0;
};
}  // namespace

std::unique_ptr<Sink> open_partitioned_sink(const SinkContext& context) {
  return std::make_unique<PartitionedSink>(context, decode_partitioning(context.spec.partitioning));
}
}  // namespace rs
