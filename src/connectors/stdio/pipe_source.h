// Reads a pipe or a terminal: standard input, or the output of a program that runs for the whole job. Under
// --stdin=resend the input arrives again from its start, and its recorded part is skipped and compared.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "connectors/multiline.h"
#include "engine/source/source.h"

namespace rs {
class PipeSource final : public Source {
 public:
  explicit PipeSource(const SourceContext& context);

  SourceTraits traits() const override { return {.sequential = true, .resends = true}; }
  Status restore(std::span<const LoggedSource> records) override;
  StatusOr<Offer> poll(const Demand& demand) override;
  void partitions(const std::function<void(const PartitionInfo&)>& each) override;
  bool is_filled() override;
  bool is_current(size_t) override { return offset_ > 0 && last_offer_ == Offer::Kind::kRetry; }
  std::string position() override;
  void acknowledge(const Split& split) override;
  StatusOr<Offer::Kind> skip_recorded() override;

  Status read(const Split& split, Purpose purpose, const Lines& lines) override;
  const std::string& name(uint32_t) override { return graph_.stream; }
  std::string place(const Split& split, const Fault& fault) override;

 private:
  StatusOr<Offer> take(uint64_t lines, uint64_t up_to);
  StatusOr<std::string_view> fill();

  const Graph& graph_;
  const std::unique_ptr<const Multiline> multiline_;
  const std::unique_ptr<io::File> joined_;  // Null without multiline_.
  io::File* const pipe_;
  const std::function<void(std::string_view)> resent_;
  io::Clock& clock_;
  int64_t measured_ns_ = 0;  // When offset_ had the following value.
  uint64_t measured_offset_ = 0;
  std::string buffer_;
  size_t held_ = 0;        // The bytes of the buffer that are in use.
  size_t whole_ = 0;       // Those up to the last newline.
  size_t handed_out_ = 0;  // Those that the last call returned.
  uint64_t offset_ = 0;
  uint32_t crc_ = 0;  // CRC-32C of all bytes before offset_.
  bool ended_ = false;
  Offer::Kind last_offer_ = Offer::Kind::kSplit;

  uint64_t recorded_end_ = 0;
  std::string recorded_position_;
  std::deque<Split> wanted_;  // Recorded splits that a receiver may still ask for, until they have arrived.
  std::map<uint64_t, std::string> texts_;  // Their lines, by split number.
};
}  // namespace rs
