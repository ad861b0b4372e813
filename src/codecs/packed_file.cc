#include "codecs/packed_file.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/container.h"
#include "codecs/xlsx/xlsx.h"
#include "format/file_view.h"
#include "format/line_limit.h"
#include "format/unpacker.h"

namespace rs {
namespace {
constexpr size_t kPieceBytes = size_t{256} << 10;      // that is unpacked at once
constexpr size_t kHeldBytes = kLargestLineLimitBytes;  // of text, at least, once there is so much: a line is read again
constexpr int kMostLayers = 3;                         // An archive can be made to contain itself.

class PackedFile final : public FileView {
 public:
  PackedFile(std::unique_ptr<io::File> packed, Packing packing, std::string path)
      : FileView(std::move(packed)), packing_(packing), path_(std::move(path)), unpacker_(make_unpacker(packing)) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset < begin_) begin_anew();
    while (offset >= begin_ + text_.size()) {
      if (!failure_.ok()) return failure_;
      if (ended_) return io::ReadResult{};
      failure_ = more();
      if (std::exchange(waits_, false)) return io::ReadResult{io::ReadResult::Kind::kWait};
    }
    const size_t size = std::min<uint64_t>(to.size(), begin_ + text_.size() - offset);
    std::memcpy(to.data(), text_.data() + (offset - begin_), size);
    return io::ReadResult{io::ReadResult::Kind::kData, size};
  }

 private:
  void begin_anew() {
    unpacker_ = make_unpacker(packing_);
    input_.clear();
    text_.clear();
    begin_ = taken_ = read_ = 0;
    border_ = ended_ = has_more_ = false;
    failure_ = Ok();
  }

  // Unpacks a piece, or finds the end.
  Status more() {
    if (text_.size() >= 2 * kHeldBytes) {
      const size_t old = text_.size() - kHeldBytes;
      text_.erase(0, old);
      begin_ += old;
    }
    if (taken_ == input_.size() && !has_more_) {
      RS_RETURN_IF_ERROR(refill());
      if (waits_) return Ok();
      ended_ = input_.empty();
      if (ended_) return border_ ? Ok() : damaged("unexpected end of file");
    }
    const size_t held = text_.size();
    text_.resize(held + kPieceBytes);
    const StatusOr<Unpacked> step =
        unpacker_->step(std::string_view(input_).substr(taken_), {text_.data() + held, kPieceBytes});
    text_.resize(held + (step.ok() ? step->made : 0));
    if (absl::IsOutOfRange(step.status()))
      return make_error(ErrorId::kInputKind, absl::StrCat(path_, ": ", step.status().message()),
                        {{"next", "decompress it first: zstd --long=31 -dc FILE | rainstorm run '...'"}});
    if (!step.ok()) return damaged(std::string(step.status().message()));
    RS_CHECK(step->eaten > 0 || step->made > 0 || has_more_, "each step of an unpacker moves on");
    taken_ += step->eaten;
    border_ = step->border;
    has_more_ = !border_ && step->made == kPieceBytes;
    return Ok();
  }

  Status refill() {
    input_.resize(kPieceBytes);
    const StatusOr<io::ReadResult> got = file_->read(read_, {input_.data(), input_.size()});
    input_.resize(got.ok() ? got->size : 0);
    waits_ = got.ok() && got->kind == io::ReadResult::Kind::kWait;
    taken_ = 0;
    read_ += input_.size();
    return got.status();
  }

  Status damaged(const std::string& why) const {
    if (packing_ == Packing::kUtf16)
      return make_error(
          ErrorId::kInputDamaged, path_ + " is UTF-16 and ends in the middle of a character",
          {{"next", "recover the readable part: iconv -c -f UTF-16 -t UTF-8 FILE | rainstorm run '...'"}});
    const uint64_t at = read_ - (input_.size() - taken_);
    const char* tool = packing_ == Packing::kGzip ? "gzip" : "zstd";
    return make_error(ErrorId::kInputDamaged, absl::StrCat(path_, " is damaged: ", why),
                      {{"where", absl::StrCat("near byte ", at, " of the compressed file, byte ", begin_ + text_.size(),
                                              " of its text")},
                       {"next", absl::StrCat("get a new copy of the file, or recover the readable part: ", tool,
                                             " -dc FILE | "
                                             "rainstorm run '...'")}});
  }

  const Packing packing_;
  const std::string path_;
  std::unique_ptr<Unpacker> unpacker_;
  std::string input_;  // compressed bytes; the first taken_ are unpacked
  size_t taken_ = 0;
  uint64_t read_ = 0;   // of the compressed file
  std::string text_;    // its newest part
  uint64_t begin_ = 0;  // where that stands in the whole
  bool border_ = false, ended_ = false;
  bool has_more_ = false;  // The unpacker filled its piece, and may give more without new input.
  bool waits_ = false;     // A stream had nothing at the last read.
  Status failure_;
};

// Takes off one layer of packing after the other, as far as the first bytes of each have come.
class TextFile final : public FileView {
 public:
  TextFile(std::unique_ptr<io::File> file, std::string name, std::string argument, std::string* schema,
           std::string reading)
      : FileView(std::move(file)),
        name_(std::move(name)),
        argument_(std::move(argument)),
        reading_(std::move(reading)),
        schema_(schema) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    while (!is_text_) {
      RS_RETURN_IF_ERROR(refusal_);
      char bytes[kSignatureBytes];
      StatusOr<io::ReadResult> got = file_->read(head_.size(), {bytes, kSignatureBytes - head_.size()});
      if (!got.ok()) return got;
      head_.append(bytes, got->size);
      if (got->kind == io::ReadResult::Kind::kData && head_.size() < kSignatureBytes) continue;
      // A first line must not wait for more input.
      const bool enough = head_.find('\n') != head_.npos || packing_of(head_) != Packing::kNone;
      if (got->kind == io::ReadResult::Kind::kWait && !enough) return got;
      refusal_ = open_layer(got->kind == io::ReadResult::Kind::kEof);
    }
    return file_->read(offset, to);
  }

 private:
  Status open_layer(bool ended) {
    const Packing packing = packing_of(head_);
    if (packing == Packing::kOther) return open_workbook();
    const Codec* const codec = codec_of_file(head_);
    if (codec == nullptr || file_->size().value_or(0) == 0)  // A file with a size can be read again at any offset.
      file_ = std::make_unique<RewoundFile>(std::move(file_), std::exchange(head_, {}), ended);
    if (codec != nullptr) file_ = container_text(*codec, std::move(file_), name_, schema_, reading_);
    is_text_ = packing == Packing::kNone || packing == Packing::kContainer;
    if (is_text_) return Ok();
    if (++layers_ > kMostLayers)
      return make_error(ErrorId::kInputKind, absl::StrCat(name_, " is compressed more than ", kMostLayers, " times"),
                        {{"next", "decompress it first"}});
    file_ = std::make_unique<PackedFile>(std::move(file_), packing, name_);
    return Ok();
  }

  // Any other archive is refused.
  Status open_workbook() {
    RS_RETURN_IF_ERROR(check_not_compound_file(head_, *file_, name_));
    if (!is_workbook(head_)) return not_text(head_, name_, argument_);
    if (!is_sheet_reading(reading_)) return workbook_is_not_text(name_);
    file_ = container_text(kXlsxCodec, std::move(file_), name_, schema_, reading_);
    is_text_ = true;
    return Ok();
  }

  const std::string name_, argument_, reading_;
  std::string* const schema_;
  std::string head_;  // The first bytes of the present layer.
  int layers_ = 0;
  bool is_text_ = false;
  Status refusal_;
};
}  // namespace

std::unique_ptr<io::File> as_text(std::unique_ptr<io::File> file, std::string name, std::string argument,
                                  std::string* schema, std::string reading) {
  return std::make_unique<TextFile>(std::move(file), std::move(name), std::move(argument), schema, std::move(reading));
}

std::unique_ptr<io::File> unpacked(std::unique_ptr<io::File> packed, Packing packing, std::string path,
                                   std::string reading) {
  if (packing == Packing::kNone) return packed;
  return as_text(std::move(packed), std::move(path), "FILE", nullptr, std::move(reading));
}
}  // namespace rs
