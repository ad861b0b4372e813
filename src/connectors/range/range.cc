#include "connectors/range/range.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/empty_source.h"
#include "connectors/file/file_source.h"
#include "connectors/registry.h"

namespace rs {
namespace {
constexpr uint64_t kLongestRange = 1'000'000'000'000'000;
constexpr std::string_view kIdleRange = "idle";      // It has no lines and no end.
constexpr std::string_view kRangePrefix = "range:";  // The file has the name of the source, which messages show.

std::optional<uint64_t> parse_range(std::string_view digits) {
  if (digits == kIdleRange) return 0;
  uint64_t count = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), count);
  if (error != std::errc() || end != digits.data() + digits.size() || count > kLongestRange) return std::nullopt;
  return count;
}

Status check_range(std::string_view digits) {
  if (parse_range(digits)) return Ok();
  return make_error(ErrorId::kBadSource, "range: takes a whole number from 0 to 10^15",
                    {{"next", "write range:100 for the lines 0 to 99"}});
}

// Returns the offset at which the line of this number begins. Each power of ten adds a digit to all later lines.
uint64_t offset_of_number(uint64_t number) {
  uint64_t offset = 2 * number;
  for (uint64_t power = 10; power < number; power *= 10) offset += number - power;
  return offset;
}

// Returns the number whose line contains this offset.
uint64_t number_at_offset(uint64_t offset) {
  uint64_t first = 0, width = 2;
  for (uint64_t power = 10; offset_of_number(power) <= offset; power *= 10, ++width) first = power;
  return first + (offset - offset_of_number(first)) / width;
}

Status range_is_read_only() { return absl::UnimplementedError("a range can only be read"); }

class RangeText final : public io::File {
 public:
  explicit RangeText(uint64_t size) : size_(size) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset >= size_) return io::ReadResult{io::ReadResult::Kind::kEof};
    const size_t wanted = std::min<uint64_t>(to.size(), size_ - offset);
    uint64_t number = number_at_offset(offset);
    size_t skipped = offset - offset_of_number(number);
    for (size_t filled = 0; filled < wanted; ++number, skipped = 0) {
      std::array<char, 24> line{};
      char* const end = std::to_chars(line.data(), &line.back(), number).ptr;
      *end = '\n';
      const size_t bytes = std::min(static_cast<size_t>(end + 1 - line.data()) - skipped, wanted - filled);
      std::copy_n(line.data() + skipped, bytes, to.data() + filled);
      filled += bytes;
    }
    return io::ReadResult{io::ReadResult::Kind::kData, wanted};
  }
  StatusOr<uint64_t> size() override { return size_; }
  Status append(std::string_view) override { return range_is_read_only(); }
  Status pwrite(uint64_t, std::string_view) override { return range_is_read_only(); }
  Status fdatasync() override { return range_is_read_only(); }
  Status preallocate(uint64_t) override { return range_is_read_only(); }
  StatusOr<int64_t> lock(std::string_view) override { return range_is_read_only(); }

 private:
  const uint64_t size_;
};

// It has the one file of the range under every name.
class RangeDirectory final : public io::Directory {
 public:
  explicit RangeDirectory(const io::FileStat& file) : file_(file) {}

  StatusOr<std::unique_ptr<io::File>> open_like(const std::string&, io::OpenMode, const std::string&) override {
    return std::unique_ptr<io::File>(std::make_unique<RangeText>(file_.size));
  }
  StatusOr<io::FileStat> stat(const std::string&) override { return file_; }
  StatusOr<std::vector<std::string>> list(const std::string&) override { return range_is_read_only(); }
  Status make(const std::string&) override { return range_is_read_only(); }
  Status rename(const std::string&, const std::string&) override { return range_is_read_only(); }
  Status remove(const std::string&) override { return range_is_read_only(); }
  Status sync(const std::string&) override { return range_is_read_only(); }

 private:
  const io::FileStat file_;
};

class RangeSource final : public FileSource {
 public:
  RangeSource(const SourceContext& context, std::unique_ptr<io::Directory> directory)
      : FileSource(context.graph, directory.get(), context.sequential), directory_(std::move(directory)) {}

  // The line of a fault follows from its offset, so nothing has to be read up to it.
  std::string place(const Split& split, const Fault& fault) override {
    if (!fault.offset) return FileSource::place(split, fault);
    return name(split.file) + ":" + std::to_string(number_at_offset(*fault.offset) + 1);
  }

 private:
  const std::unique_ptr<io::Directory> directory_;
};

StatusOr<ResolvedSource> resolve_range(const SourceAddress& source, Resolver*) {
  const InputFile file = range_file(source);
  return ResolvedSource{.files = {file}, .bytes = file.at_start.size};
}

std::unique_ptr<Source> open_range(const SourceContext& context, StorageClient*) {
  if (context.graph.source.endless) return std::make_unique<EmptySource>(true);
  RS_CHECK(context.graph.files.size() == 1, "a range is one file");
  return std::make_unique<RangeSource>(context, std::make_unique<RangeDirectory>(context.graph.files[0].at_start));
}
}  // namespace

uint64_t range_count(const SourceAddress& source) {
  RS_CHECK(source.scheme == kRangeSource.scheme && source.paths.size() == 1, "the source is one range");
  const std::optional<uint64_t> count = parse_range(source.paths[0].text);
  RS_CHECK(count.has_value(), "the parser has checked the number");
  return count.value_or(0);
}

InputFile range_file(const SourceAddress& source) {
  const uint64_t count = range_count(source);
  return {.path = std::string(kRangePrefix) + std::to_string(count),
          .at_start = {.type = io::FileStat::Type::kRegular, .size = offset_of_number(count)}};
}

std::string range_beginning(const SourceAddress& source, size_t most_bytes) {
  const uint64_t count = std::min(range_count(source), number_at_offset(most_bytes));
  std::string lines;
  for (uint64_t number = 0; number < count; ++number) lines.append(std::to_string(number)).push_back('\n');
  return lines;
}

const SourceConnector kRangeSource = {
    .scheme = "range",
    .argument = "N",
    .summary = "the N lines 0 to N-1",
    .location = Location::kGenerated,
    .names = SourceConnector::Names::kOne,
    .check_name = check_range,
    .is_endless = [](const SourceAddress& source) { return source.paths.at(0).text == kIdleRange; },
    .resolve = resolve_range,
    .open = open_range,
};
}  // namespace rs
