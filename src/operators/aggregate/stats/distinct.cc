// approx_distinct. Like keys, values are the same if their text is.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <numbers>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/hash.h"
#include "operators/aggregate/stats/aggregates.h"
#include "rows/value/convert.h"

namespace rs::stats {
namespace {
using rows::Value;

constexpr int kIndexBits = 14;
constexpr size_t kRegisters = size_t{1} << kIndexBits;
constexpr uint8_t kHighestRegister = 64 - kIndexBits + 1;
constexpr size_t kMostHashes = 512;

// A HyperLogLog. It keeps the hashes themselves until there are more than kMostHashes, whatever their order was.
struct Sketch {
  std::vector<uint64_t> hashes;    // Ascending.
  std::vector<uint8_t> registers;  // Empty while it has hashes.
};

// The estimator of O. Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017), which needs no
// table of biases. Its correction for saturated registers is left out, because 64-bit hashes do not saturate them.
int64_t estimate(const std::vector<uint8_t>& registers) {
  RS_CHECK(registers.size() == kRegisters, "the sketch is dense");
  std::array<uint32_t, kHighestRegister + 1> histogram{};
  for (const uint8_t value : registers) ++histogram[value];
  if (histogram[0] == kRegisters) return 0;
  double sum = 0;
  for (size_t value = kHighestRegister; value > 0; --value) sum = (sum + histogram[value]) / 2;
  constexpr auto kSize = static_cast<double>(kRegisters);
  double power = histogram[0] / kSize, sigma = power;
  for (double weight = 1; power > 0; weight *= 2) {
    power *= power;
    sigma += power * weight;
  }
  return std::llround(std::min(kSize * kSize / (2 * std::numbers::ln2) / (sum + kSize * sigma), 0x1p62));
}

class ApproximateDistinct final : public PerGroup<Sketch> {
 public:
  explicit ApproximateDistinct(rows::Slot argument) : argument_(argument) {}

  void add(const GroupedRows& in) override {
    for_each_value(in, argument_, [&](Sketch& sketch, const Value& value) {
      if (!rows::is_missing(value)) insert(sketch, hash64(rows::to_text(value, in.arena)));
    });
  }

  void write(GroupId group, PartWriter& out) const override {
    const Sketch& sketch = states_[group];
    if (sketch.hashes.empty() && sketch.registers.empty()) return;
    std::string* const part = out.part();
    put_varint(part, sketch.hashes.size());
    for (const uint64_t hash : sketch.hashes) put_fixed(part, hash);
    part->append(sketch.registers.begin(), sketch.registers.end());
  }

  bool merge(GroupId group, ByteReader& in) override {
    Sketch& sketch = states_[group];
    const uint64_t hashes = in.varint();
    if (hashes > kMostHashes) return false;
    for (uint64_t i = 0; i < hashes; ++i) insert(sketch, in.fixed<uint64_t>());
    if (hashes > 0) return in.ok();
    const std::string_view registers = in.raw(kRegisters);
    const auto is_valid = [](char value) { return static_cast<uint8_t>(value) <= kHighestRegister; };
    if (!in.ok() || !std::ranges::all_of(registers, is_valid)) return false;
    if (sketch.registers.empty()) make_dense(sketch);
    for (size_t i = 0; i < kRegisters; ++i)
      sketch.registers[i] = std::max(sketch.registers[i], static_cast<uint8_t>(registers[i]));
    return true;
  }

  std::optional<Value> result(GroupId group, rows::Arena*) const override {
    const Sketch& sketch = states_[group];
    return Value::of_integer(sketch.registers.empty() ? std::ssize(sketch.hashes) : estimate(sketch.registers));
  }

 private:
  static void set_register(Sketch& sketch, uint64_t hash) {
    const auto value = static_cast<uint8_t>(std::countl_zero(hash << kIndexBits | 1u << (kIndexBits - 1)) + 1);
    uint8_t& old = sketch.registers[hash >> (64 - kIndexBits)];
    old = std::max(old, value);
  }

  void make_dense(Sketch& sketch) {
    RS_CHECK(sketch.registers.empty(), "a sketch becomes dense once");
    sketch.registers.resize(kRegisters);
    heap_bytes_ += kRegisters - sketch.hashes.size() * sizeof(uint64_t);
    for (const uint64_t hash : std::exchange(sketch.hashes, {})) set_register(sketch, hash);
  }

  void insert(Sketch& sketch, uint64_t hash) {
    if (!sketch.registers.empty()) return set_register(sketch, hash);
    const auto at = std::ranges::lower_bound(sketch.hashes, hash);
    if (at != sketch.hashes.end() && *at == hash) return;
    sketch.hashes.insert(at, hash);
    heap_bytes_ += sizeof hash;
    if (sketch.hashes.size() > kMostHashes) make_dense(sketch);
  }

  const rows::Slot argument_;
};
}  // namespace

std::unique_ptr<Aggregate> make_approximate_distinct(const Aggregation& aggregation) {
  return std::make_unique<ApproximateDistinct>(aggregation.argument);
}
}  // namespace rs::stats
