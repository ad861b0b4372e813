#include "format/parquet/converter.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "format/file_view.h"
#include "format/line_limit.h"
#include "format/parquet/protocol.h"

namespace rs {
namespace {
Status no_converter(const std::string& what) {
  return make_error(
      ErrorId::kNoConverter, "Parquet needs the program rainstorm-parquet, which " + what,
      {{"next",
        "build it with ./dev parquet in the sources of this release, and install it beside rainstorm or in "
        "PATH; see docs/connectors/parquet.md"}});
}

// One run of rainstorm-parquet. `name` is what its errors call the input.
class Conversion {
 public:
  static StatusOr<Conversion> start(std::vector<std::string> arguments, std::string name) {
    if (start_converter == nullptr) return no_converter("is not available here");
    arguments.insert(arguments.begin(), {"rainstorm-parquet", kParquetProtocol});
    StatusOr<std::unique_ptr<io::Filter>> filter = start_converter(arguments);
    if (absl::IsNotFound(filter.status())) return no_converter("is not installed");
    if (!filter.ok()) return no_converter(absl::StrCat("could not be started: ", filter.status().message()));
    return Conversion(*std::move(filter), std::move(name));
  }

  Status write(std::string_view bytes) { return filter_->write(bytes) ? Ok() : ended_early(); }

  // Ends the input, and replaces `frame` by the next one.
  Status read(std::string* frame) {
    filter_->close_input();
    if (!fill(sizeof(ParquetFrameLength), frame)) return ended_early();
    const auto length = ByteReader(*frame).fixed<ParquetFrameLength>();
    if (length > kParquetFrameBytes) return no_converter("gave an invalid answer");
    return fill(length, frame) ? Ok() : ended_early();
  }

  Status finish() {
    const io::FilterExit end = filter_->wait();
    const std::string why(absl::StripAsciiWhitespace(end.message));
    switch (static_cast<ConverterExit>(end.code)) {
      case ConverterExit::kOk:
        return Ok();
      case ConverterExit::kDamaged:
        return make_error(ErrorId::kInputDamaged, absl::StrCat(name_, " is not a readable Parquet file: ", why),
                          {{"next", "get a new copy of the file; one that is still being written has no footer yet"}});
      case ConverterExit::kWrongType:
        return make_error(ErrorId::kParquetType, why,
                          {{"next", "change or omit types=, or convert the column in a stage before the sink"}});
      case ConverterExit::kFailed:
        return make_error(ErrorId::kIo, absl::StrCat("could not convert ", name_, ": ", why),
                          {{"next", "check the free memory, and the free space in TMPDIR or /tmp"}});
      default:
        return no_converter(absl::StrCat("failed on ", name_, " with exit code ", end.code, ": ", why));
    }
  }

 private:
  Conversion(std::unique_ptr<io::Filter> filter, std::string name)
      : filter_(std::move(filter)), name_(std::move(name)) {}

  bool fill(size_t size, std::string* to) {
    to->resize(size);
    for (size_t filled = 0; filled < size;) {
      const size_t got = filter_->read(std::span(*to).subspan(filled));
      if (got == 0) return false;
      filled += got;
    }
    return true;
  }
  Status ended_early() {
    const Status status = finish();
    return status.ok() ? no_converter("gave an incomplete answer") : status;
  }

  std::unique_ptr<io::Filter> filter_;
  std::string name_;
};

class ParquetText final : public FileView {
 public:
  ParquetText(std::unique_ptr<io::File> file, std::string path, std::string name)
      : FileView(std::move(file)), path_(std::move(path)), name_(std::move(name)) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset < begin_) begin_anew();
    while (offset >= begin_ + text_.size()) {
      RS_RETURN_IF_ERROR(failure_);
      if (ended_) return io::ReadResult{};
      failure_ = more();
      if (std::exchange(waits_, false)) return io::ReadResult{io::ReadResult::Kind::kWait};
    }
    return io::ReadResult{io::ReadResult::Kind::kData, text_.copy(to.data(), to.size(), offset - begin_)};
  }

 private:
  void begin_anew() {
    conversion_.reset();
    text_.clear();
    begin_ = sent_ = 0;
    has_begun_ = ended_ = false;
    failure_ = Ok();
  }

  Status more() {
    if (!has_begun_) return begin();
    if (text_.size() >= 2 * kLargestLineLimitBytes) {  // The reader may return to the start of a line.
      const size_t old = text_.size() - kLargestLineLimitBytes;
      text_.erase(0, old);
      begin_ += old;
    }
    RS_RETURN_IF_ERROR(conversion_->read(&frame_));
    text_ += frame_;
    ended_ = frame_.empty();
    return ended_ ? conversion_->finish() : Ok();
  }

  Status begin() {
    if (!conversion_) {
      RS_ASSIGN_OR_RETURN(started, Conversion::start({"read", path_.empty() ? "-" : path_}, name_));
      conversion_.emplace(std::move(started));
    }
    for (frame_.resize(size_t{256} << 10); path_.empty();) {
      RS_ASSIGN_OR_RETURN(got, file_->read(sent_, frame_));
      waits_ = got.kind == io::ReadResult::Kind::kWait;
      if (waits_) return Ok();
      if (got.kind == io::ReadResult::Kind::kEof) break;
      RS_RETURN_IF_ERROR(conversion_->write({frame_.data(), got.size}));
      sent_ += got.size;
    }
    has_begun_ = true;
    return Ok();
  }

  const std::string path_, name_;
  std::optional<Conversion> conversion_;
  uint64_t sent_ = 0;  // Bytes of the file that the converter has.
  std::string frame_;
  std::string text_;    // The newest part of the text,
  uint64_t begin_ = 0;  // and its offset.
  bool has_begun_ = false, waits_ = false, ended_ = false;
  Status failure_;
};

// The settings come first on standard input, because thousands of columns do not fit into an argument.
StatusOr<std::string> write_parquet(const char* command, const ParquetOptions& options, const std::string& earlier,
                                    std::string_view input, size_t files, const ParquetPieces& write) {
  RS_ASSIGN_OR_RETURN(conversion, Conversion::start({command}, "the output"));
  std::string settings, length;
  put_string(&settings, encode_parquet_options(options));
  put_string(&settings, earlier);
  put_fixed(&length, static_cast<ParquetFrameLength>(settings.size()));
  RS_RETURN_IF_ERROR(conversion.write(length + settings));
  RS_RETURN_IF_ERROR(conversion.write(input));
  std::string columns, piece;
  RS_RETURN_IF_ERROR(conversion.read(&columns));
  for (size_t file = 0; file < files; file += piece.empty()) {
    RS_RETURN_IF_ERROR(conversion.read(&piece));
    RS_RETURN_IF_ERROR(write(file, piece));
  }
  RS_RETURN_IF_ERROR(conversion.finish());
  return columns;
}
}  // namespace

Status check_converter() {
  RS_ASSIGN_OR_RETURN(conversion, Conversion::start({"check"}, "a trial"));
  return conversion.finish();
}

std::unique_ptr<io::File> parquet_text(std::unique_ptr<io::File> file, std::string path, std::string name) {
  RS_CHECK(file != nullptr, "a view has a file");
  return std::make_unique<ParquetText>(std::move(file), std::move(path), std::move(name));
}

StatusOr<DataType> parquet_columns(const std::string& path) {
  RS_ASSIGN_OR_RETURN(conversion, Conversion::start({"columns", path}, path));
  std::string text;
  RS_RETURN_IF_ERROR(conversion.read(&text));
  RS_RETURN_IF_ERROR(conversion.finish());
  StatusOr<DataType> columns = parse_schema(text);
  return columns.ok() ? columns : no_converter("gave an invalid answer");
}

StatusOr<std::string> encode_parquet(std::string_view json_lines, std::string_view options) {
  RS_ASSIGN_OR_RETURN(decoded, decode_parquet_options(options));
  std::string file;
  const auto append = [&file](size_t, std::string_view piece) {
    file += piece;
    return Ok();
  };
  RS_RETURN_IF_ERROR(write_parquet("write", decoded, "", json_lines, 1, append).status());
  return file;
}

StatusOr<std::string> encode_parquet_files(const std::vector<std::string>& paths, const ParquetOptions& options,
                                           const std::string& earlier, const ParquetPieces& write) {
  RS_CHECK(!paths.empty(), "there is something to convert");
  std::string list;
  for (const std::string& path : paths) put_string(&list, path);
  return write_parquet("write-files", options, earlier, list, paths.size(), write);
}
}  // namespace rs
