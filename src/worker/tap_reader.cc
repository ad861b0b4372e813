#include "worker/tap_reader.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rs {
namespace {
constexpr uint32_t kLeastTapCreditBytes = kMaxTapCreditBytes / TapReader::kMaxTasks;
constexpr size_t kMaxRoundBytes = size_t{1} << 20;  // The row that crosses this limit is the last one.
}  // namespace

TapReader::TapReader(io::Network* network, uint32_t layout, const StageOutput& output,
                     const std::vector<TappedTask>& tasks)
    : network_(*network),
      layout_(layout),
      output_(output),
      wanted_(std::min(tasks.size(), kMaxTasks)),
      omits_tasks_(tasks.size() > wanted_),
      finish_(output_.finish, this) {
  for (size_t i = 0; i < wanted_; ++i) {
    const TappedTask& task = tasks[i * tasks.size() / wanted_];
    links_.emplace(network_.connect(task.endpoint), Link{task});
  }
  RS_CHECK(links_.size() == wanted_, "each task has a connection of its own");
}

size_t TapReader::answering() const {
  return std::ranges::count_if(links_, [](const auto& link) { return link.second.has_answered; });
}

TapReader::Round TapReader::next_round(size_t most_rows) {
  for (io::NetEvent& event : network_.take()) handle(std::move(event));
  Round round = take_rows(most_rows);
  // The credit shrinks while more rows arrive than are wanted, and grows while a filter leaves too few.
  credit_bytes_ =
      std::clamp(round.skipped ? credit_bytes_ / 2 : credit_bytes_ * 2, kLeastTapCreditBytes, kMaxTapCreditBytes);
  round.skipped |= std::exchange(skipped_, false) || omits_tasks_;
  for (const auto& [connection, link] : links_) {
    if (!link.is_connected) continue;
    const uint32_t share = std::max(credit_bytes_ / static_cast<uint32_t>(links_.size()), kLeastTapCreditBytes);
    const TapRequest request{layout_, {link.tapped.task, link.tapped.chain, link.tapped.position}, share};
    network_.send(connection, encode_tap(request)).IgnoreError();  // The next round repeats it.
  }
  return round;
}

void TapReader::handle(io::NetEvent event) {
  if (const auto* connected = std::get_if<io::Connected>(&event)) links_.at(connected->connection).is_connected = true;
  if (const auto* closed = std::get_if<io::Closed>(&event)) {
    Link& link = links_.at(closed->connection);
    has_lost_task_ |= link.has_answered;
    link.is_connected = link.has_answered = false;
  }
  auto* received = std::get_if<io::Received>(&event);
  const std::optional<TapSample> sample = received ? decode_tap_sample(std::move(received->frame)) : std::nullopt;
  if (!sample) return;
  receiving_ = &links_.at(received->connection);
  receiving_->has_answered = true;
  skipped_ |= sample->skipped;
  const Run all{0, static_cast<uint32_t>(sample->lines.size())};
  if (!sample->lines.empty()) skipped_ |= !finish_.process({sample->lines, {&all, 1}}).ok();
  receiving_ = nullptr;
}

Status TapReader::emit(const Batch& batch) {
  RS_CHECK(receiving_ != nullptr, "rows are made of a sample");
  for (const Run& run : batch.runs) {
    if (receiving_->lines.size() >= kMaxRoundBytes) return absl::ResourceExhaustedError("the round is full");
    receiving_->lines.append(batch.text.substr(run.begin, run.end - run.begin));
  }
  return Ok();
}

// The rows of each task stay together and in their order.
TapReader::Round TapReader::take_rows(size_t most_rows) {
  Round round;
  std::vector<size_t> taken(links_.size());
  size_t bytes = 0;
  for (bool has_more = true; has_more && !round.skipped;) {
    has_more = false;
    auto end = taken.begin();
    for (const auto& [connection, link] : links_) {
      size_t& at = *end++;
      if (at == link.lines.size()) continue;
      round.skipped = round.rows == most_rows || bytes >= kMaxRoundBytes;
      if (round.skipped) break;
      const size_t next = link.lines.find('\n', at) + 1;
      RS_CHECK(next > at, "operators emit complete lines");
      bytes += next - std::exchange(at, next);
      ++round.rows;
      has_more = true;
    }
  }
  auto end = taken.begin();
  for (auto& [connection, link] : links_) round.lines.append(std::exchange(link.lines, {}), 0, *end++);
  return round;
}
}  // namespace rs
