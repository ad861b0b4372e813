#include "worker/node_inputs.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/split_reader.h"
#include "format/packed_file.h"

namespace rs {
namespace {
constexpr size_t kCallsAtOnce = 8;
constexpr uint64_t kLineRoomBytes = 64u << 10;  // asked for beyond a range at first: most lines end there

Status compressed(const std::string& name) {
  return make_error(ErrorId::kInputKind,
                    absl::StrCat(name, " is compressed, binary or in UTF-16, and a job on the cluster reads text"),
                    {{"next", "rainstorm submit unpacks a file of your machine: 'file:logs.gz | ...'"}});
}

Status read_only() { return absl::PermissionDeniedError("a task on a cluster has no files but its inputs"); }
}  // namespace

class NodeInputs::InputView final : public io::File {
 public:
  InputView(const NodeInputs* inputs, uint32_t file) : inputs_(*inputs), file_(file) {}
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    RS_RETURN_IF_ERROR(inputs_.trouble_[file_]);
    if (offset >= inputs_.size_of(file_) || to.empty()) return io::ReadResult{};
    const std::string_view bytes = inputs_.bytes_at(file_, offset).substr(0, to.size());
    if (bytes.empty()) return absl::InternalError(absl::StrCat("byte ", offset, " of an input was not asked for"));
    std::memcpy(to.data(), bytes.data(), bytes.size());
    return io::ReadResult{io::ReadResult::Kind::kData, bytes.size()};
  }
  StatusOr<uint64_t> size() override { return inputs_.size_of(file_); }
  Status append(std::string_view) override { return read_only(); }
  Status pwrite(uint64_t, std::string_view) override { return read_only(); }
  Status fdatasync() override { return read_only(); }
  Status preallocate(uint64_t) override { return read_only(); }
  StatusOr<int64_t> lock(std::string_view) override { return read_only(); }

 private:
  const NodeInputs& inputs_;
  const uint32_t file_;
};

NodeInputs::NodeInputs(const Graph& graph, std::function<void(NodeMessage)> say, std::function<void()> woken)
    : graph_(graph),
      say_(std::move(say)),
      woken_(std::move(woken)),
      pieces_(graph.files.size()),
      trouble_(graph.files.size()) {}

// A file that a job names twice is kept once.
uint32_t NodeInputs::index_of(const std::string& path) const {
  const auto file = std::find_if(graph_.files.begin(), graph_.files.end(),
                                 [&](const InputFile& input) { return input.path == path; });
  return static_cast<uint32_t>(file - graph_.files.begin());
}

bool NodeInputs::ready(uint32_t named, uint64_t begin, uint64_t end) {
  RS_CHECK(named < graph_.files.size() && begin < end, "a range of an input");
  const uint32_t file = index_of(graph_.files[named].path);
  if (!trouble_[file].ok()) return true;  // reading it says why
  auto range = std::find_if(ranges_.begin(), ranges_.end(), [&](const Range& known) {
    return known.file == file && known.begin == begin && known.end == end;
  });
  if (range == ranges_.end()) {
    const uint64_t upto = std::min(size_of(file), end + kReadBytes + kLineRoomBytes);
    range = ranges_.insert(range, {file, begin, end, begin - std::min<uint64_t>(begin, 1), upto});
  }
  while (at_hand(file, range->from, range->upto)) {
    if (range->whole) return true;
    extend(&*range);
  }
  return false;
}

// Who reads lines goes on by blocks of kReadBytes until the last line is whole; of a longer line, by twice as much.
void NodeInputs::extend(Range* range) const {
  const uint64_t size = size_of(range->file);
  RS_CHECK(range->from < range->upto && range->upto <= size, "a range within its file");
  const bool too_long = range->upto - range->end > 2 * (graph_.read_line_bytes + kReadBytes);  // its reader stops there
  range->whole = range->upto == size || too_long;
  if (range->whole) return;
  const uint64_t line = line_end(range->file, range->end - 1, range->upto);
  if (line == range->upto) {  // it goes on
    range->upto = std::min(size, range->upto + std::max(range->upto - range->end, kLineRoomBytes));
    return;
  }
  const uint64_t block = line - std::min<uint64_t>(line - range->from, kReadBytes);
  const bool is_short = block == range->from || line_end(range->file, block, line) < line;
  const uint64_t needed = std::min(size, line + 1 + (is_short ? kReadBytes : line - range->from));
  range->whole = needed <= range->upto;
  range->upto = std::max(needed, range->upto);
}

// Asks for what is missing. Calls end at multiples of kMaxPieceBytes, as entries of a file that was put do: a replica
// reads and checks whole entries, so a call across two of them would have each read twice.
bool NodeInputs::at_hand(uint32_t file, uint64_t from, uint64_t upto) {
  Pieces& pieces = pieces_[file];
  bool all = true;
  for (uint64_t at = from; at < upto;) {
    auto next = pieces.upper_bound(at);
    if (next != pieces.begin() && std::prev(next)->second.end > at) {
      const Piece& piece = std::prev(next)->second;
      all = all && piece.call == 0;
      at = piece.end;
      continue;
    }
    if (calls_.size() >= kCallsAtOnce) return false;  // the next answer wakes the task, and it comes back here
    RS_CHECK(next == pieces.end() || next->first > at, "pieces don't overlap");
    const uint64_t border = (at / kMaxPieceBytes + 1) * kMaxPieceBytes;
    const uint64_t end = std::min({upto, border, next == pieces.end() ? upto : next->first});
    RS_CHECK(end > at && end <= size_of(file), "each call brings something, of the file as it was at submission");
    calls_[++last_call_] = {file, at, end};
    pieces[at] = {end, last_call_, {}};
    say_(ReadInput{last_call_, file, at, end - at});
    all = false;
    at = end;
  }
  return all;
}

void NodeInputs::take(InputBytes bytes) {
  const auto known = calls_.find(bytes.call);
  if (known == calls_.end()) return;
  const Call call = known->second;
  calls_.erase(known);
  if (!bytes.why.empty()) {
    trouble_[call.file].Update(absl::InternalError(bytes.why));
  } else if (bytes.bytes.size() != call.end - call.begin) {
    trouble_[call.file].Update(make_error(
        ErrorId::kInputChanged, absl::StrCat(graph_.files[call.file].path, " became shorter while it was read")));
  } else if (call.begin == 0 && packing_of(bytes.bytes) != Packing::kNone) {
    trouble_[call.file].Update(compressed(graph_.files[call.file].path));
  }
  const auto piece = pieces_[call.file].find(call.begin);
  const bool wanted = piece != pieces_[call.file].end() && piece->second.call == bytes.call;
  if (wanted) piece->second = {call.end, 0, std::move(bytes.bytes)};
  woken_();
}

void NodeInputs::release(uint32_t named, uint64_t begin, uint64_t end) {
  RS_CHECK(named < graph_.files.size() && begin < end, "what was asked for is released");
  const uint32_t file = index_of(graph_.files[named].path);
  std::erase_if(ranges_,
                [&](const Range& range) { return range.file == file && range.begin == begin && range.end == end; });
  std::erase_if(pieces_[file], [&](const Pieces::value_type& piece) {
    return std::none_of(ranges_.begin(), ranges_.end(), [&](const Range& range) {
      return range.file == file && range.from < piece.second.end && piece.first < range.upto;
    });
  });
}

std::string_view NodeInputs::bytes_at(uint32_t file, uint64_t offset) const {
  const Pieces& pieces = pieces_[file];
  const auto next = pieces.upper_bound(offset);
  if (next == pieces.begin()) return {};
  const auto& [begin, piece] = *std::prev(next);
  return offset - begin < piece.bytes.size() ? std::string_view(piece.bytes).substr(offset - begin)
                                             : std::string_view();
}

// The first in [from, upto), or `upto`.
uint64_t NodeInputs::line_end(uint32_t file, uint64_t from, uint64_t upto) const {
  while (from < upto) {
    const std::string_view bytes = bytes_at(file, from).substr(0, upto - from);
    RS_CHECK(!bytes.empty(), "it is at hand");
    const size_t line = bytes.find('\n');
    if (line != std::string_view::npos) return from + line;
    from += bytes.size();
  }
  return upto;
}

uint64_t NodeInputs::held_bytes() const {
  uint64_t bytes = 0;
  for (const Pieces& pieces : pieces_) {
    for (const auto& [begin, piece] : pieces) bytes += piece.bytes.size();
  }
  return bytes;
}

StatusOr<std::unique_ptr<io::File>> NodeInputs::open_like(const std::string& path, io::OpenMode mode,
                                                          const std::string&) {
  if (mode != io::OpenMode::kRead) return read_only();
  const uint32_t file = index_of(path);
  if (file == graph_.files.size()) return absl::NotFoundError(path + " is no input of this job");
  return std::make_unique<InputView>(this, file);
}

StatusOr<io::FileStat> NodeInputs::stat(const std::string& path) {
  const uint32_t file = index_of(path);
  if (file == graph_.files.size()) return absl::NotFoundError(path + " is no input of this job");
  return graph_.files[file].at_start;
}

StatusOr<std::vector<std::string>> NodeInputs::list(const std::string&) { return read_only(); }
Status NodeInputs::make(const std::string&) { return read_only(); }
Status NodeInputs::rename(const std::string&, const std::string&) { return read_only(); }
Status NodeInputs::remove(const std::string&) { return read_only(); }
Status NodeInputs::sync(const std::string&) { return read_only(); }
}  // namespace rs
