#include "pgwire/backend_start.h"

#include "base/error.h"
#include "base/fields.h"
#include "pgwire/replies.h"

namespace rs::pgwire {
namespace {
constexpr char kBackendStartFormat = 1;
}  // namespace

template <class Fields>
void fields_of(BackendStart& start, Fields& f) {
  f(choice(start.kind, BackendStart::Kind::kGraph), start.database, start.job, start.settings, start.cancel_key,
    start.most_rows, start.may_change, start.directory, start.temp_directory, start.update_command);
}

std::string encode_backend_start(const BackendStart& start) {
  std::string bytes = std::string(4, '\0') + kBackendStartFormat + write_fields(start);
  fill_in_length(0, 4, &bytes);
  return bytes;
}

StatusOr<std::optional<BackendStart>> take_backend_start(std::string_view* bytes) {
  if (bytes->size() < 4) return std::nullopt;
  const uint64_t size = read_big_endian(bytes->substr(0, 4));
  const std::string_view body = bytes->substr(4, size);
  if (body.size() < size && size <= kMaxMessageBytes) return std::nullopt;
  BackendStart start;
  if (!body.starts_with(kBackendStartFormat) || !read_fields(body.substr(1), &start))
    return make_error(ErrorId::kPeerVersion, "the views are served by another release",
                      {{"next", "restart the job or its node"}});
  bytes->remove_prefix(4 + body.size());
  return start;
}
}  // namespace rs::pgwire
