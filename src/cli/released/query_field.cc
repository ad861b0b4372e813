#include "cli/released/query_field.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "plan/stored/definition.h"

namespace rs {
void add_query_field(const JobSpec& job, Json* body) {
  constexpr size_t kMostTextBytes = size_t{768} << 10;  // A request has at most 1 MiB, and also lists files.
  if (!job.query) return;
  QueryFacts facts = query_facts_of(job);
  std::string query = absl::Base64Escape(encode_query(facts));
  // The text stands in for the operands, and the types are needed more than the places.
  const size_t text_bytes = dumped(*body).size();
  if (text_bytes + query.size() > kMostTextBytes) {
    facts.operands.clear();
    query = absl::Base64Escape(encode_query(facts));
  }
  if (text_bytes + query.size() > kMostTextBytes) {
    std::ranges::fill(facts.origins, nullptr);
    query = absl::Base64Escape(encode_query(facts));
  }
  (*body)["query"] = std::move(query);
}
}  // namespace rs
