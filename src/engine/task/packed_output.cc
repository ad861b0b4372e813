#include "engine/task/packed_output.h"

#include <utility>

#include "base/check.h"
#include "base/rules.h"

namespace rs {
namespace {
// An append is in the file whole or not at all, so a replay may compress its lines differently.
class PackedSink final : public Sink {
 public:
  PackedSink(Packing packing, std::unique_ptr<Sink> file, const std::string* last_token, Spool* spool)
      : packing_(packing), file_(std::move(file)), last_token_(last_token), spool_(*spool) {
    RS_CHECK(file_->keeps_tokens() && file_->most_append_bytes() == UINT64_MAX, "an epoch is one append to a file");
  }

  void write(Bytes bytes) override {
    RS_CHECK(last_token_ == nullptr, "nothing is written before the file is open");
    for (const auto& text : bytes) {
      packer_->add(*text, &packed_);
      if (packed_.size() >= kChunkBytes) pass_on();
    }
  }
  void drop() override {
    packer_ = make_packer(packing_);
    packed_.clear();
    file_->drop();
  }
  void append(std::string token, Bytes bytes) override {
    write(std::move(bytes));
    packer_->finish(&packed_);
    pass_on();
    if (failure_.ok()) file_->append(std::move(token), {});
  }
  bool is_congested() override { return file_->is_congested(); }
  uint64_t committed() override { return file_->committed() - own_appends_; }
  int64_t step() override { return file_->step(); }

  Status status() override {
    RS_RETURN_IF_ERROR(file_->status());
    if (last_token_ != nullptr && std::exchange(last_token_, nullptr)->empty()) {
      append("", {});
      own_appends_ = 1;
    }
    RS_RETURN_IF_ERROR(failure_);
    return file_->committed() < own_appends_ ? absl::UnavailableError("the output is being begun") : Ok();
  }

 private:
  // A sink that holds an epoch until its end leaves spooled bytes on disk.
  void pass_on() {
    RS_CHECK(!packed_.empty(), "even the end of a member has bytes");
    failure_.Update(file_->write_stored(spool_.keep(std::make_shared<const std::string>(std::exchange(packed_, {})))));
  }

  const Packing packing_;
  const std::unique_ptr<Sink> file_;
  const std::string* last_token_;  // Null once the file is open.
  Spool& spool_;
  std::unique_ptr<Packer> packer_ = make_packer(packing_);
  std::string packed_;  // Not yet passed to file_.
  uint64_t own_appends_ = 0;
  Status failure_;
};
}  // namespace

Packing packing_of_sink(const SinkSpecPhysical& sink, const Rules& rules) {
  const bool is_file = sink.mode != SinkMode::kToken || sink.connector == "hydfs";
  const bool is_text_file = is_file && sink.partitioning.empty() && sink.parquet.empty();
  return rules.compresses_by_name && is_text_file ? packing_of_name(sink.path) : Packing::kNone;
}

std::unique_ptr<Sink> with_packing(Packing packing, std::unique_ptr<Sink> file, const std::string* last_token,
                                   Spool* spool) {
  if (packing == Packing::kNone) return file;
  return std::make_unique<PackedSink>(packing, std::move(file), last_token, spool);
}
}  // namespace rs
