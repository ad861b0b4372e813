// rainstorm-parquet converts between Parquet and JSON Lines for rainstorm (docs/formats/parquet.md). It only reads
// files; all results go to standard output. A converter that outlives its job can therefore do no harm.
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "codecs/infer_types.h"
#include "codecs/parquet/fields.h"
#include "codecs/parquet/read_rows.h"
#include "codecs/parquet/write_rows.h"
#include "format/parquet/options.h"
#include "format/parquet/protocol.h"
#include "io/real/descriptor.h"
#include "io/real/filter_side.h"
#include "io/real/os_error.h"

namespace rs::codecs {
namespace {
constexpr size_t kPieceBytes = size_t{1} << 20;

Status write_frame(std::string_view bytes) {
  RS_CHECK(bytes.size() <= kParquetFrameBytes, "the reader accepts the frame");
  std::string length;
  put_fixed(&length, static_cast<ParquetFrameLength>(bytes.size()));
  for (const std::string_view part : {std::string_view(length), bytes})
    if (const int error = io::write_all(STDOUT_FILENO, part)) return io::os_error(error, "write", "standard output");
  return Ok();
}

// An empty frame ends a file, so none is written here.
Status write_frames(std::string_view bytes) {
  for (size_t at = 0; at < bytes.size(); at += kPieceBytes)
    RS_RETURN_IF_ERROR(write_frame(bytes.substr(at, kPieceBytes)));
  return Ok();
}

Status read_file(const std::string& path, bool only_columns) {
  RS_ASSIGN_OR_RETURN(input, path == "-" ? io::spool_standard_input() : io::open_for_reading(path));
  RS_ASSIGN_OR_RETURN(file, open_reader(input.release()));
  if (only_columns) {
    RS_ASSIGN_OR_RETURN(row, fields_of(file->schema()));
    return write_frame(schema_text(type_of(row)));
  }
  RS_RETURN_IF_ERROR(read_rows(file.get(), write_frames));
  return write_frame("");
}

// The files of JSON Lines that `write` and `write-files` read twice: for their types, and for their values.
class RowFiles {
 public:
  Status take_input(bool is_list) {
    if (!is_list) {
      RS_ASSIGN_OR_RETURN(file, io::spool_standard_input());
      spool_ = std::move(file);
      return Ok();
    }
    RS_ASSIGN_OR_RETURN(list, io::read_standard_input(SIZE_MAX));
    for (ByteReader in(list); !in.done();) paths_.emplace_back(in.string());
    return Ok();
  }
  size_t size() const { return spool_.valid() ? 1 : paths_.size(); }

  template <class Reader>
  Status read(size_t file, Reader* reader) const {
    RS_ASSIGN_OR_RETURN(opened, spool_.valid() ? io::Descriptor() : io::open_for_reading(paths_[file]));
    const int descriptor = spool_.valid() ? spool_.get() : opened.get();
    io::rewind_input(descriptor);
    for (std::string text;;) {
      RS_ASSIGN_OR_RETURN(more, io::append_input(descriptor, kPieceBytes, &text));
      if (!more) return text.empty() ? Ok() : reader->add_row(text);
      size_t begin = 0;
      for (size_t end = text.find('\n'); end != text.npos; begin = end + 1, end = text.find('\n', begin))
        RS_RETURN_IF_ERROR(reader->add_row(std::string_view(text).substr(begin, end - begin)));
      text.erase(0, begin);
    }
  }

 private:
  io::Descriptor spool_;
  std::vector<std::string> paths_;
};

Status write_files(bool is_list) {
  RS_ASSIGN_OR_RETURN(length, io::read_standard_input(sizeof(ParquetFrameLength)));
  RS_ASSIGN_OR_RETURN(settings, io::read_standard_input(ByteReader(length).fixed<ParquetFrameLength>()));
  ByteReader in(settings);
  RS_ASSIGN_OR_RETURN(options, decode_parquet_options(in.string()));
  const std::string_view earlier = in.string();
  RS_ASSIGN_OR_RETURN(fixed, parse_schema(options.types));
  RS_ASSIGN_OR_RETURN(preferred, parse_schema(earlier.empty() ? options.preferred : earlier));
  RowFiles files;
  RS_RETURN_IF_ERROR(files.take_input(is_list));
  TypeInference inference({std::move(fixed), std::move(preferred), !earlier.empty()});
  for (size_t file = 0; file < files.size(); ++file) RS_RETURN_IF_ERROR(files.read(file, &inference));
  const DataType columns = inference.columns();
  const std::string columns_text = schema_text(columns);
  if (columns_text.size() > kParquetFrameBytes / 2)
    return absl::InvalidArgumentError("the names of the columns exceed 32 MiB");
  RS_RETURN_IF_ERROR(write_frame(columns_text));
  const SchemaNode schema = schema_of(columns);
  for (size_t file = 0; file < files.size(); ++file) {
    RS_ASSIGN_OR_RETURN(output, open_writer(schema, options.compression, write_frames));
    RowWriter writer(schema, output.get());
    RS_RETURN_IF_ERROR(files.read(file, &writer));
    RS_RETURN_IF_ERROR(writer.close());
    RS_RETURN_IF_ERROR(write_frame(""));
  }
  return Ok();
}

ConverterExit report(const Status& status) {
  if (status.ok()) return ConverterExit::kOk;
  std::fprintf(stderr, "%.2000s\n", std::string(status.message()).c_str());
  if (absl::IsDataLoss(status)) return ConverterExit::kDamaged;
  return absl::IsInvalidArgument(status) ? ConverterExit::kWrongType : ConverterExit::kFailed;
}

ConverterExit run(const std::vector<std::string>& words) {
  const std::string version =
      std::string("rainstorm-parquet " RAINSTORM_VERSION ", protocol ") + kParquetProtocol + ", " + library_version();
  if (words.size() == 1 && words[0] == "--version") {
    std::puts(version.c_str());
    return ConverterExit::kOk;
  }
  const std::string command = words.size() >= 2 && words[0] == kParquetProtocol ? words[1] : "";
  if (words.size() == 2 && command == "check") return ConverterExit::kOk;
  if (words.size() == 2 && (command == "write" || command == "write-files"))
    return report(write_files(command != "write"));
  if (words.size() == 3 && (command == "read" || command == "columns"))
    return report(read_file(words[2], command == "columns"));
  std::fprintf(stderr, "%s\nOnly rainstorm of the same release runs this program. Try: rainstorm run 'parquet:FILE'\n",
               version.c_str());
  return ConverterExit::kUsage;
}
}  // namespace
}  // namespace rs::codecs

int main(int argc, char** argv) {
  rs::io::prepare_filter();
  return static_cast<int>(rs::codecs::run({argv + 1, argv + argc}));
}
