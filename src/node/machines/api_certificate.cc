#include "node/machines/api_certificate.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/time_text.h"

namespace rs {
namespace {
constexpr size_t kMostPemBytes = 64 << 10;
constexpr int64_t kCertificateDayNs = int64_t{24} * 3600 * kSecond;
constexpr int64_t kReissueNs = 30 * kCertificateDayNs, kExpiryWarningNs = 14 * kCertificateDayNs;

Status unusable_certificate(const std::string& what, const Status& why) {
  return make_error(ErrorId::kCertificate, absl::StrCat("could not use ", what, ": ", why.message()),
                    {{"next", "set tls.cert and tls.key to a matching pair of PEM files, or remove both settings"}});
}
}  // namespace

StatusOr<std::shared_ptr<const io::Certificate>> read_given_certificate(const TlsSettings& settings,
                                                                        io::Directory* directory) {
  RS_CHECK(!settings.cert.empty() && !settings.key.empty(), "the configuration has both files or neither");
  const StatusOr<std::string> chain = io::read_whole(settings.cert, kMostPemBytes, directory);
  if (!chain.ok()) return unusable_certificate("tls.cert", chain.status());
  const StatusOr<std::string> key = io::read_whole(settings.key, kMostPemBytes, directory);
  if (!key.ok()) return unusable_certificate("tls.key", key.status());
  auto certificate = io::Certificate::parse(*chain, *key);
  if (!certificate.ok()) return unusable_certificate(settings.cert + " with " + settings.key, certificate.status());
  return certificate;
}

ApiCertificate::ApiCertificate(std::string authority_file, std::vector<std::string> hosts, Deps deps)
    : authority_file_(std::move(authority_file)), hosts_(std::move(hosts)), deps_(std::move(deps)) {
  RS_CHECK(!hosts_.empty() && deps_.cluster_keys, "the node can issue its own certificate");
}

Status ApiCertificate::load(const TlsSettings& settings) {
  load_trouble_.clear();
  if (settings.cert.empty()) {
    // Browsers remember an exception for one certificate, so it is not replaced without a reason.
    const bool unchanged = !issuing_key_.empty() && settings.names == settings_.names;
    settings_ = settings;
    if (!unchanged) issue(deps_.cluster_keys().at(0));
    return Ok();
  }
  const auto given = read_given_certificate(settings, &deps_.directory);
  if (!given.ok()) {
    load_trouble_ = report_of(given.status()).message;
    return given.status();
  }
  settings_ = settings;
  issuing_key_.clear();
  save_trouble_.clear();
  certificate_ = *given;
  deps_.in_use.set(certificate_);
  log_event(LogLevel::kInfo, "certificate loaded",
            {{"file", settings.cert}, {"expires", time_text(certificate_->expires_wall_ns())}});
  return Ok();
}

void ApiCertificate::issue(const std::string& key) {
  RS_CHECK(settings_.cert.empty(), "a given certificate is never replaced by the node's own");
  const io::Authority authority(key);
  const bool saved = authority.is_root(io::read_whole(authority_file_, kMostPemBytes, &deps_.directory).value_or(""));
  unsaved_root_ = saved ? "" : authority.pem();
  std::vector<std::string> hosts = hosts_;
  hosts.insert(hosts.end(), settings_.names.begin(), settings_.names.end());
  issuing_key_ = key;
  issued_wall_ns_ = deps_.clock.wall_ns();
  certificate_ = authority.issue(hosts, issued_wall_ns_);
  deps_.in_use.set(certificate_);
  next_check_ns_ = 0;
  log_event(LogLevel::kInfo, "certificate issued",
            {{"authority", authority_file_}, {"expires", time_text(certificate_->expires_wall_ns())}});
}

void ApiCertificate::step() {
  if (issuing_key_.empty()) return;
  const std::string key = deps_.cluster_keys().at(0);
  const int64_t age_ns = deps_.clock.wall_ns() - issued_wall_ns_;
  const bool clock_was_set_back = age_ns < -kCertificateDayNs / 2;
  if (key != issuing_key_ || age_ns > kReissueNs || clock_was_set_back) issue(key);
  if (unsaved_root_.empty() || deps_.clock.now_ns() < next_check_ns_) return;
  next_check_ns_ = deps_.clock.now_ns() + kSecond;
  save_trouble_ = std::string(io::replace_secret(authority_file_, unsaved_root_).message());
  if (save_trouble_.empty()) unsaved_root_.clear();
}

std::string ApiCertificate::preferred_host() const {
  RS_CHECK(certificate_ != nullptr, "a certificate was loaded");
  const std::vector<std::string> names = settings_.cert.empty() ? settings_.names : certificate_->dns_names();
  const auto found = std::ranges::find_if(names, [](const std::string& name) {
    return io::is_certificate_host(name) && name.find_first_of("*:") == name.npos;
  });
  return found == names.end() ? "" : *found;
}

std::vector<std::string> ApiCertificate::warnings() const {
  RS_CHECK(certificate_ != nullptr, "a certificate was loaded");
  std::vector<std::string> lines;
  if (!load_trouble_.empty()) lines.push_back("the previous HTTPS certificate is still in use: " + load_trouble_);
  if (!save_trouble_.empty()) lines.push_back("could not save the root certificate: " + save_trouble_);
  const int64_t left_ns = certificate_->expires_wall_ns() - deps_.clock.wall_ns();
  if (!settings_.cert.empty() && left_ns < kExpiryWarningNs)
    lines.push_back(absl::StrCat("the HTTPS certificate ", settings_.cert,
                                 left_ns > 0 ? " expires at " : " expired at ",
                                 time_text(certificate_->expires_wall_ns()), "; replace it and send SIGHUP"));
  return lines;
}
}  // namespace rs
