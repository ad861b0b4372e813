#include "embedded/journal/null_log.h"

#include "base/check.h"

namespace rs {
namespace {
class NullLog final : public Log {
 public:
  uint64_t append(std::string record) override {
    RS_CHECK(record.size() <= kMaxRecordBytes, "the task frames what is larger");
    return ++end_;
  }
  uint64_t durable_end() override { return end_; }
  Status status() override { return Ok(); }
  void trim(uint64_t before) override { RS_CHECK(before <= end_ + 1, "only what is durable is trimmed"); }
  uint64_t live_bytes() override { return 0; }
  bool wants_snapshot() override { return false; }
  bool keeps_records() const override { return false; }

 private:
  uint64_t end_ = 0;
};
}  // namespace

StatusOr<std::unique_ptr<Log>> NullLogStore::open(TaskId, Incarnation, LogContents* contents, std::function<void()>) {
  *contents = {};
  return std::make_unique<NullLog>();
}
}  // namespace rs
