#include "cli/client/jobs/state_views.h"

#include "cli/values.h"
#include "serve/local_server.h"
#include "views/follow.h"

namespace rs {
std::optional<StatusOr<storage::Reply>> StateViews::answer(const storage::Request& request) {
  const auto* const read = std::get_if<storage::ReadView>(&request);
  if (read == nullptr) return std::nullopt;
  std::unique_ptr<io::SortedFileReader>& reader = readers_[read->job];
  if (const StatusOr<std::string> state = state_folder(console_, read->job); reader == nullptr && state.ok())
    reader = serve::read_views_of_state(*state, directory_);
  if (reader == nullptr) return std::nullopt;
  return views::read_view_page(reader.get(), *read);
}
}  // namespace rs
