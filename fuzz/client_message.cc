// The bytes as the messages of a client of PostgreSQL, as the start of a backend, and as its statements and values.
#include "pgwire/backend_start.h"
#include "pgwire/message_check.h"
#include "serve/client_check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  rs::pgwire::check_messages(bytes);
  std::string_view rest = bytes;
  rs::pgwire::take_backend_start(&rest).IgnoreError();
  rs::serve::check_client_text(bytes);
  return 0;
}
