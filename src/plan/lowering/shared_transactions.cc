#include "plan/lowering/shared_transactions.h"

#include <map>
#include <string>
#include <tuple>

#include "base/check.h"
#include "connectors/external/url.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/table_lines.h"
#include "operators/records/table_place.h"

namespace rs {
namespace {
// Two URLs are known to lead to the same session only if they spell the user, the host and the database alike.
using DatabaseAddress = std::tuple<std::string, std::string, std::string>;

DatabaseAddress database_address(const SinkSpec& sink) {
  const StatusOr<Url> url = parse_url(sink.scheme, sink.path);
  RS_CHECK(url.ok(), "the parser has checked the URL");
  return {url->user, url->host, postgres::parse_table_path(url->path).value().database};
}

PipelineEnd fork_with(const PipelineEnd& end, const VerbPtr& verb, Graph* graph) {
  PipelineEnd fork = add_fork(end, graph);
  append_operator(fork, verb, graph);
  return fork;
}

void share_one_transaction(const std::vector<PlannedSink*>& sinks, uint32_t number, Graph* graph) {
  std::vector<PipelineEnd> all;
  for (size_t place = 0; place < sinks.size(); ++place) {
    RS_CHECK(sinks[place]->transaction == 0, "a table is in one database");
    sinks[place]->transaction = number;
    const VerbPtr prefix = table_place_verb(postgres::place_prefix(place, sinks.size()));
    for (PipelineEnd& end : sinks[place]->ends) {
      all.push_back(fork_with(end, prefix, graph));
      if (place + 1 < sinks.size()) end = fork_with(end, no_lines_verb(), graph);
    }
  }
  sinks.back()->ends = std::move(all);
}
}  // namespace

void share_transactions(std::vector<PlannedSink>* sinks, Graph* graph) {
  std::map<DatabaseAddress, std::vector<PlannedSink*>> databases;
  for (PlannedSink& sink : *sinks)
    if (sink.node != nullptr && sink.node->sink.scheme == "postgres")
      databases[database_address(sink.node->sink)].push_back(&sink);
  uint32_t transactions = 0;
  for (const auto& [address, tables] : databases)
    if (tables.size() > 1) share_one_transaction(tables, ++transactions, graph);
}
}  // namespace rs
