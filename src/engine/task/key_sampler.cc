#include "engine/task/key_sampler.h"

#include <algorithm>
#include <unordered_map>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/time_text.h"
#include "engine/aggregate.h"
#include "engine/log/entries.h"
#include "format/decimal.h"

namespace rs {
namespace {
constexpr uint64_t kSampleCostNs = 1'000'000;
constexpr uint64_t kSampleBurstNs = 128 * kSampleCostNs;
constexpr uint64_t kSamplesPerChunk = 64;
constexpr size_t kKeptSamples = 256;
constexpr uint64_t kSamplesPerVerdict = 16;  // The most frequent key is computed anew after so many.

// The cut does not fall inside a UTF-8 character.
std::string shortened_key(std::string key) {
  if (key.size() <= kMaxShownKeyBytes) return key;
  size_t end = kMaxShownKeyBytes;
  while (end > kMaxShownKeyBytes - 3 && (static_cast<unsigned char>(key[end]) & 0xc0) == 0x80) --end;
  key.resize(end);
  return key + "...";
}

std::string join_value_text(ByteReader* in) {
  const char type = in->fixed<char>();
  if (type == 's') {
    const uint64_t length = in->varint();
    return std::string(in->raw(std::min<uint64_t>(length, in->remaining())));
  }
  const auto low = in->fixed<int64_t>();
  if (type == 't' && low >= 0 && low <= INT64_MAX / 1000) return time_text(low * 1000);
  if (type != 'd') return std::to_string(low);
  const auto high = static_cast<unsigned __int128>(in->fixed<uint64_t>());
  const aggregate::Decimal number{static_cast<__int128>(high << 64 | static_cast<uint64_t>(low)), in->fixed<uint8_t>()};
  return aggregate::is_valid(number) ? aggregate::to_text(number) : "?";
}
}  // namespace

std::string join_key_text(std::string_view key) {
  if (key.empty()) return "null";
  ByteReader in(key);
  std::string text;
  for (const char* separator = ""; !in.done(); separator = ", ") {
    const std::string value = join_value_text(&in);
    text.append(separator).append(in.ok() ? value : "...");
  }
  return text;
}

// A program may get all of its input before it has worked at all, so keyed lines start with a full allowance.
void KeySampler::observe(const Chunk& chunk, uint64_t busy_ns) {
  if (chunk.kind == PayloadKind::kLines || chunk.payload == nullptr) return;
  const uint64_t earned_ns = busy_ns + (chunk.kind == PayloadKind::kKeyed ? kSampleBurstNs : 0);
  if (chunk.kind >= PayloadKind::kErrors) return;
  if (earned_ns <= spent_ns_ || (chunk.kind == PayloadKind::kEntries && !receives_single_rows())) return;
  const uint64_t before = taken_;
  spent_ns_ = std::max(spent_ns_, earned_ns - std::min(earned_ns, kSampleBurstNs)) + sample(chunk) * kSampleCostNs;
  if (taken_ / kSamplesPerVerdict != before / kSamplesPerVerdict) publish();
}

// A combiner sends each key once, however often it occurred, so no key can be hot after it.
bool KeySampler::receives_single_rows() {
  if (single_rows_) return *single_rows_;
  const TaskSpec& task = graph_.tasks[task_.value];
  RS_CHECK(!task.in.empty(), "a task that receives chunks has a channel");
  const ChannelId in = task.in.front();
  single_rows_ = false;
  for (const OutputSpec& output : graph_.tasks[graph_.channels[in.value].from.value].outputs)
    if (output.combine && std::ranges::count(output.channels, in) > 0)
      single_rows_ = !output.combine->make_combiner()->combines();
  return *single_rows_;
}

// Keyed lines and the entries of single rows are both a key and a body, each with its length. The gaps between the
// samples vary, so that input with a period cannot hide a key.
uint64_t KeySampler::sample(const Chunk& chunk) {
  const uint64_t before = taken_, widest_gap = 2 * (chunk.tuples / kSamplesPerChunk) + 1;
  const auto next_gap = [&] { return hash64({reinterpret_cast<const char*>(&taken_), sizeof taken_}) % widest_gap; };
  uint64_t gap = next_gap();
  for (std::string_view rest = *chunk.payload; !rest.empty();) {
    const size_t bytes = aggregate::sized_entry_bytes(rest);
    if (bytes == 0) break;  // The operator reports a malformed payload.
    if (gap-- == 0) {
      keep(aggregate::entry_key(rest));
      gap = next_gap();
    }
    rest.remove_prefix(bytes);
  }
  return taken_ - before;
}

void KeySampler::keep(std::string_view key) {
  if (samples_.size() < kKeptSamples) samples_.emplace_back();
  Sample& sample = samples_[taken_++ % kKeptSamples];
  sample.hash = hash64(key);
  sample.prefix = key.substr(0, 2 * kMaxShownKeyBytes);
}

void KeySampler::publish() {
  RS_CHECK(samples_.size() >= kSamplesPerVerdict, "a few rows prove nothing");
  std::unordered_map<uint64_t, size_t> counts;
  const Sample* top = nullptr;
  size_t most = 0;
  for (const Sample& sample : samples_) {
    const size_t count = ++counts[sample.hash];
    if (count <= most) continue;
    most = count;
    top = &sample;
  }
  RS_CHECK(top != nullptr, "some key is the most frequent");
  const bool is_join = graph_.tasks[task_.value].right_from > 0;
  gauge_.set_top_key(shortened_key(is_join ? join_key_text(top->prefix) : top->prefix),
                     static_cast<uint32_t>(100 * most / samples_.size()));
}
}  // namespace rs
