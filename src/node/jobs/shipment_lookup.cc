#include "node/jobs/shipment_lookup.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/hydfs/lookup.h"
#include "hydfs/name.h"

namespace rs {
namespace {
constexpr int64_t kShipmentPatienceMs = 15'000;
constexpr size_t kShipmentLookupsAtOnce = 32;
}  // namespace

ShipmentLookup::ShipmentLookup(const files::Deps& files, const JobRequest& request)
    : files_(files),
      calls_(files, kShipmentPatienceMs),
      shipment_{.requirements = request.requirements, .variables = request.env} {
  for (const JobProgram& program : request.programs)
    shipment_.programs.push_back({program.argv0, program.file, program.hash, Uuid()});
  for (const UploadedFile& file : request.files)
    shipment_.files.push_back({file.path, file.file, file.hash, Uuid(), file.executable});
}

void ShipmentLookup::start(Done done) {
  RS_CHECK(done && !done_ && next_ == 0, "a lookup starts once");
  done_ = std::move(done);
  if (const Status status = check_shipment(shipment_); !status.ok()) return finish(status);
  look_up_more();
}

void ShipmentLookup::look_up_more() {
  const size_t programs = shipment_.programs.size(), all = programs + shipment_.files.size();
  while (done_ && next_ < all && calls_.open() < kShipmentLookupsAtOnce) {
    const size_t at = next_++;
    if (at < programs)
      look_up(shipment_.programs[at].file, &shipment_.programs[at].id);
    else
      look_up(shipment_.files[at - programs].file, &shipment_.files[at - programs].id);
  }
  if (done_ && calls_.open() == 0) read_next_table();
}

void ShipmentLookup::read_next_table() {
  const auto is_table = [](const ShippedFile& file) { return file.path.starts_with(kShippedTablePath); };
  const auto next = std::ranges::find_if(shipment_.files, is_table);
  if (next == shipment_.files.end()) return finish(std::move(shipment_));
  const ShippedFile file = *next;  // NOLINT(performance-unnecessary-copy-initialization): it is erased.
  shipment_.files.erase(next);
  std::string& table = shipment_.tables[file.path.substr(kShippedTablePath.size())];
  const auto take = [this, &table](std::string_view piece) {
    table += piece;
    table_bytes_ += piece.size();
    return check_shipped_table_bytes(table_bytes_);
  };
  const auto done = [this](const StatusOr<std::string>& read) {
    read.ok() ? read_next_table() : finish(read.status());
  };
  readers_.emplace_back(files_, file.file, file.id, done, take);
}

void ShipmentLookup::look_up(const std::string& name, Uuid* id) {
  if (const Status status = hydfs::check_name(name); !status.ok()) return finish(status);
  const auto found = [this, name, id](const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return finish(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kFiles || reply->files.empty()) return finish(no_such_input(name));
    if (reply->files.front().size > kMostShippedFileBytes)
      return finish(make_error(ErrorId::kBadValue, "hydfs:" + name + " is too large to be a file of a job",
                               {{"next", "the limit is 256 MiB; install larger files on the nodes"}}));
    *id = reply->files.front().id;
    look_up_more();
  };
  calls_.look_up(name, found);
}

void ShipmentLookup::finish(StatusOr<Shipment> result) {
  RS_CHECK(!result.ok() || calls_.open() == 0, "each file has its id");
  if (const Done done = std::exchange(done_, nullptr)) done(std::move(result));
}
}  // namespace rs
