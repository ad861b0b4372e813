// The local ends of a transfer: a file or standard input that is read in pieces, a file that appears when it is whole.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "cli/client/backend.h"
#include "cli/console.h"
#include "format/parquet/options.h"
#include "format/table/dialect.h"

namespace rs {
class LocalInput {
 public:
  // "-" is standard input. kNoInput, kInputKind, kInputDenied, kInputUnread.
  static StatusOr<LocalInput> open(const std::string& path, const Console& console, const ClientBackend& backend);
  // The same as text (codecs/packed_file.h). size() stays that of the packed file.
  static StatusOr<LocalInput> open_text(const std::string& path, const Console& console, const ClientBackend& backend,
                                        const std::string& reading = "");
  static LocalInput of(std::string content) { return LocalInput("", nullptr, 0, std::move(content)); }
  static LocalInput of(std::string name, std::unique_ptr<io::File> file) {
    return LocalInput(std::move(name), std::move(file), 0);
  }
  void rewind(std::string head);             // `head` is all that was read so far; it comes again.
  void read_as(const RecordLayout& layout);  // Before the first read: each record becomes one line.

  // The next piece; shorter than `bytes` only at the end. Empty: the end. kCancelled. `room`: a string that is not
  // needed any more, whose memory the piece may have.
  StatusOr<std::string> read(size_t bytes, const std::function<bool()>& cancelled, std::string room = {});
  uint64_t size() const { return size_; }  // as it was when it was opened; 0: not known

 private:
  LocalInput(std::string name, std::unique_ptr<io::File> file, uint64_t size, std::string held = "")
      : name_(std::move(name)), file_(std::move(file)), size_(size), held_(std::move(held)) {}

  std::string name_;
  std::unique_ptr<io::File> file_;  // null: all of it is held
  uint64_t size_ = 0, at_ = 0;
  std::string held_;  // comes before the file's rest
  size_t held_at_ = 0;
};

class LocalOutput {
 public:
  // Beside the target, under another name. A folder as the target: `name` in it. kOutputPath, kOutputDenied.
  static StatusOr<LocalOutput> open(const std::string& target, const std::string& name, const Console& console,
                                    const ClientBackend& backend);
  ~LocalOutput();  // what was not published goes away
  LocalOutput(LocalOutput&& other) noexcept = default;

  // What is written is JSON Lines, and publish() converts it. `options` is SinkSpecPhysical::parquet.
  Status convert_to_parquet(std::string_view options);
  Status write(std::string_view bytes);
  Status publish();  // durable, then under its own name
  const std::string& target() const { return target_; }

 private:
  LocalOutput() = default;
  Status convert();

  std::string target_, temporary_;
  std::optional<ParquetOptions> parquet_;
  std::unique_ptr<io::File> file_;
  io::Directory* directory_ = nullptr;
};
}  // namespace rs
