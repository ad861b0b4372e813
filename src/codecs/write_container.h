// Turns JSON Lines into container files whose types come from all rows
// (docs/internals/design/files.md#writing-parquet-and-avro). Errors: those of the input and the output, and
// kParquetType.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "codecs/codec.h"
#include "codecs/file_codec.h"
#include "codecs/infer_types.h"
#include "format/parquet/options.h"

namespace rs {
// The simulator sets this function, which then replaces that of every format. Its lines are not JSON.
inline decltype(FileCodec::open_encoder) simulated_encoder = nullptr;

// While it looks at the rows, it writes a *draft* with the types of the first ones. Those are usually the types of all
// rows, and the draft is then the file. Otherwise the caller passes the rows again.
class ContainerWriter {
 public:
  // `earlier_columns` are those of the previous file of the same output, or empty. Errors: kStateDamaged.
  static StatusOr<std::unique_ptr<ContainerWriter>> open(const ParquetOptions& options,
                                                         std::string_view earlier_columns, FileEncoder::Output draft);
  ContainerWriter(const FileCodec& codec, codecs::TypeHints hints, std::string compression, FileEncoder::Output draft);

  Status add(std::string_view text);  // The text may end within a line.
  Status end_file();                  // Only the first file has a draft. The others contribute to the types.

  // These follow the last end_file().
  DataType columns() const { return inference_.columns(); }
  bool is_draft_right() const { return draft_state_ == Draft::kComplete && draft_columns_ == columns(); }
  using Input = std::function<Status(const FileEncoder::Output& add_text)>;
  Status write(const Input& input, FileEncoder::Output output);

 private:
  enum class Draft { kSampling, kOpen, kComplete, kAbandoned };
  template <class AddLine>
  Status split(std::string_view text, const AddLine& add_line);
  Status add_line(std::string_view line);
  Status open_draft();
  Status abandon_on_misfit(const Status& status);

  const decltype(FileCodec::open_encoder) open_encoder_;
  const std::string compression_;
  const FileEncoder::Output draft_output_;
  codecs::TypeInference inference_;
  codecs::JsonLevels json_;
  std::string unfinished_line_, sample_;
  Draft draft_state_ = Draft::kSampling;
  bool is_settled_ = false;  // See TypeInference. It is set when the draft opens.
  DataType draft_columns_;
  std::unique_ptr<FileEncoder> draft_;
};

// Returns one file. `options` is SinkSpecPhysical::parquet.
StatusOr<std::string> encode_container(std::string_view json_lines, std::string_view options);
}  // namespace rs
