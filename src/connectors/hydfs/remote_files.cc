#include "connectors/hydfs/remote_files.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/packed_file.h"
#include "connectors/file/split_reader.h"
#include "engine/source/source.h"
#include "format/packer.h"

namespace rs {
namespace {
constexpr uint64_t kLineRoomBytes = 64u << 10;  // asked for beyond a range at first: most lines end there

Status read_only() { return absl::PermissionDeniedError("a task on a cluster can access only its input files"); }
}  // namespace

Status check_plain_text(const std::string& name, std::string_view head) {
  if (packing_of(head) == Packing::kNone) return Ok();
  if (packing_of(head) == packing_of_name(name))
    return make_error(ErrorId::kInputKind, name + " is compressed, but this source reads only plain text",
                      {{"next", "a new job with the source hydfs:" + name + " reads its current contents"}});
  return make_error(
      ErrorId::kInputKind,
      absl::StrCat(name, " is compressed, binary or UTF-16, but a job on the cluster reads only plain text"),
      {{"next", "submit a local copy, which is decompressed on upload: rainstorm submit 'file:logs.gz | ...'"}});
}

class RemoteFiles::InputView final : public ResidentFile {
 public:
  explicit InputView(const Input* input) : input_(*input) {}
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    RS_RETURN_IF_ERROR(input_.cache.status());
    RS_RETURN_IF_ERROR(input_.not_text);
    if (offset >= input_.size || to.empty()) return io::ReadResult{};
    const std::string_view bytes = input_.cache.bytes_at(offset).substr(0, to.size());
    if (bytes.empty()) return absl::InternalError(absl::StrCat("byte ", offset, " of an input was not requested"));
    std::memcpy(to.data(), bytes.data(), bytes.size());
    return io::ReadResult{io::ReadResult::Kind::kData, bytes.size()};
  }
  std::string_view bytes_at(uint64_t offset) const override {
    return input_.cache.status().ok() && input_.not_text.ok() ? input_.cache.bytes_at(offset) : std::string_view();
  }
  StatusOr<uint64_t> size() override { return input_.size; }
  Status append(std::string_view) override { return read_only(); }
  Status pwrite(uint64_t, std::string_view) override { return read_only(); }
  Status fdatasync() override { return read_only(); }
  Status preallocate(uint64_t) override { return read_only(); }
  StatusOr<int64_t> lock(std::string_view) override { return read_only(); }

 private:
  const Input& input_;
};

RemoteFiles::RemoteFiles(const Graph& graph, StorageClient* client, const std::function<void()>& woken)
    : graph_(graph), multiline_(Multiline::of(graph.source.multiline)) {
  for (const InputFile& file : graph.files) {
    const storage::Target target{storage::Target::Kind::kFile, file.path, file.id};
    inputs_.try_emplace(file.path, Input{RangeCache(client, target, woken), file.at_start.size});
  }
}

bool RemoteFiles::ready(uint32_t file, uint64_t begin, uint64_t end) {
  RS_CHECK(file < graph_.files.size() && begin < end, "a range of an input");
  Input& input = inputs_.at(graph_.files[file].path);
  const Extent first{begin - std::min<uint64_t>(begin, 1), std::min(input.size, end + kReadBytes + kLineRoomBytes)};
  Extent& extent = input.ranges.try_emplace({begin, end}, first).first->second;
  while (true) {
    input.cache.hold({begin, end}, extent.from, extent.upto);
    if (!input.cache.fetch(extent.from, extent.upto)) return false;
    if (!input.cache.status().ok()) return true;  // Reading it reports the error.
    if (extent.from == 0) input.not_text = check_plain_text(graph_.files[file].path, input.cache.bytes_at(0));
    if (extent.whole || !input.not_text.ok()) return true;
    extend(input, end, &extent);
  }
}

// The first line feed in [from, upto) that is known to end a line or record, or `upto` if there is none.
uint64_t RemoteFiles::find_end(const Input& input, uint64_t from, uint64_t upto, uint64_t fetched) const {
  RS_CHECK(upto <= fetched, "only fetched bytes are searched");
  std::string head;
  for (;; ++from) {
    from = input.cache.find_newline(from, upto);
    if (from == upto || !multiline_) return from;
    const uint64_t head_end = std::min(input.size, from + 1 + Multiline::kHeadBytes);
    if (head_end > fetched) return upto;
    input.cache.copy(from + 1, head_end, &head);
    if (head.empty() || multiline_->starts_record(head)) return from;
  }
}

// SplitReader continues in blocks of kReadBytes until the last line is whole, and doubles them for a longer line.
void RemoteFiles::extend(const Input& input, uint64_t end, Extent* extent) const {
  RS_CHECK(extent->from < extent->upto && extent->upto <= input.size, "a range within its file");
  const bool too_long = extent->upto - end > 2 * (graph_.read_line_bytes + kReadBytes);  // The reader stops there.
  extent->whole = extent->upto == input.size || too_long;
  if (extent->whole) return;
  const uint64_t line = find_end(input, end - 1, extent->upto, extent->upto);
  if (line == extent->upto) {
    extent->upto = std::min(input.size, extent->upto + std::max(extent->upto - end, kLineRoomBytes));
    return;
  }
  const uint64_t block = line - std::min<uint64_t>(line - extent->from, kReadBytes);
  const bool is_short = block == extent->from || find_end(input, block, line, extent->upto) < line;
  const uint64_t head = multiline_ ? 2 * Multiline::kHeadBytes : 0;  // Records are joined by looking ahead.
  const uint64_t needed = std::min(input.size, line + 1 + head + (is_short ? kReadBytes : line - extent->from));
  extent->whole = needed <= extent->upto;
  extent->upto = std::max(needed, extent->upto);
}

void RemoteFiles::release(uint32_t file, uint64_t begin, uint64_t end) {
  RS_CHECK(file < graph_.files.size() && begin < end, "what was asked for is released");
  Input& input = inputs_.at(graph_.files[file].path);
  input.ranges.erase({begin, end});
  input.cache.release({begin, end});
}

uint64_t RemoteFiles::held_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [name, input] : inputs_) bytes += input.cache.held_bytes();
  return bytes;
}

StatusOr<std::unique_ptr<io::File>> RemoteFiles::open_like(const std::string& path, io::OpenMode mode,
                                                           const std::string&) {
  if (mode != io::OpenMode::kRead) return read_only();
  const auto input = inputs_.find(path);
  if (input == inputs_.end()) return absl::NotFoundError(path + " is not an input of this job");
  return std::make_unique<InputView>(&input->second);
}

StatusOr<io::FileStat> RemoteFiles::stat(const std::string& path) {
  const auto file = std::ranges::find(graph_.files, path, &InputFile::path);
  if (file == graph_.files.end()) return absl::NotFoundError(path + " is not an input of this job");
  return file->at_start;
}

StatusOr<std::vector<std::string>> RemoteFiles::list(const std::string&) { return read_only(); }
Status RemoteFiles::make(const std::string&) { return read_only(); }
Status RemoteFiles::rename(const std::string&, const std::string&) { return read_only(); }
Status RemoteFiles::remove(const std::string&) { return read_only(); }
Status RemoteFiles::sync(const std::string&) { return read_only(); }
}  // namespace rs
