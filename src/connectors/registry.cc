#include "connectors/registry.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
constexpr const SourceConnector* kAllSources[] = {
#define RS_SOURCE(name) &(name),
#define RS_SINK(name)
#include "connectors/connectors.def"
#undef RS_SOURCE
#undef RS_SINK
};
constexpr const SinkConnector* kAllSinks[] = {
#define RS_SOURCE(name)
#define RS_SINK(name) &(name),
#include "connectors/connectors.def"
#undef RS_SOURCE
#undef RS_SINK
};

template <class Connector>
const Connector* find_scheme(std::span<const Connector* const> all, std::string_view scheme) {
  const auto found = std::ranges::find(all, scheme, &Connector::scheme);
  return found == all.end() ? nullptr : *found;
}
}  // namespace

std::span<const SourceConnector* const> source_connectors() { return kAllSources; }
std::span<const SinkConnector* const> sink_connectors() { return kAllSinks; }
const SourceConnector* find_source(std::string_view scheme) { return find_scheme(source_connectors(), scheme); }
const SinkConnector* find_sink(std::string_view scheme) { return find_scheme(sink_connectors(), scheme); }

const SourceConnector& SourceAddress::connector() const {
  const SourceConnector* found = find_source(scheme);
  RS_CHECK(found != nullptr, "the parser accepts only registered sources");
  return *found;
}
bool SourceAddress::unbounded() const { return connector().is_endless != nullptr && connector().is_endless(*this); }
bool SourceAddress::on_cluster() const {
  return connector().location == Location::kCluster || is_external() || is_generated();
}
bool SourceAddress::is_generated() const { return connector().location == Location::kGenerated; }
bool SourceAddress::is_external() const { return connector().location == Location::kExternal; }

const SinkConnector& SinkAddress::connector() const {
  const SinkConnector* found = find_sink(scheme);
  RS_CHECK(found != nullptr, "the parser accepts only registered sinks");
  return *found;
}
bool SinkAddress::is_local_file() const { return connector().location == Location::kLocal; }
bool SinkAddress::on_cluster() const {
  return connector().location == Location::kCluster || is_external() || is_view();
}
bool SinkAddress::is_external() const { return connector().location == Location::kExternal; }

Status check_no_feedback(const SourceAddress& source, const SinkAddress& sink) {
  if (source.connector().reads == nullptr || !source.connector().reads(source, sink)) return Ok();
  return make_error(ErrorId::kOutputIsInput, "the job would read its own output " + sink.scheme + ":" + sink.path,
                    {{"next", "choose an output that the source does not read"}});
}
}  // namespace rs
