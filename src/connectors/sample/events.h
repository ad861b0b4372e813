// The events of the source `sample:`. Each follows from the seed, the rate and its number alone, so it can be computed
// again at any time. Stored jobs replay them, so the text of an event must never change.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace rs::sample {
enum class Subject : uint8_t { kOrders, kWeb };  // The numbers are stored.

struct Series {
  Subject subject = Subject::kOrders;
  uint64_t seed = 1;
  uint64_t rate = 100;  // Events per second.
  int64_t start_ns = 0;
};

std::string_view schema_of(Subject subject);  // In the notation of format/data_type.h.
int64_t time_of_event(const Series& series, uint64_t number);
uint64_t events_until(const Series& series, int64_t wall_ns);  // How many have a time that is not later.
// Appends the JSON lines of the events from `first` up to `end`, which is excluded. Their ids count from 1.
void put_events(const Series& series, uint64_t first, uint64_t end, std::string* lines);
}  // namespace rs::sample
