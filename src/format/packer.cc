#include "format/packer.h"

#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include <vector>

#include "absl/strings/match.h"
#include "base/check.h"
#include "base/error.h"
#include "format/unpacker.h"

namespace rs {
namespace {
constexpr size_t kPackStepBytes = size_t{64} << 10;

class GzipPacker final : public Packer {
 public:
  GzipPacker() { begin(); }

  void add(std::string_view text, std::string* packed) override {
    constexpr size_t kMostBytes = size_t{1} << 30;  // The library counts in 32 bits.
    for (size_t at = 0; at < text.size(); at += kMostBytes) {
      const std::string_view piece = text.substr(at, kMostBytes);
      stream_.next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(piece.data()));
      stream_.avail_in = static_cast<uint32_t>(piece.size());
      while (stream_.avail_in > 0) step(packed);
    }
  }

  void finish(std::string* packed) override {
    stream_.end_of_stream = 1;
    while (stream_.internal_state.state != ZSTATE_END) step(packed);
    begin();
  }

 private:
  void begin() {
    isal_deflate_init(&stream_);
    stream_.gzip_flag = IGZIP_GZIP;
    stream_.level = 2;
    stream_.level_buf = tables_.data();
    stream_.level_buf_size = static_cast<uint32_t>(tables_.size());
    stream_.next_in = room_.data();  // The library computes with this pointer even if there is no input.
    stream_.avail_in = 0;
  }

  void step(std::string* packed) {
    stream_.next_out = room_.data();
    stream_.avail_out = static_cast<uint32_t>(room_.size());
    RS_CHECK(isal_deflate(&stream_) == COMP_OK, "the level and its tables are valid");
    packed->append(reinterpret_cast<const char*>(room_.data()), room_.size() - stream_.avail_out);
  }

  std::vector<uint8_t> tables_ = std::vector<uint8_t>(ISAL_DEF_LVL2_DEFAULT);
  std::vector<uint8_t> room_ = std::vector<uint8_t>(kPackStepBytes);
  isal_zstream stream_ = {};
};

class ZstdPacker final : public Packer {
 public:
  ZstdPacker() {
    RS_CHECK(context_ != nullptr, "there is memory for a context");
    RS_CHECK(!ZSTD_isError(ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_checksumFlag, 1)), "a frame has a checksum");
  }

  void add(std::string_view text, std::string* packed) override {
    for (ZSTD_inBuffer in{text.data(), text.size(), 0}; in.pos < in.size;) step(&in, ZSTD_e_continue, packed);
  }

  void finish(std::string* packed) override {
    for (ZSTD_inBuffer nothing{nullptr, 0, 0}; step(&nothing, ZSTD_e_end, packed) > 0;) continue;
  }

 private:
  size_t step(ZSTD_inBuffer* in, ZSTD_EndDirective directive, std::string* packed) {
    ZSTD_outBuffer out{room_.data(), room_.size(), 0};
    const size_t left = ZSTD_compressStream2(context_.get(), &out, in, directive);
    RS_CHECK(!ZSTD_isError(left), "there is memory for the window");
    packed->append(room_.data(), out.pos);
    return left;
  }

  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context_{ZSTD_createCCtx(), ZSTD_freeCCtx};
  std::vector<char> room_ = std::vector<char>(kPackStepBytes);
};

bool is_gzip(Packing packing) {
  RS_CHECK(packing == Packing::kGzip || packing == Packing::kZstd, "only these two are written");
  return packing == Packing::kGzip;
}
}  // namespace

Packing packing_of_name(std::string_view name) {
  for (const Packing packing : {Packing::kGzip, Packing::kZstd})
    if (absl::EndsWithIgnoreCase({name.data(), name.size()}, std::string(extension_of(packing)))) return packing;
  return Packing::kNone;
}

std::string_view extension_of(Packing packing) { return is_gzip(packing) ? ".gz" : ".zst"; }
std::string_view program_of(Packing packing) { return is_gzip(packing) ? "gzip" : "zstd"; }

std::unique_ptr<Packer> make_packer(Packing packing) {
  if (is_gzip(packing)) return std::make_unique<GzipPacker>();
  return std::make_unique<ZstdPacker>();
}

std::string pack(Packing packing, std::string_view text) {
  if (packing == Packing::kNone) return std::string(text);
  std::string packed;
  const std::unique_ptr<Packer> packer = make_packer(packing);
  packer->add(text, &packed);
  packer->finish(&packed);
  return packed;
}

StatusOr<bool> unpack(Packing packing, std::string_view packed, const std::function<bool(std::string_view)>& take) {
  if (packing == Packing::kNone) return take(packed);
  const std::unique_ptr<Unpacker> unpacker = make_unpacker(packing);
  std::vector<char> text(kPackStepBytes);
  bool is_complete = false;
  for (bool has_more = false; !packed.empty() || has_more;) {
    RS_ASSIGN_OR_RETURN(step, unpacker->step(packed.substr(0, kPackStepBytes), text));
    if (step.made > 0 && !take({text.data(), step.made})) return false;
    packed.remove_prefix(step.eaten);
    is_complete = step.border;
    has_more = !step.border && step.made == text.size();
  }
  return is_complete;
}

std::string unpack_beginning(Packing packing, std::string_view beginning, size_t most_bytes) {
  std::string text;
  const auto take = [&](std::string_view piece) {
    text += piece.substr(0, most_bytes - text.size());
    return text.size() < most_bytes;
  };
  unpack(packing, beginning, take).IgnoreError();
  return text;
}

Status other_packing(const std::string& name, Packing wanted) {
  const std::string program(program_of(wanted));
  return make_error(ErrorId::kOutputExists,
                    name + " is not a complete " + program + " file, so compressed lines cannot be appended to it",
                    {{"next", "write to another file, or remove this one"}});
}
}  // namespace rs
