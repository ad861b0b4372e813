#include "plan/lowering/shared_transactions.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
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

std::string usual_host(std::string host) {
  absl::AsciiStrToLower(&host);
  if (host.ends_with(":5432")) host.erase(host.rfind(':'));
  for (const std::string_view loopback : {"127.0.0.1", "[::1]"})
    if (host.substr(0, host.find(':', loopback.size())) == loopback) host.replace(0, loopback.size(), "localhost");
  return host;
}

// A part that is omitted comes from the environment, and can be anything.
bool may_be_one_database(const DatabaseAddress& first, const DatabaseAddress& second) {
  const auto agree = [](const std::string& a, const std::string& b) { return a == b || a.empty() || b.empty(); };
  return agree(usual_host(std::get<1>(first)), usual_host(std::get<1>(second))) &&
         agree(std::get<2>(first), std::get<2>(second));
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

void warn_of_separate_transactions(const std::vector<PlannedSink>& sinks, std::vector<std::string>* notes) {
  std::map<DatabaseAddress, std::string> urls;
  for (const PlannedSink& sink : sinks) {
    if (sink.node == nullptr || sink.node->sink.scheme != "postgres") continue;
    const DatabaseAddress address = database_address(sink.node->sink);
    if (urls.contains(address)) continue;
    const std::string url = "postgres:" + sink.node->sink.path;
    const auto other =
        std::ranges::find_if(urls, [&](const auto& each) { return may_be_one_database(each.first, address); });
    if (other != urls.end())
      notes->push_back(
          absl::StrCat(other->second, " and ", url,
                       " commit separately; if they are in one database, spell its user, host and name alike in both"));
    urls.emplace(address, url);
  }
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
