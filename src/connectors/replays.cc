#include "connectors/replays.h"

#include "base/check.h"
#include "base/error.h"

namespace rs {
// The engine asks for all runs of an epoch in each of its steps, so those that find no free connection start later.
bool Replays::fetch(const Split& run) {
  RS_CHECK(run.begin < run.end, "a split has lines");
  const Range range{run.file, run.begin, run.end};
  if (texts_.contains(range)) return true;
  if (!downloads_.contains(range) && downloads_.size() < most_downloads_) {
    const bool continues = spare_ && spare_file_ == run.file && spare_->offset() == run.begin;
    if (std::unique_ptr<OrderedLines> reader = continues ? std::move(spare_) : open_(run))
      downloads_[range].reader = std::move(reader);
    else
      texts_.emplace(range, make_error(ErrorId::kStateDamaged, "the job's position lacks an object that it has read"));
  }
  advance_all();
  return texts_.contains(range);
}

// A download that the engine has stopped asking for must finish too, or it would keep its connection.
void Replays::advance_all() {
  for (auto each = downloads_.begin(); each != downloads_.end();) {
    auto& [range, download] = *each;
    const StatusOr<bool> done = advance(std::get<2>(range), &download);
    if (done.ok() && !*done) {
      ++each;
      continue;
    }
    texts_.emplace(range, done.ok() ? StatusOr<std::string>(std::move(download.text)) : done.status());
    if (done.ok() && !download.reader->at_end()) {
      spare_ = std::move(download.reader);
      spare_file_ = std::get<0>(range);
    }
    each = downloads_.erase(each);
    woken_();
  }
}

StatusOr<bool> Replays::advance(uint64_t end, Download* download) {
  for (OrderedLines& reader = *download->reader; reader.offset() < end;) {
    RS_ASSIGN_OR_RETURN(block, reader.peek());
    if (!block) return false;
    const std::string_view lines = block->substr(0, end - reader.offset());
    if (!lines.ends_with('\n'))
      return make_error(ErrorId::kInputChanged, "an object has other lines than when it was first read");
    download->text += lines;
    reader.consume(lines.size());
  }
  return true;
}

void Replays::release(const Split& run) {
  downloads_.erase({run.file, run.begin, run.end});
  texts_.erase({run.file, run.begin, run.end});
}

StatusOr<std::string_view> Replays::text(const Split& split) const {
  for (auto found = texts_.upper_bound({split.file, split.begin, UINT64_MAX});;) {
    RS_CHECK(found != texts_.begin(), "a split is fetched before it is read");
    const auto& [range, text] = *--found;
    const auto [file, begin, end] = range;
    if (file != split.file || end < split.end) continue;
    RS_RETURN_IF_ERROR(text.status());
    return std::string_view(*text).substr(split.begin - begin, split.end - split.begin);
  }
}
}  // namespace rs
