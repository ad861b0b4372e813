// The statements of a session that write rows, and the data of COPY FROM.
#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "pgwire/replies.h"
#include "serve/session.h"
#include "serve/writes/write_statement.h"

namespace rs::serve {
namespace {
// A commit omits the rows that it leaves unchanged, so no other transaction would conflict with this statement.
bool only_locks(const WriteCommand& write) {
  return write.kind == WriteCommand::Kind::kUpdate &&
         std::ranges::all_of(write.assignments, [](const WriteCommand::Assignment& each) {
           return absl::EqualsIgnoreCase(each.value.sql, each.column) || each.value.sql == quoted_name(each.column);
         });
}
}  // namespace

// A commit has the time of a query, because it may have to run its statements again.
template <class Work>
auto Session::compute_write(const Work& work) {
  auto result = database_.compute(allowed_ns({.kind = Command::Kind::kQuery}), work);
  if (const std::string warning = writes_.take_warning(); !warning.empty())
    put_texts([&warning](std::string* out) { pgwire::put_notice("WARNING", warning, out); });
  return result;
}

Status Session::commit_writes() {
  return writes_.is_empty() ? Ok() : compute_write([this] { return writes_.commit(); });
}

// The last statement outside a block is committed before its result is sent, so a conflict may still change that.
Status Session::write(Portal* portal, std::string copied) {
  const Command& command = portal->statement->command();
  if (transaction_ && only_locks(*command.write))
    return pgwire::sql_error(
        ErrorId::kReadOnlyViews, "0A000", "an UPDATE that assigns columns to themselves cannot lock a row",
        "change the row, as in SET version = version + 1, and run the transaction again after 40001");
  RS_ASSIGN_OR_RETURN(write, bind_write(command, portal->bound.parameters, std::move(copied), &write_queries_));
  begin_reading(command);
  const bool is_alone = is_last_statement_ && !transaction_ && writes_.is_empty();
  RS_ASSIGN_OR_RETURN(result, compute_write([&, &write = write] {
                        return is_alone ? writes_.add_and_commit(std::move(write)) : writes_.add(std::move(write));
                      }));
  portal->tag = std::move(result.tag);
  if (!result.returned) return Ok();
  Spool returned = database_.new_spool();
  RS_RETURN_IF_ERROR(returned.append(*result.returned));
  portal->rows = std::make_unique<SpooledRows>(std::move(returned));
  return Ok();
}

Status Session::begin_copy(Portal* portal) {
  const uint64_t format = portal->statement->command().copy.value().format == CopyOptions::Format::kBinary ? 1 : 0;
  {
    pgwire::Reply reply('G', &out_);
    reply.bytes(std::string(1, static_cast<char>(format))).int16(portal->bound.columns.size());
    for (size_t i = 0; i < portal->bound.columns.size(); ++i) reply.int16(format);
  }
  copy_.emplace(Portal{portal->statement, portal->bound});
  return flush();
}

// After an error, the client may go on sending data, which is ignored.
Status Session::handle(const pgwire::CopyInput& input) {
  using enum pgwire::CopyInput::Kind;
  if (!copy_) return Ok();
  if (input.kind == kFail)
    return pgwire::sql_error(ErrorId::kClientMessage, "57014", "the client has ended COPY with an error");
  if (input.kind == kData) {
    copy_->data += input.bytes;
    return copy_->data.size() > 2 * kMostWrittenBytes ? transaction_too_large() : Ok();
  }
  IncomingCopy copy = *std::exchange(copy_, std::nullopt);
  is_last_statement_ = copy.is_last_statement;
  RS_RETURN_IF_ERROR(write(&copy.portal, std::move(copy.data)));
  pgwire::Reply('C', &out_).text(copy.portal.tag);
  return copy.text ? run_statements(copy.text, copy.rest) : Ok();
}
}  // namespace rs::serve
