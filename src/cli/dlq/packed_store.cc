#include "cli/dlq/packed_store.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/submit_table.h"
#include "format/packer.h"

namespace rs {
namespace {
// A member that is still being written gives the lines that it has so far.
StatusOr<std::string> text_of_members(std::string bytes) {
  const Packing packing = packing_of(bytes);
  if (packing != Packing::kGzip && packing != Packing::kZstd) return bytes;
  std::string text;
  const auto take = [&text](std::string_view piece) {
    text += piece;
    return true;
  };
  const Status read = unpack(packing, bytes, take).status();
  if (read.ok()) return text;
  return make_error(ErrorId::kQuarantineDamaged, "could not decompress the quarantine: " + std::string(read.message()),
                    {{"next", "after a power failure, run the job again, which completes the file"}});
}

class PackedDlq final : public DlqStore {
 public:
  PackedDlq(std::unique_ptr<DlqStore> store, ApiClient* client) : store_(std::move(store)), client_(client) {}

  StatusOr<DlqContents> load() override {
    RS_ASSIGN_OR_RETURN(contents, store_->load());
    RS_ASSIGN_OR_RETURN(rows, text_of_members(std::move(contents.rows)));
    contents.rows = std::move(rows);
    job_ = contents.job;
    for (DlqRecord& record : contents.ledger) {
      auto* const decision = std::get_if<DlqDecision>(&record);
      if (decision == nullptr || decision->result.empty()) continue;
      owed_ = decision->result;
      if (wanted_packing() != Packing::kNone) decision->result = text_of_members(owed_).value_or(owed_);
    }
    return std::move(contents);
  }

  Status record(const DlqRecord& record) override {
    if (!owes_result(record)) return store_->record(record);
    DlqDecision decision = std::get<DlqDecision>(record);
    owed_ = decision.result = pack(packing_, decision.result);
    return store_->record(decision);
  }

  // The content decides, because a job of an earlier release writes plain text under any name.
  StatusOr<uint64_t> claim_output() override {
    RS_ASSIGN_OR_RETURN(size, store_->claim_output());
    if (size == 0 || wanted_packing() == Packing::kNone) return size;
    RS_ASSIGN_OR_RETURN(found, packing_of_output());
    packing_ = found == wanted_packing() ? found : Packing::kNone;
    return size;
  }

  Status deliver(const DlqDecision& decision) override {
    RS_CHECK(!owed_.empty(), "a decision is recorded before it is delivered");
    DlqDecision recorded = decision;
    recorded.result = owed_;
    return store_->deliver(recorded);
  }

  StatusOr<std::string> run(JobSpec stages, const std::string& lines) override {
    return store_->run(std::move(stages), lines);
  }
  Status send(JobSpec job, const std::string& lines, bool* wrote_nothing) override {
    return store_->send(std::move(job), lines, wrote_nothing);
  }

 private:
  Packing wanted_packing() const { return packing_of_name(job_.output); }

  // A local output is named by its absolute path.
  StatusOr<Packing> packing_of_output() const {
    constexpr std::string_view kScheme = "hydfs:";
    if (job_.output.starts_with(kScheme))
      return packing_of_stored(job_.output.substr(kScheme.size()), storage_calls(client_));
    RS_ASSIGN_OR_RETURN(file, client_->backend().directory->open(job_.output, io::OpenMode::kRead));
    return packing_of(*file);
  }

  const std::unique_ptr<DlqStore> store_;
  ApiClient* const client_;
  DlqJob job_;
  Packing packing_ = Packing::kNone;  // Of the claimed output.
  std::string owed_;                  // The result of the last decision that has one, as the ledger holds it.
};
}  // namespace

std::unique_ptr<DlqStore> with_packed_files(std::unique_ptr<DlqStore> store, ApiClient* client) {
  return std::make_unique<PackedDlq>(std::move(store), client);
}
}  // namespace rs
