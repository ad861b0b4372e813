#include "plan/lowering/shared_transactions.h"

#include <map>
#include <string>
#include <tuple>

#include "base/check.h"
#include "connectors/external/url.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/table_lines.h"
#include "operators/lines/records/table_place.h"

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

}  // namespace

std::vector<std::vector<PlannedSink*>> number_transactions(bool shares, std::vector<PlannedSink>* sinks) {
  std::vector<std::vector<PlannedSink*>> sets;
  std::map<DatabaseAddress, std::vector<PlannedSink*>> databases;
  for (PlannedSink& sink : *sinks) {
    const bool is_table = shares && sink.node != nullptr && sink.node->sink.scheme == "postgres";
    (is_table ? databases[database_address(sink.node->sink)] : sets.emplace_back()).push_back(&sink);
  }
  uint32_t transactions = 0;
  for (const auto& [address, tables] : databases) {
    const uint32_t number = tables.size() > 1 ? ++transactions : 0;
    for (PlannedSink* const table : tables) table->transaction = number;
    sets.push_back(tables);
  }
  return sets;
}

void share_transaction(const std::vector<PlannedSink*>& sinks, const std::optional<PipelineEnd>& gate, Graph* graph) {
  if (sinks.size() == 1) return;
  std::vector<PipelineEnd> all;
  if (gate) all.push_back(add_fork(*gate, graph));
  for (size_t place = 0; place < sinks.size(); ++place) {
    const VerbPtr prefix = table_place_verb(postgres::place_prefix(place, sinks.size()));
    for (PipelineEnd& end : sinks[place]->ends) {
      if (!gate) all.push_back(fork_with(end, prefix, graph));
      if (place + 1 < sinks.size()) end = fork_with(end, no_lines_verb(), graph);
    }
  }
  sinks.back()->ends = std::move(all);
}

}  // namespace rs
