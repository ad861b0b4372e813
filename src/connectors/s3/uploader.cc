#include "connectors/s3/uploader.h"

#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "codecs/write_container.h"
#include "format/packing.h"
#include "format/text/utf8_bytes.h"
#include "io/digests.h"

namespace rs::s3 {
namespace {
constexpr uint64_t kStepBytes = uint64_t{4} << 20;   // That one step collects.
constexpr uint64_t kHeldBytes = uint64_t{32} << 20;  // The next object is collected only while the uploads hold less.

std::string gzip_of(std::string_view text) {
  RS_CHECK(text.size() < uint64_t{3} << 30, "the sizes fit into 32 bits");
  std::string packed(text.size() + text.size() / 1000 + 1024, '\0');
  std::vector<uint8_t> scratch(ISAL_DEF_LVL2_DEFAULT);
  const auto stream = std::make_unique<isal_zstream>();
  isal_deflate_stateless_init(stream.get());
  stream->gzip_flag = IGZIP_GZIP;
  stream->end_of_stream = 1;
  stream->level = 2;
  stream->level_buf = scratch.data();
  stream->level_buf_size = static_cast<uint32_t>(scratch.size());
  stream->next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  stream->avail_in = static_cast<uint32_t>(text.size());
  stream->next_out = reinterpret_cast<uint8_t*>(packed.data());
  stream->avail_out = static_cast<uint32_t>(packed.size());
  RS_CHECK(isal_deflate_stateless(stream.get()) == COMP_OK, "there is room even for stored blocks");
  return packed.substr(0, stream->total_out);
}

std::string zstd_of(std::string_view text) {
  std::string packed(ZSTD_compressBound(text.size()), '\0');
  const size_t size = ZSTD_compress(packed.data(), packed.size(), text.data(), text.size(), ZSTD_CLEVEL_DEFAULT);
  RS_CHECK(!ZSTD_isError(size), "there is room for the worst case");
  return packed.substr(0, size);
}

std::string extension_of(const SinkContent& content) {
  if (!content.parquet.empty()) return "." + decode_parquet_options(content.parquet).value_or(ParquetOptions()).codec;
  if (content.format == SinkContent::Format::kLines) return ".txt";
  return content.format == SinkContent::Format::kCsv ? ".csv" : ".jsonl";
}

// S3 accepts only UTF-8.
std::string valid_directories(std::string_view directories) {
  std::string valid;
  while (!directories.empty()) {
    const std::string_view name = directories.substr(0, directories.find('/') + 1);
    RS_CHECK(!name.empty(), "each directory ends in a slash");
    const bool is_valid = is_utf8(name);
    for (const char& c : name) valid += is_valid || (c & 0x80) == 0 ? std::string(1, c) : encode_path({&c, 1});
    directories.remove_prefix(name.size());
  }
  return valid;
}

// A source decodes an object that starts like a compressed or binary file, and drops a byte-order mark. A mark in front
// of such lines makes it read them as they are.
bool needs_mark(std::string_view lines) {
  return lines.starts_with(kByteOrderMark) || packing_of(lines) != Packing::kNone;
}
}  // namespace

std::string root_of(const Url& url) { return url.path.empty() || url.path.ends_with('/') ? url.path : url.path + "/"; }

// The numbers are padded, so that the keys of one job sort in the order of its output.
ObjectFormat format_of(const ExternalSinkContext& context, bool has_backlog) {
  const std::string writer =
      has_backlog ? "99999-b" : absl::StrCat(absl::Dec(context.layout, absl::kZeroPad5), "-", context.task);
  const Uuid& job = context.end.job;
  return {.root = root_of(context.end.url),
          .stem = absl::StrCat("part-", absl::Hex(job.high, absl::kZeroPad16), absl::Hex(job.low, absl::kZeroPad16),
                               "-", writer),
          .content = context.content,
          .compression = compression_of(context.end.settings)};
}

std::string ObjectFormat::key(std::string_view directory, uint64_t sequence) const {
  const char* const packing = compression == Compression::kGzip   ? ".gz"
                              : compression == Compression::kZstd ? ".zst"
                                                                  : "";
  const std::string name =
      absl::StrCat(stem, "-", absl::Dec(sequence, absl::kZeroPad10), extension_of(content), packing);
  const std::string path = root + valid_directories(directory);
  if (path.size() + name.size() <= kMaxKeyBytes) return path + name;
  const std::string last = absl::StrCat("~", absl::BytesToHexString(io::sha256(directory).substr(0, 16)), "/", name);
  RS_CHECK(root.size() + last.size() <= kMaxKeyBytes, "the prefix leaves room for a name");
  return path.substr(0, path.rfind('/', kMaxKeyBytes - last.size() - 1) + 1) + last;
}

// Once it has started, only its calls touch it. The digest is that of the lines, because another version of a
// compressor may encode them differently.
struct Uploader::Upload {
  std::string key, content;
  Compression compression = Compression::kNone;
  std::string parquet;
  uint64_t line_bytes = content.size();
  std::string digest = {};  // Empty until `content` is encoded.

  Status encode() {
    const uint64_t hash = hash64(content);
    if (parquet.empty() && needs_mark(content)) content.insert(0, kByteOrderMark);
    if (!parquet.empty()) {
      RS_ASSIGN_OR_RETURN(file, encode_container(content, parquet));
      content = std::move(file);
    } else if (compression != Compression::kNone) {
      content = compression == Compression::kGzip ? gzip_of(content) : zstd_of(content);
    }
    digest = absl::StrCat(line_bytes, "-", absl::Hex(hash, absl::kZeroPad16));
    return Ok();
  }
};

Uploader::Uploader(Client* client, const ObjectFormat* format, const SealRecord& seal, std::deque<StoredPtr> chunks)
    : client_(client),
      format_(*format),
      object_bytes_(seal.object_bytes),
      sequence_(seal.sequence),
      chunks_(std::move(chunks)) {
  RS_CHECK(!chunks_.empty() && object_bytes_ > 0, "a seal has lines");
}

StatusOr<Uploader::Progress> Uploader::step() {
  for (auto call = running_.begin(); call != running_.end();) {
    const std::optional<StatusOr<uint64_t>> bytes = call->take();
    if (bytes) RS_RETURN_IF_ERROR(bytes->status());
    held_bytes_ -= bytes ? **bytes : 0;
    call = bytes ? running_.erase(call) : std::next(call);
  }
  const auto has_room = [this] { return !chunks_.empty() && ready_.empty() && held_bytes_ < kHeldBytes; };
  if (has_room()) RS_RETURN_IF_ERROR(collect());
  for (; !ready_.empty() && running_.size() < Client::kConnections; ready_.pop_front()) start(ready_.front());
  if (has_room()) return Progress::kAgain;
  RS_CHECK(!running_.empty() || (chunks_.empty() && held_bytes_ == 0), "an upload will wake the task");
  return running_.empty() ? Progress::kDone : Progress::kWaiting;
}

// A row of CSV may span lines, but never chunks. Objects therefore end between chunks.
Status Uploader::collect() {
  const SinkContent& content = format_.content;
  if (!content.partitioning.empty() && !partitions_) {
    RS_ASSIGN_OR_RETURN(partitioning, decode_partitioning(content.partitioning));
    partitions_.emplace(std::move(partitioning));
  }
  if (!partitions_ && collected_bytes_ == 0) {
    text_.reserve(content.header.size() + object_bytes_ + kSplitBytes);
    text_.append(content.header);
  }
  const uint64_t limit = std::min(object_bytes_, collected_bytes_ + kStepBytes);
  for (; !chunks_.empty() && collected_bytes_ < limit; chunks_.pop_front()) {
    RS_ASSIGN_OR_RETURN(chunk, chunks_.front()->read());
    collected_bytes_ += chunk->size();
    if (partitions_)
      RS_RETURN_IF_ERROR(partitions_->add(*chunk));
    else
      text_.append(*chunk);
  }
  if (chunks_.empty() || collected_bytes_ >= object_bytes_) end_objects();
  return Ok();
}

void Uploader::end_objects() {
  RS_CHECK(collected_bytes_ > 0 && ready_.empty(), "an object has lines, and follows those before it");
  const auto add = [this](std::string_view directory, std::string lines) {
    held_bytes_ += lines.size();
    ready_.push_back(std::make_shared<Upload>(
        Upload{format_.key(directory, sequence_), std::move(lines), format_.compression, format_.content.parquet}));
  };
  if (partitions_) {
    for (auto& [path, lines] : partitions_->take())
      add(std::string_view(path).substr(1, path.rfind('/')), std::move(lines.insert(0, partitions_->header())));
  } else {
    add("", std::exchange(text_, {}));
  }
  collected_bytes_ = 0;
  ++sequence_;
}

void Uploader::start(std::shared_ptr<Upload> upload) {
  running_.emplace_back(client_, [upload = std::move(upload)](Bucket& bucket) -> StatusOr<uint64_t> {
    if (upload->digest.empty()) RS_RETURN_IF_ERROR(upload->encode());
    RS_RETURN_IF_ERROR(bucket.create(upload->key, upload->content, upload->digest));
    return upload->line_bytes;
  });
}
}  // namespace rs::s3
