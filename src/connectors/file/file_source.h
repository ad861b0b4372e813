// Reads the files of Graph::files, each to the size that it had when the job first started. Splits are dealt as
// nominal byte ranges. With compressed files or a rate, the pacer reads the files in order instead. With clocks,
// each file is read in order by one task, and several files take turns (file_cursors.h).
#pragma once
#include <optional>
#include <vector>

#include "connectors/file/file_cursors.h"
#include "connectors/file/split_reader.h"
#include "engine/source/source.h"

namespace rs {
class FileSource : public Source {
 public:
  FileSource(const Graph& graph, io::Directory* directory, bool sequential = false);

  SourceTraits traits() const override { return {.sequential = sequential_}; }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<Offer> poll(const Demand& demand) override;
  std::string position() override;
  bool is_complete(std::string_view position) const override;
  void require_complete_position() override;
  size_t splits_left(size_t most) const override;
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  bool is_input_done(size_t input) const override;

  Status read(const Split& split, Purpose purpose, const Lines& lines) override;
  Status verify(std::span<const Split> splits) override;
  const std::string& name(uint32_t file) override { return graph_.files[file].path; }
  std::string place(const Split& split, const Fault& fault) override;

 private:
  StatusOr<Offer> read_in_order(uint64_t lines);
  StatusOr<Offer> read_lines(uint32_t file, uint64_t offset, bool may_be_inside_line, uint64_t lines);
  Offer deal_lowest(const Demand& demand);
  StatusOr<Offer> read_lowest(const Demand& demand);
  // Called before the file is read in order at `offset`. False if the bytes are not at hand yet.
  virtual bool fetch_ahead(uint32_t /*file*/, uint64_t /*offset*/) { return true; }

  const Graph& graph_;
  const bool sequential_;
  std::optional<FileCursors> cursors_;  // Only with clocks. It then replaces the dealer and the last four members.
  std::vector<bool> unaligned_;         // With clocks: an earlier start may have left the file's offset inside a line.
  SplitDealer dealer_;
  SplitReader reader_;
  SplitReader ordered_;  // A replay must not move the position of the reader that goes through the files in order.
  Split last_;           // The last one that was offered or restored.
  uint32_t file_ = 0;
  uint64_t offset_ = 0;
  bool may_be_inside_line_ = false;
};
}  // namespace rs
