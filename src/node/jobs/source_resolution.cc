#include "node/jobs/source_resolution.h"

#include <utility>

#include "base/rules.h"
#include "connectors/external/guards.h"

namespace rs {

SourceResolution::SourceResolution(const JobHost::Deps* deps, ServiceClient* client, const JobSpec& job, size_t input,
                                   const std::optional<ExternalJob>& external)
    : source_(job.source_of(input)) {
  if (!source_.is_external()) {
    resolver_.emplace(client, files::new_uuid(deps->random), nullptr);
    return;
  }
  JobSpec asked = job;
  if (job.rules().guards_external_data) asked.source_of(input).settings[kGuardsData] = "";
  const auto resolve = [job = std::move(asked), input, shared = external.value()]() -> StatusOr<FoundSource> {
    RS_ASSIGN_OR_RETURN(found, resolve_external_table(job, input, shared));
    ExternalInput& own = found.input;
    return FoundSource{{std::move(own.files), std::move(own.config), own.bytes}, std::move(own.dates)};
  };
  call_.emplace(deps->external.threads, resolve, deps->wake);
}

std::optional<StatusOr<FoundSource>> SourceResolution::step() {
  if (call_) return call_->take();
  auto found = resolver_.value().run([this](Resolver* asked) { return source_.connector().resolve(source_, asked); });
  if (!found) return std::nullopt;
  return found->ok() ? StatusOr<FoundSource>(FoundSource{**std::move(found)}) : found->status();
}

}  // namespace rs
