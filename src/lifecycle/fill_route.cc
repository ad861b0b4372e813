#include "lifecycle/fill_route.h"

#include "base/bytes.h"
#include "base/failed_row.h"
#include "format/text/scan.h"

namespace rs {
namespace {

std::vector<OperatorSpecPtr> with_last(std::vector<OperatorSpecPtr> operators, const OperatorSpecPtr& last) {
  if (last != nullptr) operators.push_back(last);
  return operators;
}

}  // namespace

FillRoute::FillRoute(const GroupEdge& edge, Options options, FillInput* input, Spool* spool)
    : edge_(edge),
      options_(std::move(options)),
      input_(*input),
      spool_(*spool),
      chain_(with_last(edge.operators, options_.last), this),
      combiner_(options_.combiner ? options_.combiner->make_combiner() : nullptr) {}

Status FillRoute::add(std::string_view lines) {
  const Run all{0, static_cast<uint32_t>(lines.size())};
  return lines.empty() ? Ok() : chain_.process({lines, {&all, 1}});
}

Status FillRoute::emit(const Batch& batch) {
  if (combiner_) {
    RS_RETURN_IF_ERROR(combiner_->add(batch, *this));
  } else {
    has_keys_ = batch.keyed && edge_.prefix.empty();
    size_t next_key = 0;
    const auto append = [&](std::string_view line) {
      if (has_keys_) put_string(&lines_, batch.keys[next_key++]);
      if (has_keys_) put_varint(&lines_, line.size() + 1);
      lines_.append(edge_.prefix).append(line).push_back('\n');
    };
    for (const Run& run : batch.runs) for_each_line(batch.text.substr(run.begin, run.end - run.begin), append);
  }
  if ((combiner_ ? combiner_->bytes() : lines_.size()) >= kChunkBytes) flush();
  return spool_.status();
}

Status FillRoute::refuse(std::string_view, const Status& why) {
  if (options_.error_owner == 0 || !failed_row_of(why)) return options_.skips_failed_rows ? Ok() : why;
  errors_.add_row(why);
  return Ok();
}

void FillRoute::flush() {
  std::vector<std::string> payloads = {std::exchange(lines_, {})};
  if (combiner_) combiner_->flush(std::vector<uint32_t>(kKeyGroups), &payloads);
  if (payloads[0].empty()) return;
  const PayloadKind kind = combiner_ ? PayloadKind::kEntries : has_keys_ ? PayloadKind::kKeyed : PayloadKind::kLines;
  input_.chunks.push_back(spool_.keep(make_chunk(Epoch(), Origin(), kind, std::move(payloads[0]), 0)));
}

void FillRoute::finish(const RowErrors& errors) {
  flush();
  errors_.add(errors);
  if (options_.error_owner != 0) input_.errors.add(errors_.given_to(options_.error_owner - 1));
  errors_ = {};
}

}  // namespace rs
