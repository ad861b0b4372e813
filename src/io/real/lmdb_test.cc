#include "io/real/lmdb.h"

#include <gtest/gtest.h>

#include <random>
#include <vector>

#include "io/memory_sorted_file.h"
#include "io/real/real.h"
#include "io/real/scratch_folder.h"

namespace rs::io {
namespace {
std::vector<std::pair<std::string, std::string>> entries_from(SortedEntries* file, std::string_view from) {
  std::vector<std::pair<std::string, std::string>> entries;
  file->scan(from, [&entries](std::string_view key, std::string_view value) {
    entries.emplace_back(key, value);
    return true;
  });
  return entries;
}

// Runs of adjacent keys fill and empty whole pages under the file's cursor.
TEST(Lmdb, ItEqualsTheFileInMemoryUnderRandomChanges) {
  const ScratchFolder folder;
  const std::unique_ptr<SortedFile> real = create_private_lmdb(folder.path()).value();
  const std::unique_ptr<SortedFile> model = MemorySortedFiles::create_private();
  std::mt19937_64 random(1);
  for (int run = 0; run < 1'500; ++run) {
    const uint64_t first = random() % 3'000, length = random() % 120, erased_of_four = random() % 5;
    for (uint64_t step = 0; step < length; ++step) {
      const std::string key =
          std::to_string(10'000 + (run % 2 == 0 ? first + step : first - step)) + std::string(90, 'k');
      const std::string value(random() % 40 == 0 ? 9'000 : random() % 200, static_cast<char>(random()));
      ASSERT_EQ(real->get(key), model->get(key));
      const bool erases = random() % 4 < erased_of_four;
      for (SortedFile* file : {real.get(), model.get()}) erases ? file->erase(key) : file->put(key, value);
    }
    if (random() % 8 == 0) {
      ASSERT_TRUE(real->commit().ok());
    }
    if (run % 50 == 0) {
      ASSERT_TRUE(entries_from(real.get(), "1") == entries_from(model.get(), "1"));
    }
  }
  EXPECT_TRUE(real->status().ok());
}

TEST(Lmdb, AnEarlierIncarnationCannotReplaceALaterOne) {
  const ScratchFolder folder;
  const std::string directory = folder.path() + "/views";
  {
    const std::unique_ptr<SortedFile> later = create_lmdb(directory, 10).value(),
                                      earlier = create_lmdb(directory, 9).value();
    EXPECT_TRUE(absl::IsUnavailable(read_lmdb(directory)->snapshot().status()));
    for (SortedFile* file : {later.get(), earlier.get()}) {
      file->put("writer", file == later.get() ? "later" : "earlier");
      ASSERT_TRUE(file->commit().ok() && file->publish().ok());
    }
    later->put("writer", "not committed");
  }
  const std::unique_ptr<SortedFileReader> reader = read_lmdb(directory);
  EXPECT_EQ(reader->snapshot().value()->get("writer"), "later");
  remove_lmdb_directory(directory);
  EXPECT_TRUE(absl::IsUnavailable(reader->snapshot().status()));
}
}  // namespace
}  // namespace rs::io
