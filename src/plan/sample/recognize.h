// Finds out from the beginning of its files how a table is written (docs/connectors/tables.md). The same bytes and the
// same job always give the same answer, so a state over local files need not keep it.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "io/file.h"
#include "plan/job.h"

namespace rs {
constexpr size_t kSampleBytes = size_t{256} << 10;
constexpr size_t kMostSamples = 64;  // Of files that need no offsets. The others are checked as they are read.

struct TableSample {
  std::string name;                        // Of the file, for messages.
  std::string text;                        // Its beginning, unpacked.
  bool whole = false;                      // Nothing follows.
  bool utf16 = false;                      // What it was before.
  std::string end = {};                    // The last bytes of a longer file, if they are cheap to get.
  std::optional<std::string> schema = {};  // See SourceTable. It is empty for text, and missing if it is not known.
  const Codec* codec = nullptr;            // Of a container file, if it is known.
  std::string definition = {};  // See FileDecoder::definition(). It is empty for a pipe or a compressed file.
};

// Reads up to kSampleBytes of a text that ends at `size` at the latest. Unless `patient`, a stream that pauses for
// half a second behind its second line has given enough.
StatusOr<TableSample> take_sample(io::File& text, std::string name, uint64_t size = UINT64_MAX, bool patient = true);
// Without `decodes_rows`, the sample of a container file has only its schema, unless that leaves names open.
StatusOr<TableSample> sample_file(std::unique_ptr<io::File> file, const std::string& name, uint64_t size,
                                  bool decodes_rows);
StatusOr<TableSample> sample_file(const std::string& path, uint64_t size, io::Directory& directory,
                                  bool decodes_rows = true);

// A live source has not ended, and its last line may be incomplete. Its samples go through this.
TableSample live_sample(TableSample sample);
bool has_first_row(const TableSample& sample);  // It holds more than blank lines and comments.
// True if a live table cannot be recognized until its first line has arrived.
bool awaits_header(const JobSpec& job, const std::vector<TableSample>& samples);

// Asks for the samples of `files` files in turn. kTableUnclear names what can't be told, and the option that says it.
StatusOr<SourceTable> recognize_table(const JobSpec& job, size_t files,
                                      const std::function<StatusOr<TableSample>(size_t)>& sample);

// Adds the columns that the directories in these paths give, except those that a sampled file has itself.
void add_directory_columns(const JobSpec& job, std::span<const std::string> paths, SourceTable* table);
RecordLayout csv_layout(const SourceTable& table);
}  // namespace rs
