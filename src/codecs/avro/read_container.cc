// Reads all rows of a container file in order, as lines of JSON.
#include "absl/strings/str_cat.h"
#include "codecs/avro/block_reader.h"
#include "codecs/avro/container.h"
#include "codecs/avro/decoder.h"
#include "codecs/avro/row_type.h"
#include "format/line_limit.h"

namespace rs::codecs::avro {
namespace {
class ContainerDecoder final : public FileDecoder {
 public:
  explicit ContainerDecoder(io::File* file) : blocks_(file) {}

  void set_reading(const std::string& word) override { blocks_.set_reading(word); }
  std::string definition() const override { return blocks_.schema_text(); }

  StatusOr<std::optional<DataType>> schema() override {
    RS_ASSIGN_OR_RETURN(has_header, blocks_.read_header());
    return has_header ? std::optional(row_type_for(blocks_.schema())) : std::nullopt;
  }

  // The rows before a damaged one are returned first, so that the text does not depend on the sizes of reads.
  StatusOr<BlockReader::Outcome> read(std::string* lines) override {
    RS_RETURN_IF_ERROR(damage_);
    RS_ASSIGN_OR_RETURN(outcome, blocks_.reach_rows());
    const size_t begin = lines->size();
    for (; blocks_.rows_left > 0 && lines->size() - begin < kLinesBytes; --blocks_.rows_left) {
      ++row_number_;
      const Status status = decoder_.decode(*blocks_.schema().row, &blocks_.rows, kLargestLineLimitBytes - 1, lines);
      if (!status.ok()) {
        damage_ = damaged_row(row_number_, status);
        if (lines->size() == begin) return damage_;
        break;
      }
      lines->push_back('\n');
    }
    return outcome;
  }

 private:
  BlockReader blocks_;
  uint64_t row_number_ = 0;
  Decoder decoder_;
  Status damage_;
};
}  // namespace

Status damaged_row(uint64_t number, const Status& fault) {
  return absl::DataLossError(absl::StrCat("in row ", number, ", ", fault.message()));
}

std::unique_ptr<FileDecoder> open_decoder(io::File* file) { return std::make_unique<ContainerDecoder>(file); }
}  // namespace rs::codecs::avro
