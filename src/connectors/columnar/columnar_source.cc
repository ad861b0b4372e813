#include "connectors/columnar/columnar_source.h"

#include <algorithm>
#include <list>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/columnar/file_scan.h"
#include "connectors/file/file_cursors.h"
#include "connectors/file/split_reader.h"

namespace rs::columnar {
namespace {
constexpr size_t kFootersAhead = 4;
// Each task that has a split of a remote group fetches all of that group, so such splits are this much longer.
constexpr uint64_t kRemoteFactor = 16;

class ColumnarSource final : public Source {
 public:
  ColumnarSource(const SourceContext& context, StorageClient* client, std::unique_ptr<StorageClient> own_client)
      : graph_(context.graph),
        directory_(context.directory),
        own_client_(std::move(own_client)),
        client_(client),
        woken_(context.woken),
        plan_(plan_scan(graph_.tasks[context.task.value], graph_)),
        has_clocks_(clock_of_input(graph_) != nullptr),
        sequential_(context.sequential || has_clocks_ || graph_.policy.rate > 0),
        cursors_(graph_, 1),
        local_files_(&graph_.files, directory_) {}

  SourceTraits traits() const override { return {.sequential = sequential_, .remote = client_ != nullptr}; }
  Status restore(std::span<const LoggedSource> records) override { return cursors_.restore(records); }
  std::string position() override { return cursors_.position(); }
  bool is_complete(std::string_view position) const override { return FileCursors::is_complete(position); }
  void require_complete_position() override { cursors_.require_complete_position(); }
  bool is_input_done(size_t) const override { return cursors_.all_finished(); }
  void partitions(const std::function<void(const PartitionInfo&)>& each) override {
    for (uint32_t file = 0; has_clocks_ && file < graph_.files.size(); ++file)
      if (!cursors_.is_finished(file)) each({.id = file, .name = name(file)});
  }

  StatusOr<Offer> poll(const Demand& demand) override {
    const Demand in_order{.watermark_of = [](uint32_t, uint64_t file) { return static_cast<int64_t>(file); }};
    while (const std::optional<uint32_t> file = cursors_.choose(has_clocks_ ? demand : in_order)) {
      RS_ASSIGN_OR_RETURN(offer, poll_file(*file, demand));
      if (offer.kind != Offer::Kind::kEnd) return offer;
      cursors_.finish(*file);
    }
    return Offer{.kind = Offer::Kind::kEnd};
  }

  bool fetch(const Split& split) override { return fetch_for({split.begin, split.end}, split); }
  void release(const Split& split) override {
    if (FileScan* const scan = find_scan(split.file)) scan->release({split.begin, split.end});
  }

  Status read(const Split& split, Purpose purpose, const Lines& lines) override {
    RS_ASSIGN_OR_RETURN(scan, scan_of(split.file));
    RS_ASSIGN_OR_RETURN(is_open, scan->open());
    RS_CHECK(is_open, "a split is read after it has been fetched");
    keep(split);
    return scan->read(split, purpose, lines);
  }
  bool offers_text(const Split&) override { return false; }
  const TypedRows* typed_rows(const Split& split) override { return plan_.paths ? find_scan(split.file) : nullptr; }

  Status verify(std::span<const Split> splits) override {
    std::set<uint32_t> files;
    for (const Split& split : splits)
      if (client_ == nullptr && files.insert(split.file).second) RS_RETURN_IF_ERROR(local_files_.unchanged(split.file));
    return Ok();
  }

  const std::string& name(uint32_t file) override { return graph_.files.at(file).path; }
  bool names_lines(const Split&) override { return true; }
  std::string place(const Split& split, const Fault& fault) override {
    FileScan* const scan = find_scan(split.file);
    if (scan == nullptr || !scan->open().value_or(false)) return name(split.file);
    if (fault.offset) return absl::StrCat(name(split.file), " row ", scan->row_of_line(*fault.offset));
    return absl::StrCat(name(split.file), " rows ", scan->row_at(split.begin), " to ", scan->row_at(split.end - 1));
  }

 private:
  using OpenFile = std::pair<uint32_t, std::unique_ptr<FileScan>>;

  // kEnd means that this file has no more rows.
  StatusOr<Offer> poll_file(uint32_t file, const Demand& demand) {
    constexpr uint64_t kProbeRows = 64, kSequentialRows = 8192;  // Files with clocks take short turns.
    if (client_ != nullptr && !has_clocks_) request_footers(file);
    RS_ASSIGN_OR_RETURN(scan, scan_of(file));
    RS_ASSIGN_OR_RETURN(is_open, scan->open());
    if (!is_open) return Offer{.kind = Offer::Kind::kWait};
    const uint64_t turn = has_clocks_ && cursors_.is_probe(file) ? kProbeRows : kSequentialRows;
    const uint64_t bytes = demand.bytes * (client_ != nullptr && !sequential_ ? kRemoteFactor : 1);
    const auto range =
        scan->next_range(cursors_.offset(file), bytes, sequential_ ? std::min(turn, demand.lines) : kMostSplitRows);
    if (!range) return Offer{.kind = Offer::Kind::kEnd};
    if (sequential_ && !keep({0, file, range->begin, range->end})) return Offer{.kind = Offer::Kind::kWait};
    cursors_.advance(file, range->end);
    // A clock must not wait for a file without further rows, and a join can publish its keys once an input has ended.
    if (!scan->next_range(range->end, bytes, 1)) cursors_.finish(file);
    return Offer{Offer::Kind::kSplit, file, range->begin, range->end,
                 offered_lines_.assign(sequential_ ? range->rows : 0, '\n')};
  }

  // An error is reported when its file has its turn.
  void request_footers(uint32_t first) {
    for (uint32_t file = first; file < std::min(first + kFootersAhead, graph_.files.size()); ++file)
      if (const StatusOr<FileScan*> scan = scan_of(file); scan.ok()) (*scan)->open().IgnoreError();
  }

  bool fetch_for(FileScan::Holder holder, const Split& split) {
    if (client_ == nullptr) return true;
    const StatusOr<FileScan*> scan = scan_of(split.file);
    return !scan.ok() || (*scan)->fetch(holder, split.begin, split.end);
  }

  // Fetches the split's group for as long as the file stays open, because its next split probably lies there too.
  bool keep(const Split& split) {
    for (const auto& [file, scan] : open_)
      if (!has_clocks_ && file != split.file) scan->release(FileScan::kLastRead);
    return fetch_for(FileScan::kLastRead, split);
  }

  FileScan* find_scan(uint32_t file) {
    const auto found = std::ranges::find(open_, file, &OpenFile::first);
    if (found == open_.end()) return nullptr;
    open_.splice(open_.begin(), open_, found);
    return found->second.get();
  }

  StatusOr<FileScan*> scan_of(uint32_t file) {
    if (FileScan* const scan = find_scan(file)) return scan;
    const Codec* const codec = find_codec(graph_.source.columnar);
    if (codec == nullptr || codec->files == nullptr || codec->files->open_columns == nullptr)
      return make_error(ErrorId::kStateDamaged, "the plan names an unknown columnar format");
    const size_t most = open_files_of(graph_) + (client_ != nullptr ? kFootersAhead : 0);
    size_t idle = 0;
    open_.remove_if([&](const OpenFile& other) { return !other.second->is_held() && ++idle >= most; });
    RS_ASSIGN_OR_RETURN(bytes, open_bytes(file));
    return open_.emplace_front(file, std::make_unique<FileScan>(plan_, *codec, name(file), file, std::move(bytes)))
        .second.get();
  }

  StatusOr<std::unique_ptr<InputBytes>> open_bytes(uint32_t file) {
    RS_CHECK(file < graph_.files.size(), "a split is of a known file");
    if (client_ != nullptr) return std::make_unique<InputBytes>(graph_.files[file], client_, woken_);
    StatusOr<std::unique_ptr<io::File>> opened = directory_->open(name(file), io::OpenMode::kRead);
    RS_RETURN_IF_ERROR(local_files_.unchanged(file));
    RS_RETURN_IF_ERROR(opened.status());
    return std::make_unique<InputBytes>(graph_.files[file], *std::move(opened));
  }

  static constexpr uint64_t kMostSplitRows = 1u << 20;
  const Graph& graph_;
  io::Directory* const directory_;
  const std::unique_ptr<StorageClient> own_client_;
  StorageClient* const client_;
  const std::function<void()> woken_;
  const ScanPlan plan_;
  const bool has_clocks_, sequential_;
  FileCursors cursors_;
  SplitReader local_files_;   // It only checks that a file has not changed.
  std::list<OpenFile> open_;  // The one that was used last comes first.
  std::string offered_lines_;
};
}  // namespace
}  // namespace rs::columnar

namespace rs {
std::unique_ptr<Source> open_columnar_source(const SourceContext& context, StorageClient* client,
                                             std::unique_ptr<StorageClient> own_client) {
  RS_CHECK(context.graph.source.packed && !context.graph.source.columnar.empty(), "the input is columnar");
  return std::make_unique<columnar::ColumnarSource>(context, client, std::move(own_client));
}
}  // namespace rs
