#include "api/secrets.h"

#include <optional>
#include <utility>

#include "absl/strings/str_replace.h"
#include "api/json.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variable_values.h"

namespace rs {
namespace {
// Returns true if it has changed anything.
bool redact_strings(Json* value) {
  if (value->is_string()) {
    auto& text = value->get_ref<std::string&>();
    const std::string before = std::exchange(text, without_variable_values(text));
    return text != before;
  }
  bool changed = false;
  for (auto member = value->begin(); value->is_structured() && member != value->end(); ++member)
    if (!value->is_object() || member.key() != "rows") changed |= redact_strings(&*member);
  return changed;
}

// In a stored record, a text follows its length, which may look like a letter.
bool has_variable_value(const std::string& bytes) {
  const std::string spaced = absl::StrReplaceAll(bytes, {{"env ", " env "}});
  return without_variable_values(spaced) != spaced;
}

class CheckedDownload final : public FileDownload {
 public:
  CheckedDownload(std::unique_ptr<FileDownload> download, std::string name)
      : download_(std::move(download)), name_(std::move(name)) {}

  DownloadPiece next(size_t at_most) override {
    while (!end_)
      if (!fetch()) return {};
    if (!end_->ok()) return {.kind = DownloadPiece::Kind::kEnd, .status = *end_};
    if (head_) return std::exchange(head_, std::nullopt).value();
    if (sent_ == bytes_.size()) return {.kind = DownloadPiece::Kind::kEnd};
    if (at_most == 0) return {};
    DownloadPiece piece{.kind = DownloadPiece::Kind::kBytes, .bytes = bytes_.substr(sent_, at_most)};
    sent_ += piece.bytes.size();
    return piece;
  }

 private:
  // Returns false if nothing has arrived.
  bool fetch() {
    constexpr size_t kMostCheckedBytes = size_t{8} << 20;
    DownloadPiece piece = download_->next(kMostCheckedBytes);
    const DownloadPiece::Kind kind = piece.kind;
    bytes_ += piece.bytes;
    if (kind == DownloadPiece::Kind::kEnd)
      end_ = piece.status.ok() && has_variable_value(bytes_) ? job_text_is_hidden(name_) : piece.status;
    if (bytes_.size() > kMostCheckedBytes) end_ = job_text_is_hidden(name_);
    if (kind == DownloadPiece::Kind::kHead) head_ = std::move(piece);
    return kind != DownloadPiece::Kind::kNothing;
  }

  const std::unique_ptr<FileDownload> download_;
  const std::string name_;
  std::optional<DownloadPiece> head_;
  std::optional<Status> end_;
  std::string bytes_;
  size_t sent_ = 0;
};
}  // namespace

// A dashboard is written to be shown, and its queries must stay as they are.
bool shows_jobs(std::string_view path) {
  constexpr std::string_view kOfJob = "/api/v1/jobs/";
  const size_t after_job = path.starts_with(kOfJob) ? path.find('/', kOfJob.size()) : path.npos;
  if (after_job != path.npos && path.substr(after_job).starts_with("/dashboards")) return false;
  return path.starts_with("/api/v1/jobs") || path == "/api/v1/tasks" || path == "/api/v1/status";
}

void redact_json(std::string* body) {
  if (body->find('=') == std::string::npos) return;
  Json json = Json::parse(*body, nullptr, false);
  if (!json.is_discarded() && redact_strings(&json)) *body = json_line(json);
}

bool holds_job_text(std::string_view name) {
  constexpr std::string_view kJobs = ".jobs/";
  if (!name.starts_with(kJobs)) return false;
  name.remove_prefix(kJobs.size());
  if (!name.starts_with('j')) return name.empty() || name.starts_with("queries/");
  name.remove_prefix(name.find('/') + 1);
  return name.empty() || name.starts_with("spec") || name.starts_with("quarantine.dlq/");
}

Status job_text_is_hidden(std::string_view name) {
  return make_error(ErrorId::kReadOnlyToken,
                    "a read-only token cannot read " + std::string(name) + ", because a job's text may hold passwords",
                    {{"next", "use a token that was created without --read-only"}});
}

std::unique_ptr<FileDownload> unless_secret(std::unique_ptr<FileDownload> download, std::string name) {
  RS_CHECK(download != nullptr, "there is a download to check");
  return std::make_unique<CheckedDownload>(std::move(download), std::move(name));
}
}  // namespace rs
