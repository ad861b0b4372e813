// rocksdb_count DIRECTORY KEYS MIB [vector]: counts distinct keys in RocksDB with that much memory, and scans them.
// docs/design/0049-spilling.md has the measurement. It needs Debian's librocksdb-dev:
//
//   g++ -std=c++20 -O2 bench/peers/rocksdb_count.cc -lrocksdb
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/merge_operator.h>
#include <rocksdb/table.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <string>

namespace {
uint64_t count_of(const rocksdb::Slice& value) {
  uint64_t count = 0;
  std::memcpy(&count, value.data(), sizeof count);
  return count;
}

class Add final : public rocksdb::AssociativeMergeOperator {
 public:
  bool Merge(const rocksdb::Slice&, const rocksdb::Slice* old, const rocksdb::Slice& value, std::string* sum,
             rocksdb::Logger*) const override {
    const uint64_t count = count_of(value) + (old == nullptr ? 0 : count_of(*old));
    sum->assign(reinterpret_cast<const char*>(&count), sizeof count);
    return true;
  }
  const char* Name() const override { return "add"; }
};

void require(const rocksdb::Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "%s\n", status.ToString().c_str());
  std::exit(1);
}
}  // namespace

int main(int argc, char** argv) {
  if (argc != 4 && argc != 5) return 2;
  const uint64_t keys = std::stoull(argv[2]), bytes = std::stoull(argv[3]) << 20;
  rocksdb::Options options;
  options.create_if_missing = true;
  options.merge_operator = std::make_shared<Add>();
  options.compression = rocksdb::kNoCompression;
  options.compaction_style = rocksdb::kCompactionStyleUniversal;
  options.write_buffer_size = bytes * 3 / 8;  // There are two of them.
  if (argc == 5) {                            // The memtable for bulk loads, which cannot serve lookups.
    options.memtable_factory = std::make_shared<rocksdb::VectorRepFactory>();
    options.allow_concurrent_memtable_write = false;
  }
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(bytes / 4);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  rocksdb::DB* opened = nullptr;
  require(rocksdb::DB::Open(options, argv[1], &opened));
  const std::unique_ptr<rocksdb::DB> db(opened);

  rocksdb::WriteOptions unlogged;
  unlogged.disableWAL = true;
  rocksdb::WriteBatch batch;
  const uint64_t one = 1;
  for (uint64_t i = 0; i < keys; ++i) {
    const std::string key = "user" + std::to_string(i * 2654435761 % 4294967296);
    require(batch.Merge(key, {reinterpret_cast<const char*>(&one), sizeof one}));
    if (batch.Count() < 4096 && i + 1 < keys) continue;
    require(db->Write(unlogged, &batch));
    batch.Clear();
  }
  require(db->Flush({}));
  uint64_t total = 0;
  const std::unique_ptr<rocksdb::Iterator> each(db->NewIterator({}));
  for (each->SeekToFirst(); each->Valid(); each->Next()) total += count_of(each->value());
  return total == keys ? 0 : 1;
}
