// The segments of a stream: it writes them from sealed journals, and deletes them by retention (S6).
#pragma once
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "hydfs/writer.h"
#include "streams/group_files.h"
#include "streams/journal.h"

namespace rs::streams {
struct Segment {
  Uuid file;
  uint64_t number = 0;
  Bounds bounds;
};

class Archive {
 public:
  Archive(Identity stream, GroupFiles* files, io::Clock* clock, io::Random* random);

  // Lists the segments that lead up to the oldest journal without a gap. A deposed owner may have created an older one
  // again.
  void load(const Journal& oldest);
  // Makes progress in turning a journal into a segment. It is called with the same journal until it returns true; then
  // the journal's file is being deleted. Unless `hurry` is set, little is written at a time, so that appends pass.
  bool store(const Journal& sealed, bool hurry);
  void apply_retention(const storage::Retention& retention, uint64_t end);
  void remove_strays(const Journal& oldest);  // Deletes the files that are older than all those in use.
  void stop() { writing_ = nullptr; }

  const std::deque<Segment>& segments() const { return segments_; }  // Oldest first.

 private:
  struct Writing {
    std::string name;
    Pieces pieces;
    size_t added = 0;
    std::optional<hydfs::Writer> writer = {};
    bool ended = false;
  };
  void begin_segment(const Journal& sealed);
  void write_pieces(bool hurry);

  const Identity stream_;
  GroupFiles& files_;
  io::Clock& clock_;
  io::Random& random_;
  std::deque<Segment> segments_;
  std::unique_ptr<Writing> writing_;
  int64_t retry_ns_ = INT64_MIN;
};
}  // namespace rs::streams
