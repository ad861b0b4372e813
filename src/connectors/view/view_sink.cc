// The descriptor of the sink view:. The task before it keeps the rows (operators/ends/views/views.h), so it gets none.
#include "base/check.h"
#include "connectors/registry.h"
#include "views/definition.h"

namespace rs {
namespace {
constexpr Setting kViewSinkSettings[] = {
    {"key", "COLUMN,...", "the columns that identify a row"},
    {"index", "A,NAME:B+C", "further indexes, each of one or more columns"},
};

class EmptySink final : public Sink {
 public:
  void write(Bytes) override { RS_CHECK(false, "the task of the views emits nothing"); }
  void drop() override {}
  void append(std::string, Bytes bytes) override { write(std::move(bytes)); }
  uint64_t committed() override { return 0; }
  Status status() override { return Ok(); }
};
}  // namespace

const SinkConnector kViewSink = {
    .scheme = kViewScheme,
    .argument = "NAME",
    .summary = "keeps the current rows for clients of PostgreSQL to query",
    .location = Location::kJob,
    .takes_rows = true,
    .settings = kViewSinkSettings,
    .check_name = views::check_view_name,
    .resolve = [](const SinkAddress&, Resolver*) -> StatusOr<std::string> { return ""; },
    .open = [](const SinkContext&) -> std::unique_ptr<Sink> { return std::make_unique<EmptySink>(); },
};
}  // namespace rs
