#include "codecs/packed_file.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "format/file_view.h"
#include "format/pack.h"
#include "io/sim/random.h"
#include "io/sim/world.h"

namespace rs {
namespace {
class PackedFileTest : public testing::Test {
 protected:
  PackedFileTest() : process_(world_.boot()) {}

  std::unique_ptr<io::File> open(const std::string& bytes) {
    world_.disk.put("/in", bytes);
    auto file = process_.directory->open("/in", io::OpenMode::kRead).value();
    const Packing packing = packing_of(*file).value();
    return unpacked(std::move(file), packing, "/in");
  }
  StatusOr<std::string> text_of(const std::string& bytes) {
    const std::unique_ptr<io::File> file = open(bytes);
    std::string text, piece(100'000, '\0');
    while (true) {
      const StatusOr<io::ReadResult> got = file->read(text.size(), {piece.data(), piece.size()});
      if (!got.ok()) return got.status();
      if (got->kind == io::ReadResult::Kind::kEof) return text;
      text.append(piece, 0, got->size);
    }
  }

  io::SimWorld world_{1};
  io::SimProcess process_;
};

std::string some_text(size_t size) {
  io::SimRandom random(size, "text");
  std::string text;
  while (text.size() < size) text += std::to_string(random.below(1000)) + (random.below(9) == 0 ? "\n" : " ");
  text.resize(size);
  return text;
}

TEST_F(PackedFileTest, TheTextComesBack) {
  for (const size_t size : {0, 1, 70'000, 12'000'000}) {
    const std::string text = some_text(size);
    EXPECT_EQ(text_of(gzipped(text)).value(), text) << size;
    EXPECT_EQ(text_of(zstd_streamed(text)).value(), text) << size;
    EXPECT_EQ(text_of(text).value(), text) << "text stands for itself";
  }
}

TEST_F(PackedFileTest, MembersFollowOneAnother) {
  EXPECT_EQ(text_of(gzipped("one\n") + gzipped("") + gzipped("two") + std::string(2000, '\0')).value(), "one\ntwo");
  EXPECT_EQ(text_of(zstd_streamed("one\n") + zstd_streamed("two")).value(), "one\ntwo");
  const std::string skipped("\x50\x2a\x4d\x18\x04\0\0\0size", 12);  // as pzstd puts it before each frame
  EXPECT_EQ(text_of(skipped + zstd_streamed("one\n") + skipped + zstd_streamed("two")).value(), "one\ntwo");
  EXPECT_EQ(error_id(text_of(gzipped("one\n") + "more").status()), ErrorId::kInputDamaged);
  EXPECT_EQ(error_id(text_of(zstd_streamed("one\n") + "more").status()), ErrorId::kInputDamaged);
}

TEST_F(PackedFileTest, ItIsReadAtAnyPlace) {
  const std::string text = some_text(20'000'000);
  const std::unique_ptr<io::File> file = open(gzipped(text));
  io::SimRandom random(7, "places");
  std::string piece(5000, '\0');
  for (int i = 0; i < 40; ++i) {
    const uint64_t at = random.below(text.size() + 10);
    const io::ReadResult got = file->read(at, {piece.data(), piece.size()}).value();
    ASSERT_EQ(got.kind == io::ReadResult::Kind::kEof, at >= text.size());
    if (at < text.size()) {
      EXPECT_EQ(piece.substr(0, got.size), text.substr(at, got.size)) << at;
    }
  }
}

TEST_F(PackedFileTest, ACutFileIsNoWholeOne) {
  for (const std::string& packed : {gzipped(some_text(300)), zstd_streamed(some_text(300))}) {
    for (size_t size = 4; size < packed.size(); ++size)
      EXPECT_EQ(error_id(text_of(packed.substr(0, size)).status()), ErrorId::kInputDamaged) << size;
  }
}

TEST_F(PackedFileTest, ATurnedBitIsFound) {
  const std::string text = some_text(300);
  const std::string packed = gzipped(text);
  constexpr size_t kHeader = 10;  // its time and system say nothing about the text
  size_t found = 0;
  for (size_t bit = 8 * kHeader; bit < 8 * packed.size(); ++bit) {
    std::string other = packed;
    other[bit / 8] = static_cast<char>(other[bit / 8] ^ (1 << bit % 8));
    const StatusOr<std::string> got = text_of(other);
    EXPECT_EQ(got.value_or(text), text) << "a few bits are padding";
    found += got.ok() ? 0 : 1;
  }
  EXPECT_GE(found, 8 * (packed.size() - kHeader) - 7);
}

// A pipe that hands over a few bytes at a time, and has nothing in between.
class SlowPipe final : public FileView {
 public:
  SlowPipe(std::string bytes, size_t step) : FileView(nullptr), bytes_(std::move(bytes)), step_(step) {}
  StatusOr<io::ReadResult> read(uint64_t, std::span<char> to) override {
    waits_ = !waits_;
    if (waits_) return io::ReadResult{io::ReadResult::Kind::kWait};
    if (at_ == bytes_.size()) return io::ReadResult{};
    const size_t size = bytes_.copy(to.data(), std::min(step_, to.size()), at_);
    at_ += size;
    return io::ReadResult{io::ReadResult::Kind::kData, size};
  }

 private:
  const std::string bytes_;
  const size_t step_;
  size_t at_ = 0;
  bool waits_ = false;
};

std::string piped_text(const std::string& bytes, size_t step) {
  const auto file = as_text(std::make_unique<SlowPipe>(bytes, step), "the pipe");
  std::string text;
  for (char piece[4096];;) {
    const StatusOr<io::ReadResult> got = file->read(text.size(), piece);
    if (!got.ok()) return std::string(got.status().message());
    if (got->kind == io::ReadResult::Kind::kEof) return text;
    text.append(piece, got->size);
  }
}

TEST_F(PackedFileTest, AGzipHeaderMayHaveAnyFieldsAndBeCutAnywhere) {
  const std::string text = some_text(900), plain = gzipped(text);
  for (char flags = 0; flags < 32; flags += 2) {
    std::string member = plain.substr(0, 10);
    member[3] = flags;
    if (flags & 4) member.append("\4\0ab\0\0", 6);
    if (flags & 8) member.append("name", 5);
    if (flags & 16) member.append("comment", 8);
    if (flags & 2) member.append("cc");
    member += plain.substr(10);
    for (const size_t step : {1, 3, 7, 11, 64, 9999})
      ASSERT_EQ(piped_text(member + member + member, step), text + text + text) << int{flags} << " " << step;
  }
}

TEST_F(PackedFileTest, Utf16BecomesUtf8) {
  std::string little, big, text;
  std::u16string units = u"\ufeff";
  for (int i = 0; i < 60; ++i) {
    units += u"a\u00e4\u20ac\U0001f327\n";
    text += "a\u00e4\u20ac\U0001f327\n";
  }
  for (const char16_t unit : units) {
    little += {static_cast<char>(unit), static_cast<char>(unit >> 8)};
    big += {static_cast<char>(unit >> 8), static_cast<char>(unit)};
  }
  for (const std::string& bytes : {little, big, gzipped(little)}) {
    for (const size_t step : {1, 3, 9999}) EXPECT_EQ(piped_text(bytes, step), text);
  }
  EXPECT_EQ(text_of(std::string("\xff\xfe\1\xd8x\0\1\xdc", 8)).value(), "\ufffdx\ufffd");
  EXPECT_EQ(error_id(text_of(little + "x").status()), ErrorId::kInputDamaged);
}

TEST_F(PackedFileTest, WhatIsDeclaredDoesNotTakeTheMemory) {
  const Status refused = text_of(zstd_streamed("small\n", 30)).status();
  EXPECT_EQ(error_id(refused), ErrorId::kInputKind) << "it is whole, but unpacking it takes too much";
  EXPECT_EQ(text_of(zstd_streamed("small\n", 27)).value(), "small\n");
}
}  // namespace
}  // namespace rs
