// Input that is read in turn, by the pacer alone: a stream, a file that grows, compressed files, or any input under
// --rate.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "engine/graph.h"
#include "engine/split_reader.h"
#include "engine/transport.h"

namespace rs {
class Tail;

// How the files of an input are read.
SplitReader::Kind reader_kind(SourcePolicy::Input input);

class LiveInput {
 public:
  struct Piece {
    enum class Kind { kLines, kWait, kEnd };
    Kind kind = Kind::kWait;
    std::string_view lines;  // valid until the next call
    uint32_t file = 0;
    uint64_t begin = 0, end = 0;
    int64_t wake_ns = 0;  // kWait: not before
  };

  LiveInput(const Graph& graph, io::Directory* directory, io::File* stream, Tail* tail = nullptr,
            Inputs* inputs = nullptr);
  Status seek_behind(const Split& split);  // goes on after what is recorded
  // Ends at `up_to` at the latest, which is a line end.
  StatusOr<Piece> next(int64_t now_ns, uint64_t up_to = UINT64_MAX);
  bool waits() const { return waits_; }  // for input or for the rate: epochs close early (E1)

 private:
  uint64_t allowed(int64_t now_ns);
  StatusOr<std::string_view> read_stream();
  StatusOr<std::string_view> read_file();
  bool at_hand();
  Piece wait(int64_t now_ns, int64_t wake_ns);

  const Graph& graph_;
  io::File* stream_;
  Tail* tail_;
  Inputs* const inputs_;  // null: files can be read at any time
  SplitReader reader_;
  std::string buffer_;     // of a stream
  size_t held_ = 0;        // bytes of it that were read and are of use
  size_t whole_ = 0;       // of those, up to the last line end
  size_t handed_out_ = 0;  // of those, by the last call
  uint32_t file_ = 0;
  uint64_t offset_ = 0;
  uint64_t size_ = SplitReader::kUnknown;  // of the present file, if it has an end that is known
  bool ended_ = false, waits_ = false;
  int64_t started_ns_ = -1, waiting_since_ns_ = -1;
  uint64_t taken_ = 0;  // tuples since started_ns_
};
}  // namespace rs
