#include "connectors/partitioned/partitioning.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/codec.h"
#include "codecs/file_codec.h"
#include "format/table/dialect.h"

namespace rs {
namespace {
bool is_text_part(std::string_view name) {
  if (packing_of_name(name) != Packing::kNone) name = name.substr(0, name.rfind('.'));
  return std::ranges::count(kPartitionFiles, name) > 0;
}
}  // namespace

std::string encode_partitioning(const Partitioning& partitioning) {
  std::string bytes;
  put_string(&bytes, partitioning.file_name);
  put_string(&bytes, partitioning.header);
  put_varint(&bytes, (partitioning.restores_line_feeds ? 1 : 0) | (partitioning.replaces_all ? 2 : 0));
  return bytes;
}

StatusOr<Partitioning> decode_partitioning(std::string_view bytes) {
  ByteReader in(bytes);
  Partitioning partitioning;
  partitioning.file_name = in.string();
  partitioning.header = in.string();
  const uint64_t flags = in.varint();
  partitioning.restores_line_feeds = (flags & 1) != 0;
  partitioning.replaces_all = (flags & 2) != 0;
  if (in.ok() && is_text_part(partitioning.file_name)) return partitioning;
  return make_error(ErrorId::kStateDamaged, "the description of the partitioned output is damaged");
}

Packing packing_of_partitions(std::string_view partitioning) {
  return packing_of_name(decode_partitioning(partitioning).value_or(Partitioning()).file_name);
}

std::string parquet_part_name(uint64_t epoch, std::string_view extension) {
  return absl::StrCat("part-", absl::Dec(epoch, absl::kZeroPad10), ".", std::string(extension));
}

bool is_parquet_part(std::string_view name) {
  uint64_t epoch = 0;
  if (name.starts_with("part-")) std::from_chars(name.data() + 5, name.data() + name.size(), epoch);
  const Codec* const codec = find_codec(name.substr(name.rfind('.') + 1));
  return epoch > 0 && codec != nullptr && codec->files != nullptr && codec->files->open_encoder != nullptr &&
         name == parquet_part_name(epoch, codec->name);
}

bool is_partition_file(std::string_view path, size_t root) {
  const size_t slash = path.rfind('/');
  const std::string_view name = path.substr(slash + 1);
  if (const Packing packing = packing_of_name(name); packing != Packing::kNone) {
    const std::string directory = std::string(extension_of(packing)) + "/";
    if (absl::AsciiStrToLower(std::string(path)).find(directory) == std::string::npos) return false;
  }
  return is_parquet_part(name) || (slash != root && is_text_part(name));
}

bool is_partition_byte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || byte >= 0x80 || std::string_view("/%-_.=").find(c) != std::string_view::npos;
}

Status PartitionedLines::add(std::string_view text) {
  for (size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    std::string_view line = text.substr(0, end + 1);
    text.remove_prefix(line.size());
    if (!unfinished_.empty()) line = unfinished_.append(line);
    add_line(line);
    unfinished_.clear();
  }
  unfinished_.append(text);
  return Ok();
}

void PartitionedLines::add_line(std::string_view line) {
  if (last_ == nullptr || !line.starts_with(partition_) || is_partition_byte(line[partition_.size()])) {
    partition_.assign(line.begin(), std::ranges::find_if_not(line, is_partition_byte));
    RS_CHECK(partition_.starts_with('/') && partition_.ends_with('/') && partition_.size() + 1 < line.size() &&
                 partition_.find("/.") == std::string::npos,
             "the last stage names a directory below the output");
    last_ = &files_[partition_ + partitioning_.file_name];
  }
  line.remove_prefix(partition_.size() + 1);
  if (line.size() == 1 && !partitioning_.header.empty()) line = "\"\"\n";  // Readers of CSV skip an empty line.
  last_->append(line);
  bytes_ += line.size();
  if (partitioning_.restores_line_feeds)
    std::replace(last_->end() - static_cast<ptrdiff_t>(line.size()), last_->end(), kCellBreak, '\n');
}

PartitionedLines::Files PartitionedLines::take() {
  last_ = nullptr;
  bytes_ = 0;
  return std::exchange(files_, {});
}

std::string PartitionedLines::take_packed(Packer* packer) {
  RS_CHECK(packing_of_name(partitioning_.file_name) != Packing::kNone, "the files are named as compressed");
  Files files = take();
  if (!files.empty() && !partitioning_.header.empty()) files[""] = partitioning_.header;
  std::string packed;
  for (const auto& [name, lines] : files) {
    std::string member;
    packer->add(lines, &member);
    packer->finish(&member);
    put_string(&packed, name);
    put_string(&packed, member);
  }
  return packed;
}

Status PartitionedLines::add_packed(std::string_view packed) {
  for (ByteReader in(packed); !in.done();) {
    const std::string_view name = in.string(), member = in.string();
    if (!in.ok()) return make_error(ErrorId::kStateDamaged, "a record of the compressed partitions is damaged");
    if (name.empty())
      partitioning_.header = member;
    else
      files_[std::string(name)] += member;
    bytes_ += name.empty() ? 0 : member.size();
  }
  return Ok();
}
}  // namespace rs
