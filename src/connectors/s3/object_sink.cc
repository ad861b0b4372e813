#include "connectors/s3/object_sink.h"

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "connectors/s3/uploader.h"

namespace rs::s3 {
namespace {
class ObjectSink final : public Sink {
 public:
  explicit ObjectSink(const ExternalSinkContext& context)
      : format_(format_of(context, true)),
        woken_(context.woken),
        client_(context.access, context.end.url, Backoff(context.clock, context.waits), context.woken) {}

  bool keeps_tokens() const override { return false; }
  void set_objects(uint64_t first_number, uint64_t object_bytes) override {
    seal_ = {.sequence = first_number, .object_bytes = object_bytes};
  }
  void write(Bytes bytes) override {
    for (auto& piece : bytes) chunks_.push_back(std::make_shared<BytesInMemory>(std::move(piece)));
  }
  Status write_stored(const StoredPtr& bytes) override {
    chunks_.push_back(bytes);
    return Ok();
  }
  void drop() override { chunks_.clear(); }
  void append(std::string /*token*/, Bytes bytes) override {
    RS_CHECK(!uploader_, "one seal is uploaded at a time");
    write(std::move(bytes));
    uploader_.emplace(&client_, &format_, seal_, std::exchange(chunks_, {}));
  }
  uint64_t committed() override { return committed_; }
  Status status() override { return status_; }

  int64_t step() override {
    if (!uploader_) return kNever;
    const StatusOr<Uploader::Progress> progress = uploader_->step();
    status_ = progress.status();
    if (progress.ok() && *progress == Uploader::Progress::kAgain) woken_();
    if (progress.ok() && *progress != Uploader::Progress::kDone) return kNever;
    committed_ += progress.ok() ? 1 : 0;
    uploader_.reset();
    return kNever;
  }

 private:
  const ObjectFormat format_;
  const std::function<void()> woken_;
  Client client_;
  SealRecord seal_;
  std::deque<StoredPtr> chunks_;
  std::optional<Uploader> uploader_;
  Status status_;
  uint64_t committed_ = 0;
};
}  // namespace

std::unique_ptr<Sink> open_object_sink(const ExternalSinkContext& context) {
  return std::make_unique<ObjectSink>(context);
}
}  // namespace rs::s3
