// S3: the requests that change a stream.
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/variants.h"
#include "streams/stream.h"

namespace rs::streams {
namespace {
using Outcome = storage::Appended::Outcome;

Status fenced(const std::string& stream, const WriterRow& row) {
  return make_error(ErrorId::kFsFenced,
                    row.closed ? "this writer of the stream " + stream + " was closed"
                               : "a newer instance of this writer has taken over the stream " + stream,
                    {{"name", stream}});
}

storage::Appended committed_answer(const Receipt& receipt) {
  return {Outcome::kCommitted, receipt.offset, receipt.bytes, receipt.lines};
}

// It does not depend on how the text is cut into parts.
uint64_t digest_of(const Pieces& text) {
  if (text.size() == 1) return hash64(*text[0]);
  std::string whole;
  for (const auto& piece : text) whole += *piece;
  return hash64(whole);
}

// Fills in everything but the time and the writer's label.
StatusOr<Lines> record_of(const storage::Append& request, const Pieces& text) {
  Lines lines{.writer = request.writer.id, .label = request.label, .watermark_ns = request.watermark_ns};
  bool ends_line = true;
  for (const auto& piece : text) {
    lines.bytes += piece->size();
    lines.lines += count_lines(*piece);
    if (!piece->empty()) ends_line = piece->ends_with('\n');
  }
  for (const storage::Span& span : request.spans) lines.runs.push_back({span.log, span.bytes});
  if (lines.bytes > storage::kMaxAppendBytes) return append_too_large();
  if (!ends_line) return make_error(ErrorId::kApiRequest, "an append to a stream must end with a newline");
  if (!runs_cover(lines.runs, lines.bytes))
    return make_error(ErrorId::kApiRequest, "the spans of an append do not add up to its text");
  if (lines.writer != Uuid()) {
    lines.sequence = request.sequence;
    lines.token = request.token;
  } else if (!request.key.empty()) {
    lines.key = derived_uuid(request.key);
  } else {
    lines.upload = request.upload;
  }
  if (lines.key != Uuid() || (lines.writer != Uuid() && text.size() == 1)) lines.digest = digest_of(text);
  return lines;
}
}  // namespace

StatusOr<storage::Reply> Stream::open_writer(const storage::OpenWriter& request) {
  const WriterRow* row = ledger_->writer(request.writer.id);
  if (row != nullptr && (row->closed || row->writer.epoch > request.writer.epoch)) return fenced(identity_.name, *row);
  const storage::WriterState state = row ? storage::WriterState{row->sequence, row->token} : storage::WriterState();
  if (row == nullptr || row->writer.epoch < request.writer.epoch)
    RS_RETURN_IF_ERROR(write(WriterOpened{deps_.clock.wall_ns(), request.writer, request.label, request.temporary}));
  return state;
}

StatusOr<storage::Reply> Stream::close_writer(const storage::CloseWriter& request) {
  if (request.writer.id == Uuid()) return make_error(ErrorId::kApiRequest, "missing writer id");
  const WriterRow* row = ledger_->writer(request.writer.id);
  const storage::WriterState state{row ? row->sequence : 0};
  if (row != nullptr && row->closed) return state;
  if (row != nullptr && row->writer.epoch > request.writer.epoch) return fenced(identity_.name, *row);
  if (row != nullptr) shippers_.end(row->label);
  RS_RETURN_IF_ERROR(write(WriterClosed{deps_.clock.wall_ns(), request.writer}));
  return state;
}

StatusOr<storage::Reply> Stream::set_retention(const storage::SetRetention& request) {
  if (ledger_->retention() != request.retention) RS_RETURN_IF_ERROR(write(RetentionSet{request.retention}));
  storage::Info changed = info();
  changed.retention = request.retention;
  return changed;
}

void Stream::append(storage::Append request, const Responder& to) {
  const StatusOr<const Receipt*> repeat = find_repeat(request);
  if (!repeat.ok()) return answer_when_committed(repeat.status(), to);
  if (*repeat != nullptr && !request.last) return to.answer(storage::Appended{Outcome::kStaged});
  if (*repeat != nullptr) return answer_when_committed(committed_answer(**repeat), to);
  const StagedParts::Key key{identity_.id, request.writer.id, request.writer.epoch, request.sequence, request.upload};
  if (!request.last) {
    const StatusOr<Outcome> staged =
        deps_.parts.stage(key, request.part, std::move(request.text), deps_.clock.now_ns());
    if (!staged.ok()) return Responder{to.done, true}.answer(staged.status());  // Any owner would say the same.
    return to.answer(storage::Appended{*staged});
  }
  std::optional<Pieces> text = deps_.parts.before(key, request.part);
  if (!text) return to.answer(storage::Appended{Outcome::kRestart});
  text->push_back(std::make_shared<const std::string>(std::move(request.text)));
  StatusOr<storage::Reply> reply = commit_append(request, *text);
  const bool will_be_repeated = !reply.ok() && (!to.confirmed || storage::is_transient(reply.status()));
  if (!will_be_repeated) deps_.parts.drop(key);
  answer_when_committed(std::move(reply), to);
}

// Returns null for a new append. An idempotency key is checked later, when the whole text is known.
StatusOr<const Receipt*> Stream::find_repeat(const storage::Append& request) const {
  if (request.writer.id == Uuid()) {
    if (request.upload == Uuid()) return make_error(ErrorId::kApiRequest, "an append needs a writer or an upload id");
    return ledger_->upload(request.upload);
  }
  const auto unknown = [this](const std::string& why) {
    return make_error(ErrorId::kFsUnknownOutcome, absl::StrCat("the stream ", identity_.name, " ", why),
                      {{"name", identity_.name}});
  };
  const WriterRow* row = ledger_->writer(request.writer.id);
  if (row == nullptr || (!row->closed && row->writer.epoch < request.writer.epoch))
    return unknown("does not know this writer: it was never opened, or has expired");
  if (row->closed || (row->writer.epoch > request.writer.epoch && !broken(Variant::kStreamWriterNotFenced)))
    return fenced(identity_.name, *row);
  if (request.sequence == row->sequence + 1) return nullptr;
  if (request.sequence != row->sequence || row->sequence == 0)
    return unknown(absl::StrCat("expects append ", row->sequence + 1, " of this writer, not ", request.sequence));
  if (request.part == 0 && request.last && row->receipt.digest != 0 && row->receipt.digest != hash64(request.text))
    return fenced(identity_.name, *row);  // Two processes write under one epoch.
  return &row->receipt;
}

StatusOr<storage::Reply> Stream::commit_append(const storage::Append& request, const Pieces& text) {
  RS_ASSIGN_OR_RETURN(lines, record_of(request, text));
  lines.time_ns = ledger_->advance(deps_.clock.wall_ns());
  if (const Receipt* first = ledger_->key(lines.key)) {
    if (first->digest == lines.digest && first->bytes == lines.bytes) return committed_answer(*first);
    return make_error(ErrorId::kStreamKeyReused, "different lines were already appended under this idempotency key",
                      {{"name", identity_.name}});
  }
  RS_RETURN_IF_ERROR(check_back_pressure());
  if (lines.writer != Uuid()) {
    const WriterRow* row = ledger_->writer(lines.writer);
    RS_CHECK(row != nullptr, "the append's writer was checked");
    lines.label = row->label;
  }
  const Receipt receipt{lines.digest, ledger_->end(), lines.bytes, lines.lines};
  RS_RETURN_IF_ERROR(write(std::move(lines), text));
  return committed_answer(receipt);
}
}  // namespace rs::streams
