// Regular expressions on bytes. RE2 does the work; only regex.cc includes its headers, which are slow to compile.
#pragma once
#include <memory>
#include <string_view>

namespace re2 {
class RE2;
}

namespace rs {
class Regex {
 public:
  enum class Prefer { kFirst, kLongest };   // among the matches that begin leftmost: perl's choice, or POSIX's
  enum class Unit { kBytes, kCharacters };  // What a dot matches; characters are those of UTF-8.
  Regex(std::string_view expression, Prefer prefer, Unit unit = Unit::kBytes);
  ~Regex();
  Regex(Regex&&) noexcept;
  bool ok() const;  // false: too big, or not RE2's syntax
  // The leftmost match at or behind `from`; ^ and $ are line ends, \b looks at the bytes beside.
  bool find(std::string_view text, size_t from, size_t* begin, size_t* end) const;
  bool matches(std::string_view text) const;

 private:
  std::unique_ptr<re2::RE2> re_;
};
}  // namespace rs
