// For tests and the simulator: compressed files, as gzip and zstd write them.
#pragma once
#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include <string>
#include <string_view>

#include "base/check.h"

namespace rs {
inline std::string gzipped(std::string_view text) {
  std::string packed(text.size() + text.size() / 8 + 1000, '\0');
  isal_zstream stream;
  isal_deflate_stateless_init(&stream);
  stream.gzip_flag = IGZIP_GZIP;
  stream.end_of_stream = 1;
  stream.next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uint32_t>(text.size());
  stream.next_out = reinterpret_cast<uint8_t*>(packed.data());
  stream.avail_out = static_cast<uint32_t>(packed.size());
  RS_CHECK(isal_deflate_stateless(&stream) == COMP_OK, "there is room");
  packed.resize(stream.total_out);
  return packed;
}

// As a stream: the size of the text is not declared, the window is.
inline std::string zstd_streamed(std::string_view text, int window_log = 20) {
  std::string packed(ZSTD_compressBound(text.size()) + 100, '\0');
  ZSTD_CCtx* context = ZSTD_createCCtx();
  ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, window_log);
  ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);
  ZSTD_inBuffer in{text.data(), text.size(), 0};
  ZSTD_outBuffer out{packed.data(), packed.size(), 0};
  ZSTD_inBuffer nothing{nullptr, 0, 0};
  RS_CHECK(!ZSTD_isError(ZSTD_compressStream2(context, &out, &in, ZSTD_e_continue)), "it takes the text");
  RS_CHECK(ZSTD_compressStream2(context, &out, &nothing, ZSTD_e_end) == 0, "there is room");
  ZSTD_freeCCtx(context);
  packed.resize(out.pos);
  return packed;
}
}  // namespace rs
