#include "io/memory_sorted_file.h"

#include <utility>

#include "base/check.h"

namespace rs::io {
namespace {
using SortedContent = MemorySortedFiles::Content;

std::optional<std::string_view> value_in(const SortedContent& content, std::string_view key) {
  const auto found = content.find(key);
  return found == content.end() ? std::nullopt : std::optional<std::string_view>(found->second);
}

void scan_content(const SortedContent& content, std::string_view from, const SortedEntries::Visit& visit) {
  for (auto entry = content.lower_bound(from); entry != content.end(); ++entry)
    if (!visit(entry->first, entry->second)) return;
}

void scan_content_back(const SortedContent& content, std::string_view before, const SortedEntries::Visit& visit) {
  for (auto entry = std::make_reverse_iterator(content.lower_bound(before)); entry != content.rend(); ++entry)
    if (!visit(entry->first, entry->second)) return;
}

class MemorySnapshot final : public SortedEntries {
 public:
  explicit MemorySnapshot(std::shared_ptr<const SortedContent> content) : content_(std::move(content)) {}
  std::optional<std::string_view> get(std::string_view key) override { return value_in(*content_, key); }
  void scan(std::string_view from, const Visit& visit) override { scan_content(*content_, from, visit); }
  void scan_back(std::string_view before, const Visit& visit) override { scan_content_back(*content_, before, visit); }
  Status status() const override { return Ok(); }

 private:
  const std::shared_ptr<const SortedContent> content_;
};
}  // namespace

class MemorySortedFiles::File final : public SortedFile {
 public:
  File(MemorySortedFiles* files, uint64_t incarnation) : files_(files), incarnation_(incarnation) {}

  std::optional<std::string_view> get(std::string_view key) override { return value_in(content_, key); }
  void scan(std::string_view from, const Visit& visit) override { scan_content(content_, from, visit); }
  void scan_back(std::string_view before, const Visit& visit) override { scan_content_back(content_, before, visit); }
  Status status() const override { return Ok(); }
  void put(std::string_view key, std::string_view value) override {
    RS_CHECK(!key.empty() && key.size() <= kMaxSortedKeyBytes, "the key has a size that LMDB accepts");
    content_[std::string(key)] = std::string(value);
  }
  void erase(std::string_view key) override { content_.erase(std::string(key)); }
  Status commit() override {
    if (files_ == nullptr) return Ok();
    const bool is_shown = committed_ != nullptr && files_->published_ == committed_;
    committed_ = std::make_shared<const Content>(content_);
    if (is_shown) files_->published_ = committed_;
    return Ok();
  }
  Status publish() override {
    if (files_ == nullptr || files_->incarnation_ > incarnation_) return Ok();
    RS_CHECK(committed_ != nullptr, "a file is published after a commit");
    files_->incarnation_ = incarnation_;
    files_->published_ = committed_;
    return Ok();
  }

 private:
  MemorySortedFiles* const files_;  // It is null for a private file.
  const uint64_t incarnation_;
  Content content_;
  std::shared_ptr<const Content> committed_;
};

std::unique_ptr<SortedFile> MemorySortedFiles::create(uint64_t incarnation) {
  return std::make_unique<File>(this, incarnation);
}

StatusOr<std::unique_ptr<SortedEntries>> MemorySortedFiles::snapshot() {
  if (published_ == nullptr) return absl::UnavailableError("no file has been published");
  return std::make_unique<MemorySnapshot>(published_);
}

std::unique_ptr<SortedFile> MemorySortedFiles::create_private() { return std::make_unique<File>(nullptr, 0); }
}  // namespace rs::io
