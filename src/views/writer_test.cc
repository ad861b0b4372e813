#include "views/writer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <numeric>
#include <random>

#include "absl/strings/str_cat.h"
#include "io/memory_sorted_file.h"
#include "io/real/lmdb.h"
#include "views/reader.h"

namespace rs::views {
namespace {
using RowCounts = std::map<std::string, int64_t>;

std::vector<Definition> two_views(const std::vector<Index>& indexes) {
  const std::string schema = "id:bigint,v:bigint,note:text";
  return {{.name = "a", .schema = schema, .key = {0}, .indexes = indexes, .id = 1},
          {.name = "b", .schema = schema, .key = {0}, .id = 2}};
}

std::string row_with(uint64_t id, size_t note_bytes = 0) {
  return absl::StrCat(R"({"id":)", id, R"(,"v":)", id * 7 % 11, R"(,"note":")", std::string(note_bytes, 'x'), "\"}");
}

RowCounts rows_of_first_view(io::SortedFileReader* file, size_t index) {
  RowCounts found;
  const auto take = [&found](std::string_view, const CountedRow& counted) {
    return found.emplace(counted.row, counted.count).second;
  };
  EXPECT_EQ(Snapshot::take(file)->scan(0, {.index = index}, take), Ok());
  return found;
}

// A recovery applies many epochs without ending any, and shows only the last.
TEST(ViewWriter, RowsAndIndexesAreTheSumOfTheUpdates) {
  for (const bool is_recovery : {false, true}) {
    for (const uint64_t filled_epoch : {1, 4, 8}) {
      io::MemorySortedFiles files;
      Writer writer(two_views({{"by_v", {1}}, {"by_note", {2, 1}}}), files.create(1));
      std::mt19937_64 random(filled_epoch);
      RowCounts expected;
      for (uint64_t epoch = 1; epoch <= 8; ++epoch) {
        for (int part = 0; part < 3; ++part) {
          std::string lines;
          for (int line = 0; line < 700; ++line) {
            const std::string row = row_with(random() % 3000);
            const int64_t weight = expected.contains(row) && random() % 3 != 0 ? -1 : 1;
            if ((expected[row] += weight) == 0) expected.erase(row);
            absl::StrAppend(&lines, "0 ", weight, " ", row, "\n1 1 ", row, "\n");
          }
          ASSERT_EQ(writer.apply({.epoch = epoch, .ids = {1, 2}, .lines = lines}), Ok());
        }
        if (!is_recovery) {
          ASSERT_EQ(writer.end_epoch(), Ok());
        }
        ASSERT_EQ(writer.apply({.epoch = epoch, .is_filled = epoch >= filled_epoch}), Ok());
        if (is_recovery && epoch < 8) continue;
        ASSERT_EQ(writer.show(), Ok());
        for (size_t index = 0; index <= 2 && epoch >= filled_epoch; ++index)
          ASSERT_EQ(rows_of_first_view(&files, index), expected) << "epoch " << epoch << ", index " << index;
      }
    }
  }
}

// The staged view is compared in several steps, between which both views change.
TEST(ViewWriter, SubscribersGetTheDifferenceToAStagedView) {
  io::MemorySortedFiles files;
  std::vector<Definition> views = two_views({});
  Writer writer(views, files.create(1));
  std::mt19937_64 random(94);
  RowCounts shown, staged;
  const auto changes = [&random](RowCounts* rows, int count) {
    std::string lines;
    for (int line = 0; line < count; ++line) {
      const std::string row = row_with(random() % 60'000);
      const int64_t weight = rows->contains(row) && random() % 3 == 0 ? -1 : 1;
      if (((*rows)[row] += weight) == 0) rows->erase(row);
      absl::StrAppend(&lines, "0 ", weight, " ", row, "\n");
    }
    return lines;
  };
  uint64_t epoch = 1;
  ASSERT_EQ(writer.apply({.epoch = epoch, .is_filled = true, .ids = {1}, .lines = changes(&shown, 50'000)}), Ok());
  ASSERT_EQ(writer.show(), Ok());
  views[0].replaces = std::exchange(views[0].id, 3);
  writer.stage(views);
  ASSERT_EQ(writer.add_staged_rows({.is_fill = true, .ids = {3}, .lines = changes(&staged, 90'000)}), Ok());
  for (bool is_compared = false; !is_compared;) {
    is_compared = writer.index_step().value();
    ASSERT_EQ(writer.apply({.epoch = ++epoch, .ids = {1}, .lines = changes(&shown, 300)}), Ok());
    ASSERT_EQ(writer.show(), Ok());
    ASSERT_EQ(writer.add_staged_rows({.is_fill = true, .ids = {3}, .lines = changes(&staged, 300)}), Ok());
  }
  EXPECT_GT(epoch, 3U);
  writer.redefine(views, "");
  writer.begin_replacing();
  ASSERT_EQ(writer.apply({.epoch = ++epoch, .ids = {3}, .lines = changes(&staged, 300)}), Ok());
  while (!writer.swap_step().value()) {
  }
  ASSERT_EQ(writer.show(), Ok());
  ChangePlace place{epoch};
  const auto follow = [&shown](uint64_t, const Change& change) {
    if ((shown[std::string(change.row)] += change.after - change.before) == 0) shown.erase(std::string(change.row));
  };
  ASSERT_EQ(Snapshot::take(&files)->read_changes(0, SIZE_MAX, &place, follow), Ok());
  EXPECT_TRUE(shown == staged);
}

TEST(ViewWriter, ANegativeCountIsFoundBeforeTheViewsAreFilled) {
  Writer writer(two_views({}), io::MemorySortedFiles::create_private());
  ASSERT_EQ(writer.apply({.epoch = 1, .ids = {1}, .lines = "0 -1 " + row_with(1) + "\n"}), Ok());
  EXPECT_FALSE(writer.end_epoch().ok());
}

// The rows of the second view come first in one case, so those of the first are not written at the end of the file.
TEST(ViewWriter, AFirstLoadFillsThePagesOfTheFile) {
  constexpr size_t kKeyAndNodeBytes = 40;
  std::vector<uint64_t> ids(20'000);
  std::iota(ids.begin(), ids.end(), 0);
  std::ranges::shuffle(ids, std::mt19937_64(1));
  for (const bool is_at_end : {false, true}) {
    for (const size_t note_bytes : {10, 90, 190}) {
      const std::string directory = testing::TempDir() + absl::StrCat("view-writer-", std::random_device()());
      Writer writer(two_views({}), io::create_lmdb(directory, 1).value());
      ASSERT_EQ(writer.apply({.epoch = 1, .ids = {2}, .lines = is_at_end ? "" : "0 1 " + row_with(0) + "\n"}), Ok());
      ASSERT_EQ(writer.end_epoch(), Ok());
      size_t bytes = 0;
      for (const uint64_t id : ids) {
        const std::string row = row_with(id, note_bytes);
        ASSERT_EQ(writer.apply({.epoch = 2, .ids = {1}, .lines = "0 1 " + row + "\n"}), Ok());
        bytes += kKeyAndNodeBytes + row.size();
      }
      ASSERT_EQ(writer.show(), Ok());
      EXPECT_LT(std::filesystem::file_size(directory + "/current"), bytes * (is_at_end ? 12 : 14) / 10) << note_bytes;
      io::remove_lmdb_directory(directory);
    }
  }
}
}  // namespace
}  // namespace rs::views
