#include "connectors/sample/events.h"

#include <algorithm>
#include <array>
#include <span>

#include "absl/strings/str_cat.h"
#include "base/time.h"
#include "base/time_text.h"

namespace rs::sample {
namespace {
constexpr auto kSecondNs = static_cast<uint64_t>(kSecond);

// The random choices of one event. It is SplitMix64, whose results are the same on every machine.
class Choices {
 public:
  Choices(uint64_t seed, uint64_t number) : state_(mixed(mixed(seed) + number)) {}

  uint64_t below(uint64_t bound) { return mixed(state_ += 0x9e3779b97f4a7c15) % bound; }
  bool happens(uint64_t percent) { return below(100) < percent; }
  // Low numbers are more frequent than high ones.
  uint64_t skewed_below(uint64_t bound) {
    const uint64_t first = below(bound);
    return std::min(first, below(bound));
  }

 private:
  static uint64_t mixed(uint64_t value) {
    value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9;
    value = (value ^ value >> 27) * 0x94d049bb133111eb;
    return value ^ value >> 31;
  }

  uint64_t state_;
};

// An alert needs something to report, so something goes wrong from the 20th to the 40th second of each minute.
bool is_incident(uint64_t second) { return second % 60 >= 20 && second % 60 < 40; }

// It rises from 0 to 100 and falls again within 90 seconds, so that a chart has a shape.
uint64_t wave_percent(uint64_t second) {
  constexpr uint64_t kHalfPeriod = 45;
  const uint64_t phase = second % (2 * kHalfPeriod);
  return std::min(phase, 2 * kHalfPeriod - phase) * 100 / kHalfPeriod;
}

void put_order(uint64_t second, Choices* choices, std::string* line) {
  struct Product {
    const char* name;
    uint64_t cents;
  };
  static constexpr std::array<Product, 8> kProducts = {{{"umbrella", 1890},
                                                        {"socks", 650},
                                                        {"hat", 2400},
                                                        {"gloves", 1475},
                                                        {"poncho", 990},
                                                        {"boots", 6900},
                                                        {"raincoat", 8950},
                                                        {"tent", 15900}}};
  static constexpr std::array kCities = {"Oslo", "Lisbon", "Tokyo", "Nairobi", "Lima", "Portland"};
  const uint64_t customer = choices->skewed_below(1000), city = customer % kCities.size();
  const Product& product = kProducts.at(choices->skewed_below(kProducts.size()));
  const uint64_t quantity = 1 + (choices->happens(wave_percent(second)) ? choices->below(5) : 0);
  const uint64_t cents = product.cents * quantity;
  const bool has_outage = is_incident(second) && city == second / 60 % kCities.size();
  absl::StrAppend(line, R"(,"customer":)", customer + 1, R"(,"city":")", kCities.at(city), R"(","product":")",
                  product.name, R"(","quantity":)", quantity, R"(,"amount":)", cents / 100, ".",
                  absl::Dec(cents % 100, absl::kZeroPad2), R"(,"status":")",
                  choices->happens(has_outage ? 80 : 2) ? "failed" : "paid", "\"");
}

void put_request(uint64_t second, Choices* choices, std::string* line) {
  static constexpr std::array<std::string_view, 7> kPaths = {"/",         "/search", "/product", "/cart",
                                                             "/checkout", "/login",  "/help"};
  const uint64_t visitor = choices->skewed_below(254);
  const std::string_view path = kPaths.at(choices->skewed_below(kPaths.size()));
  const bool is_checkout = path == "/checkout", has_outage = is_checkout && is_incident(second);
  const bool has_failed = choices->happens(has_outage ? 80 : 1), is_missing = choices->happens(3);
  const uint64_t ms = 5 + choices->skewed_below(has_outage ? 3000 : 60 + 2 * wave_percent(second));
  const int status = has_failed ? 500 : is_missing ? 404 : 200;
  absl::StrAppend(line, R"(,"ip":"192.0.2.)", visitor + 1, R"(","method":")",
                  is_checkout || path == "/login" ? "POST" : "GET", R"(","path":")", std::string(path),
                  R"(","status":)", status, R"(,"ms":)", ms);
}
}  // namespace

std::string_view schema_of(Subject subject) {
  return subject == Subject::kOrders ? "id:bigint,ts:timestamptz,customer:bigint,city:text,product:text,"
                                       "quantity:bigint,amount:decimal(10,2),status:text"
                                     : "id:bigint,ts:timestamptz,ip:text,method:text,path:text,status:bigint,ms:bigint";
}

int64_t time_of_event(const Series& series, uint64_t number) {
  const uint64_t within_second_ns = (number % series.rate * kSecondNs + series.rate - 1) / series.rate;
  return series.start_ns + static_cast<int64_t>(number / series.rate * kSecondNs + within_second_ns);
}

uint64_t events_until(const Series& series, int64_t wall_ns) {
  if (wall_ns < series.start_ns) return 0;
  const auto span_ns = static_cast<uint64_t>(wall_ns - series.start_ns);
  return span_ns / kSecondNs * series.rate + span_ns % kSecondNs * series.rate / kSecondNs + 1;
}

void put_events(const Series& series, uint64_t first, uint64_t end, std::string* lines) {
  int64_t spelled_ms = -1;
  std::string time;
  for (uint64_t number = first; number < end; ++number) {
    if (const int64_t ms = time_of_event(series, number) / kMillisecond; ms != spelled_ms) {
      spelled_ms = ms;
      time = time_text(ms * kMillisecond);
    }
    absl::StrAppend(lines, R"({"id":)", number + 1, R"(,"ts":")", time, "\"");
    Choices choices(series.seed, number);
    (series.subject == Subject::kOrders ? put_order : put_request)(number / series.rate, &choices, lines);
    lines->append("}\n");
  }
}
}  // namespace rs::sample
