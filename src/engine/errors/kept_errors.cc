#include "engine/errors/kept_errors.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/fields.h"
#include "base/hash.h"

namespace rs {
namespace {

// No operator has this key, because it begins with a line feed and is no typed value.
constexpr std::string_view kErrorsKey = "\n\xff\xfe\nkept errors";

enum KeptEntry : char { kAddedErrors = 'E', kFailedLine = 'L', kRepair = 'R' };

std::string kept_entry(KeptEntry kind, std::string_view body) {
  std::string entry;
  put_string(&entry, kErrorsKey);
  put_varint(&entry, 1 + body.size());
  return entry.append(1, kind).append(body);
}

Status malformed_entry() { return make_error(ErrorId::kStateDamaged, "the failed rows of a task are malformed"); }

}  // namespace

KeptErrors::KeptErrors(AggregateState* inner, std::vector<uint64_t> result_ids)
    : inner_(inner), result_ids_(std::move(result_ids)) {}

KeptErrors::KeptErrors(std::unique_ptr<AggregateState> inner) : owned_(std::move(inner)), inner_(owned_.get()) {}

std::string KeptErrors::errors_entry(const RowErrors& added) { return kept_entry(kAddedErrors, added.encode()); }
std::string KeptErrors::line_entry(const FailedLine& line) { return kept_entry(kFailedLine, write_fields(line)); }
std::string KeptErrors::repair_entry(uint64_t result) {
  return kept_entry(kRepair, write_fields(FailedLine{.result = result}));
}

bool KeptErrors::is_own(std::string_view payload) {
  return payload.starts_with(static_cast<char>(kErrorsKey.size())) && payload.substr(1).starts_with(kErrorsKey);
}

bool KeptErrors::begins_with_errors(std::string_view payload) {
  ByteReader in(payload);
  return in.string() == kErrorsKey && in.string().starts_with(kAddedErrors);
}

Status KeptErrors::fold(std::string_view payload) {
  if (!is_own(payload)) return inner_ != nullptr ? inner_->fold(payload) : Ok();
  for (ByteReader in(payload); !in.done();) {
    const std::string_view key = in.string(), body = in.string();
    RS_RETURN_IF_ERROR(key == kErrorsKey && !body.empty() ? fold_entry(body) : malformed_entry());
  }
  return Ok();
}

Status KeptErrors::fold_entry(std::string_view body) {
  if (body[0] == kAddedErrors) {
    RS_ASSIGN_OR_RETURN(added, RowErrors::decode(body.substr(1)));
    errors_.add(added);
    return Ok();
  }
  FailedLine line;
  if ((body[0] != kFailedLine && body[0] != kRepair) || !read_fields(body.substr(1), &line)) return malformed_entry();
  if (body[0] == kRepair)
    lines_.erase(line.result);
  else if (result_ids_.empty() || std::ranges::count(result_ids_, line.result) > 0)
    keep(std::move(line));
  return Ok();
}

// A repair needs all lines, so the others are of no use once one is missing.
void KeptErrors::keep(FailedLine line) {
  FailedLines& kept = lines_[line.result];
  kept.bytes += line.text.size() + line.file_name.size();
  if (!kept.is_complete || line.text.empty() || kept.bytes > kMostFailedLineBytes)
    kept = {.is_complete = false};
  else
    kept.lines.push_back(std::move(line));
}

void KeptErrors::put_own_entries(const Groups& sink) const {
  const KeyGroup group = key_group(hash64(""));
  if (!errors_.empty()) sink(group, errors_entry(errors_));
  for (const auto& [result, kept] : lines_) {
    if (!kept.is_complete) sink(group, line_entry({.result = result}));
    for (const FailedLine& line : kept.lines) sink(group, line_entry(line));
  }
}

// An operator that has stopped may be in the middle of a change, and its state is never used again.
StatusOr<bool> KeptErrors::snapshot_step(const Groups& sink) {
  RS_ASSIGN_OR_RETURN(is_done, errors_.has_stop() ? true : inner_->snapshot_step(sink));
  if (is_done) put_own_entries(sink);
  return is_done;
}

void KeptErrors::snapshot(const Groups& sink) const {
  if (!errors_.has_stop()) inner_->snapshot(sink);
  put_own_entries(sink);
}

bool KeptErrors::share_with(AggregateState* empty) {
  auto& copy = dynamic_cast<KeptErrors&>(*empty);
  if (errors_.has_stop() || !inner_->share_with(copy.inner_)) return false;
  copy.errors_ = errors_;
  copy.lines_ = lines_;
  return true;
}

std::unique_ptr<AggregateState> KeptErrors::copy_with(std::unique_ptr<AggregateState> copy_of_inner) const {
  auto copy = std::make_unique<KeptErrors>(std::move(copy_of_inner));
  copy->errors_ = errors_;
  copy->lines_ = lines_;
  return copy;
}

void KeptErrors::take_over(KeptErrors* former, AggregateState* inner) {
  inner_ = inner;
  errors_ = std::move(former->errors_);
  lines_ = std::move(former->lines_);
  std::erase_if(lines_, [this](const auto& lines) { return std::ranges::count(result_ids_, lines.first) == 0; });
}

size_t KeptErrors::entry_bytes(std::string_view payload) const {
  if (!is_own(payload)) return inner_->entry_bytes(payload);
  ByteReader in(payload);
  in.string();
  in.string();
  return in.ok() ? payload.size() - in.remaining() : 0;
}

Status KeptErrors::restore_progress(const TimeProgress& progress) {
  return inner_ != nullptr ? inner_->restore_progress(progress) : Ok();
}

}  // namespace rs
