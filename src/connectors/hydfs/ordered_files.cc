#include "connectors/hydfs/ordered_files.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/range_cache.h"
#include "connectors/replays.h"
#include "format/file_view.h"

namespace rs {
namespace {
// Its reads return kWait until their bytes have arrived.
class FetchedFile final : public FileView {
 public:
  FetchedFile(StorageClient* client, const InputFile& file, std::function<void()> woken)
      : FileView(nullptr),
        size_(file.at_start.size),
        cache_(client, {storage::Target::Kind::kFile, file.path, file.id}, std::move(woken)) {}
  void await_data(int64_t) override {}
  StatusOr<uint64_t> size() override { return size_; }

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    constexpr uint64_t kPiece = storage::kMaxTextBytes, kPiecesAhead = 3;
    if (offset >= size_) return io::ReadResult{};
    const uint64_t begin = offset - offset % kPiece;
    const RangeCache::Key window{begin, std::min(size_, begin + kPiecesAhead * kPiece)};
    cache_.hold(window, window.first, window.second);
    if (window != window_) cache_.release(std::exchange(window_, window));
    cache_.fetch(window.first, window.second);
    RS_RETURN_IF_ERROR(cache_.status());
    const size_t got = cache_.bytes_at(offset).copy(to.data(), to.size());
    return io::ReadResult{got > 0 ? io::ReadResult::Kind::kData : io::ReadResult::Kind::kWait, got};
  }

 private:
  const uint64_t size_;
  RangeCache cache_;
  RangeCache::Key window_;
};

struct OrderedPosition {
  std::string mark = "HOP1";
  uint32_t file = 0;
  uint64_t offset = 0;  // In its text.
};
template <class Fields>
void fields_of(OrderedPosition& position, Fields& f) {
  f(position.mark, position.file, position.offset);
}

class OrderedFiles final : public Source {
 public:
  OrderedFiles(const SourceContext& context, StorageClient* client)
      : files_(context.graph.files),
        client_(client),
        woken_(context.woken),
        multiline_(Multiline::of(context.graph.source.multiline)),
        is_table_(!context.graph.source.config.empty()),
        rules_{.max_line_bytes = context.graph.read_line_bytes,
               .records = multiline_.get(),
               .table = decode_table_layout(context.graph.source.config)},
        replays_([this](const Split& run) { return open(run.file, run.begin); }, 1, woken_) {}

  SourceTraits traits() const override { return {.sequential = true, .remote = true}; }
  std::string position() override { return write_fields(next_); }
  Status restore(std::span<const LoggedSource> records) override {
    const bool is_read = records.empty() || read_fields(records.back().record.position, &next_);
    if (is_read && next_.mark == OrderedPosition().mark && rules_.table.has_value() == is_table_) return Ok();
    return make_error(ErrorId::kStateDamaged, "could not read the job's position in its files");
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    for (; next_.file < files_.size(); next_ = {.file = next_.file + 1}) {
      if (!reader_) reader_ = open(next_.file, next_.offset);
      RS_CHECK(reader_->offset() == next_.offset, "the reader is where the position says");
      RS_ASSIGN_OR_RETURN(block, reader_->peek());
      if (!block) return Offer{.kind = Offer::Kind::kWait};
      if (const std::string_view lines = first_lines(*block, demand.lines); !lines.empty()) {
        reader_->consume(lines.size());
        next_.offset += lines.size();
        return Offer{Offer::Kind::kSplit, next_.file, next_.offset - lines.size(), next_.offset, lines};
      }
      RS_CHECK(reader_->at_end(), "only the end of a file has no line");
      reader_.reset();
    }
    return Offer{.kind = Offer::Kind::kEnd};
  }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override {
    for (uint32_t file = next_.file; file < files_.size(); ++file) each({.id = file, .name = files_[file].path});
  }
  bool is_input_done(size_t) const override { return next_.file >= files_.size(); }

  bool fetch(const Split& split) override { return replays_.fetch(split); }
  void release(const Split& split) override { replays_.release(split); }
  Status read(const Split& split, Purpose, const Lines& lines) override {
    RS_ASSIGN_OR_RETURN(text, replays_.text(split));
    return lines(split.begin, text);
  }
  const std::string& name(uint32_t file) override { return files_.at(file).path; }

 private:
  std::unique_ptr<OrderedLines> open(uint32_t file, uint64_t offset) const {
    if (file >= files_.size()) return nullptr;
    return std::make_unique<OrderedLines>(std::make_unique<FetchedFile>(client_, files_[file], woken_),
                                          files_[file].path, offset, rules_);
  }

  const std::vector<InputFile>& files_;
  StorageClient* const client_;
  const std::function<void()> woken_;
  const std::unique_ptr<const Multiline> multiline_;  // Null unless a record has several lines.
  const bool is_table_;
  const LineRules rules_;
  Replays replays_;
  OrderedPosition next_;
  std::unique_ptr<OrderedLines> reader_;
};
}  // namespace

std::unique_ptr<Source> open_ordered_files(const SourceContext& context, StorageClient* client) {
  RS_CHECK(context.graph.source.packed && client != nullptr, "other files are read in ranges");
  return std::make_unique<OrderedFiles>(context, client);
}
}  // namespace rs
