// Keys as a terminal sends them. Pure.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace rs {
enum class TopKey {
  kUp,
  kDown,
  kLeft,
  kRight,
  kPageUp,
  kPageDown,
  kHome,
  kEnd,
  kSort,
  kSortBack,
  kEnded,
  kRedraw,
  kQuit
};

class TopKeys {
 public:
  // Over a slow connection a key may come in pieces. What means nothing here is left out.
  std::vector<TopKey> read(std::string_view bytes);

 private:
  std::string rest_;  // the begin of a key
};
}  // namespace rs
