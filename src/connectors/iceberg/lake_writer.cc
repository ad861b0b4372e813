#include "connectors/iceberg/lake_writer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/variants.h"
#include "connectors/capture/row_lines.h"
#include "connectors/external/backoff.h"
#include "connectors/postgres/described_rows.h"
#include "engine/errors/row_framing.h"
#include "format/text/scan.h"

namespace rs::iceberg {
namespace {
constexpr uint64_t kFewestFileBytes = 8 << 20, kMostFileBytes = 128 << 20;

bool is_misfit(const Status& status) { return absl::IsInvalidArgument(status) && !error_id(status); }

// Half of the task's memory is for the keys, and half for the data files that are being written.
std::unique_ptr<Scratch> scratch_for_keys(const ScratchOptions& task) {
  if (task.directory == nullptr) return nullptr;
  return std::make_unique<Scratch>(ScratchOptions{.directory = task.directory,
                                                  .path = task.path,
                                                  .state_bytes = task.state_bytes / 2,
                                                  .process_bytes = task.process_bytes,
                                                  .is_default = task.is_default});
}

std::string stem_of_files(const ExternalSinkContext& context) {
  const Uuid stem = derived_uuid(absl::StrCat(writer_of(context.end), " ", context.incarnation, " ",
                                              context.clock->wall_ns(), " ", context.clock->now_ns()));
  return absl::StrCat(absl::Hex(stem.high, absl::kZeroPad16), absl::Hex(stem.low, absl::kZeroPad16));
}

Status rejection(const TableName& table, const Status& misfit, const Target& target) {
  const bool is_numeric = absl::StrContains(misfit.message(), "decimal(38,18)") && !target.numeric_as_text;
  const char* const numeric_advice =
      postgres::takes_described_rows(target.shape)
          ? "start over with --fresh, and with numeric=text after the sink"
          : "start over with --fresh, and with numeric=text and another table after the >";
  Status why = make_error(
      ErrorId::kRowRejected, absl::StrCat("a row does not fit table ", table.text(), ": ", misfit.message()),
      {{"next", is_numeric ? numeric_advice : "start over with --fresh, and convert the column before the sink"}});
  return with_framing(std::move(why), {0, target.shape.has_signs, target.shape.key});
}
}  // namespace

std::string writer_of(const ExternalEnd& end) { return uuid_text(derived_uuid(uuid_text(end.job) + end.config)); }

LakeWriter::LakeWriter(const ExternalSinkContext& context, Target target, const ScratchOptions& scratch,
                       std::string_view progress)
    : target_(std::move(target)),
      is_described_(postgres::takes_described_rows(target_.shape)),
      writer_(writer_of(context.end)),
      copy_(is_described_ ? absl::StrCat(context.end.url.host, "/", context.end.url.path) : ""),
      catalog_(context.access, context.end.url),
      warehouse_(context.access, context.end.url, stem_of_files(context)),
      scratch_(scratch_for_keys(scratch)),
      resources_{&warehouse_, scratch_.get(), std::clamp(scratch.state_bytes / 4, kFewestFileBytes, kMostFileBytes)},
      known_tables_(decode_known_tables(writer_, copy_, progress)),
      context_{target_, writer_, catalog_, *context.access.libraries.s3, resources_, known_tables_, notes_} {}

void LakeWriter::enter(Phase phase) {
  phase_ = phase;
  next_table_ = 0;
  begins_pass_ = true;
}

LakeWriter::Reply LakeWriter::reply(Status status) {
  Reply reply{.status = std::move(status), .notes = std::exchange(notes_, {})};
  if (std::ranges::contains(std::array{Phase::kFindTables, Phase::kSurvey, Phase::kScreen, Phase::kWrite}, phase_))
    reply.need = std::exchange(begins_pass_, false) ? Need::kFirstPieces : Need::kNextPieces;
  if (phase_ != Phase::kDone) return reply;
  for (TableWriter* table : std::exchange(tables_, {})) table->reset({});
  reply.need = Need::kNextSeal;
  reply.rejected = std::exchange(rejected_, {});
  reply.progress = encode_known_tables(writer_, copy_, known_tables_);
  return reply;
}

TableWriter* LakeWriter::add_table(const std::string& source_name) {
  const TableName name{target_.table.levels, postgres::with_table_name(target_.table.name, source_name)};
  TableWriter* const table = &writers_.try_emplace(name.name, context_, name).first->second;
  if (std::ranges::contains(tables_, table)) return table;
  tables_.push_back(table);
  table->reset(is_described_ ? TableInput{seal_} : TableInput{seal_, {fixed_columns(target_)}, target_.shape.key});
  return table;
}

LakeWriter::Reply LakeWriter::begin(Seal seal, size_t most_rejected) {
  RS_CHECK(phase_ == Phase::kDone && tables_.empty(), "one seal is written at a time");
  seal_ = std::move(seal);
  most_rejected_ = most_rejected;
  adds_rows_ = has_surveyed_ = must_screen_ = false;
  descriptions_.clear();
  last_description_ = nullptr;
  if (!is_described_) add_table("");
  enter(is_described_ || target_.deletes_stale_rows ? Phase::kFindTables : Phase::kLoad);
  return reply(Ok());
}

LakeWriter::Reply LakeWriter::step(std::span<const Piece> pieces, bool has_last_piece) {
  Status status = pieces.empty() ? talk() : read_pieces(pieces);
  if (status.ok() && !pieces.empty() && (has_last_piece || rejected_.size() >= most_rejected_)) status = end_pass();
  if (is_misfit(status)) status = handle_misfit(status);
  const auto has_uploads = [](TableWriter* table) { return !table->has_seal() && table->rows().has_uploads(); };
  if (phase_ == Phase::kWrite && std::ranges::any_of(tables_, has_uploads)) phase_ = Phase::kUpload;
  return reply(std::move(status));
}

// Writing is tried first, because nearly all seals fit. The files that it has uploaded are never referenced.
Status LakeWriter::handle_misfit(const Status& misfit) {
  if (must_screen_)
    return unfit_table(tables_.at(0)->name(), absl::StrCat("cannot take the rows: ", misfit.message()),
                       "change the table and resume the job");
  must_screen_ = true;
  enter(Phase::kSurvey);
  return Ok();
}

Status LakeWriter::read_pieces(std::span<const Piece> pieces) {
  for (const Piece& piece : pieces) {
    Status status;
    for_each_line(*piece.lines, [&](std::string_view line) {
      if (status.ok()) status = phase_ == Phase::kFindTables ? find_table(line, piece.epoch) : take_line(piece, line);
    });
    RS_RETURN_IF_ERROR(status);
    if (phase_ == Phase::kWrite) RS_RETURN_IF_ERROR(limit_memory());
  }
  return Ok();
}

StatusOr<LakeWriter::Description*> LakeWriter::description_of(std::string_view row) {
  const std::string_view text = postgres::description_in(row);
  if (last_description_ != nullptr && last_description_->first == text) return &last_description_->second;
  auto found = descriptions_.find(text);
  if (found == descriptions_.end()) {
    const std::optional<postgres::SourceTable> source = postgres::decode_description(text);
    if (!source) return make_error(ErrorId::kInternal, "a row does not say to which table it belongs");
    found = descriptions_
                .emplace(text, Description{add_table(source->name.name), postgres::row_type_of(*source),
                                           source->key_names(), 0, descriptions_.size()})
                .first;
  }
  last_description_ = &*found;
  return &found->second;
}

Status LakeWriter::find_table(std::string_view line, uint64_t epoch) {
  if (!is_described_) {
    if (line == kClearTableLine) tables_.at(0)->input().replacing_epoch = epoch;
    return Ok();
  }
  const std::string_view row = line.substr(1);
  RS_ASSIGN_OR_RETURN(description, description_of(row));
  if (line[0] == '-') return Ok();
  description->last_epoch = epoch;
  if (!postgres::is_table_mark(row) || postgres::is_extension(postgres::description_in(row))) return Ok();
  description->table->input().replacing_epoch = epoch;
  description->table->input().replacing_columns = description->columns;
  return Ok();
}

// Returns nothing for a line that has no effect on any table.
StatusOr<std::optional<LakeWriter::Line>> LakeWriter::parse(std::string_view text, uint64_t epoch) {
  if (text == kClearTableLine) return std::nullopt;
  Line line{.table = tables_.at(0), .deletes = target_.shape.has_signs && text.starts_with('-')};
  if (target_.shape.has_signs) text.remove_prefix(1);
  line.row = is_described_ ? postgres::members_after_description(text) : text.substr(text.find('{') + 1);
  if (is_described_) {
    if (line.row == "}") return std::nullopt;
    RS_ASSIGN_OR_RETURN(description, description_of(text));
    line.table = description->table;
  }
  const uint64_t replacing_epoch = line.table->input().replacing_epoch.value_or(0);
  if (line.table->has_seal() || epoch < replacing_epoch ||
      (line.deletes && (epoch == replacing_epoch || phase_ != Phase::kWrite)))
    return std::nullopt;
  const std::vector<codecs::JsonValue>* const members = json_.members_of_row(text);
  if (members == nullptr) return absl::InvalidArgumentError("it is not a JSON object");
  line.members = Members(*members).subspan(is_described_ ? 2 : 0);
  return line;
}

Status LakeWriter::take_line(const Piece& piece, std::string_view text) {
  const StatusOr<std::optional<Line>> parsed = parse(text, piece.epoch);
  Status status = parsed.status();
  const Line line = parsed.value_or(std::nullopt).value_or(Line());
  adds_rows_ = adds_rows_ || (phase_ == Phase::kSurvey && (line.table != nullptr || !status.ok()));
  if (line.table != nullptr && phase_ == Phase::kSurvey) {
    line.table->survey(line.members);
  } else if (line.table != nullptr && phase_ == Phase::kScreen) {
    status = line.table->rows().check(line.row, line.members);
  } else if (line.table != nullptr && line.deletes) {
    line.table->rows().erase(line.members, piece.epoch);
  } else if (line.table != nullptr) {
    status = line.table->rows().insert(line.row, line.members, piece.epoch);
  }
  if (phase_ == Phase::kWrite || !is_misfit(status)) return status;
  if (phase_ == Phase::kScreen && rejected_.size() < most_rejected_)
    rejected_.push_back({0, piece.number, static_cast<size_t>(text.data() - piece.lines->data()), text.size() + 1,
                         rejection((line.table != nullptr ? line.table : tables_.at(0))->name(), status, target_)});
  return Ok();
}

Status LakeWriter::limit_memory() {
  const auto largest_file = [](TableWriter* table) {
    return table->has_seal() ? 0 : table->rows().largest_file_bytes();
  };
  while (resources_.held_bytes > 2 * resources_.file_bytes)
    RS_RETURN_IF_ERROR((*std::ranges::max_element(tables_, {}, largest_file))->rows().finish_largest_file());
  for (TableWriter* table : tables_)
    if (!table->has_seal()) RS_RETURN_IF_ERROR(table->rows().make_room());
  return Ok();
}

Status LakeWriter::end_pass() {
  if (phase_ == Phase::kFindTables) {
    std::vector<const Description*> in_order(descriptions_.size());
    for (const auto& [text, description] : descriptions_) in_order[description.rank] = &description;
    for (const Description* description : in_order) {
      TableInput& input = description->table->input();
      if (description->last_epoch < input.replacing_epoch.value_or(0)) continue;
      input.columns.push_back(description->columns);
      input.key = description->key;
      input.counts_copies = input.key.empty();
    }
    enter(Phase::kLoad);
  } else if (phase_ == Phase::kSurvey) {
    has_surveyed_ = true;
    enter(adds_rows_ || is_described_ || tables_.at(0)->exists() ? Phase::kPlan : Phase::kDone);
  } else if (phase_ == Phase::kScreen) {
    enter(rejected_.empty() ? Phase::kWrite : Phase::kDone);
  } else {
    for (TableWriter* table : tables_)
      if (!table->has_seal()) RS_RETURN_IF_ERROR(table->rows().finish());
    has_all_files_ = true;
    enter(Phase::kUpload);
  }
  return Ok();
}

Status LakeWriter::talk() {
  switch (phase_) {
    case Phase::kLoad:
      for (; next_table_ < tables_.size(); ++next_table_) RS_RETURN_IF_ERROR(tables_[next_table_]->load());
      if (std::ranges::all_of(tables_, &TableWriter::has_seal))
        enter(Phase::kDone);
      else
        enter(is_described_ || has_surveyed_ || tables_[0]->exists() ? Phase::kPlan : Phase::kSurvey);
      return Ok();
    case Phase::kPlan:
      for (; next_table_ < tables_.size(); ++next_table_)
        if (!tables_[next_table_]->has_seal()) RS_RETURN_IF_ERROR(tables_[next_table_]->plan());
      has_all_files_ = false;
      enter(must_screen_ ? Phase::kScreen : Phase::kWrite);
      return Ok();
    case Phase::kUpload:
      for (TableWriter* table : tables_) RS_RETURN_IF_ERROR(table->upload());
      phase_ = has_all_files_ ? Phase::kPrepare : Phase::kWrite;
      return Ok();
    case Phase::kPrepare:
      return prepare();
    case Phase::kCommit: {
      failpoint("iceberg.prepared");
      Status committed = tables_[next_table_]->commit();
      failpoint("iceberg.committed");
      phase_ = is_outage(committed) && broken(Variant::kIcebergTimeoutIsSuccess) ? Phase::kCompact : Phase::kPrepare;
      refusal_ = committed.ok() ? make_error(ErrorId::kServerAway, "the catalog does not show its last commit yet")
                                : committed;
      return Ok();
    }
    default:
      compact();
      return Ok();
  }
}

// The table's own progress decides whether a commit has happened, whatever the catalog has answered. Another writer
// can make an attempt fail in many ways, so a failure is final only if the table has not changed since.
Status LakeWriter::prepare() {
  TableWriter& table = *tables_.at(next_table_);
  if (!table.has_seal()) RS_RETURN_IF_ERROR(table.load());
  Status refusal = std::exchange(refusal_, {});
  if (table.has_seal()) {
    phase_ = Phase::kCompact;
    return Ok();
  }
  if (!refusal.ok() && !table.has_changed()) return refusal;
  if (!table.has_valid_plan()) {
    has_surveyed_ = must_screen_ = false;
    enter(Phase::kLoad);
    return Ok();
  }
  Status prepared = table.prepare_seal();
  if (prepared.ok()) phase_ = Phase::kCommit;
  if (error_id(prepared) != ErrorId::kDataLoss) return prepared;
  refusal_ = std::move(prepared);  // The snapshot may have expired while it was read.
  return Ok();
}

// A compaction that fails is left to a later seal.
void LakeWriter::compact() {
  TableWriter& table = *tables_.at(next_table_);
  if (phase_ == Phase::kCommitCompaction) {
    table.commit().IgnoreError();
  } else if (const StatusOr<bool> has_work = target_.compacts ? table.prepare_compaction() : false;
             has_work.value_or(false)) {
    phase_ = Phase::kCommitCompaction;
    return;
  } else if (!has_work.ok() && !is_outage(has_work.status())) {
    const std::string note =
        "could not compact table " + table.name().text() + ": " + report_of(has_work.status()).message;
    if (std::exchange(compaction_failure_, note) != note) notes_.push_back(note);
  }
  phase_ = ++next_table_ < tables_.size() ? Phase::kPrepare : Phase::kDone;
}
}  // namespace rs::iceberg
