#include "node/etcd_access.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "io/real/tls_trust.h"
#include "meta/etcd_line.h"
#include "meta/etcd_login.h"

namespace rs {
namespace {
Status unusable_etcd_file(const std::string& what) {
  return make_error(ErrorId::kNodeConfig, what, {{"next", "see `rainstorm help node-config`"}});
}
}  // namespace

StatusOr<std::unique_ptr<EtcdAccess>> EtcdAccess::open(const EtcdSettings& settings, const Deps& deps) {
  RS_CHECK(!settings.members.empty(), "an embedded store needs no connection");
  RS_CHECK(settings.user.empty() == settings.password_file.empty(), "the configuration has both or neither");
  std::unique_ptr<EtcdAccess> access(new EtcdAccess(settings, deps));
  EtcdAccess* const self = access.get();
  RS_RETURN_IF_ERROR(self->load());
  self->http_ = io::real_http_caller(deps.wake, settings.tls ? [self] { return self->trust_; } : io::TrustSource());
  if (!settings.user.empty())
    self->login_ = std::make_unique<io::EtcdLogin>(
        settings.user, [self] { return self->password_; }, self->http_.get(), &deps.clock);
  return access;
}

std::unique_ptr<io::MetaLine> EtcdAccess::line(const std::string& cluster) {
  io::EtcdLineOptions options{.at = settings_.members, .prefix = "rainstorm/" + cluster + "/"};
  return std::make_unique<io::EtcdLine>(std::move(options), login_ ? login_.get() : http_.get());
}

void EtcdAccess::reload() {
  if (deps_.clock.now_ns() < reload_ns_) return;
  reload_ns_ = deps_.clock.now_ns() + kSecond;
  health_ = load();
}

StatusOr<std::string> EtcdAccess::read(const char* setting, const std::string& path) const {
  constexpr size_t kMostBytes = 1 << 20;  // A system's bundle of authorities has about 200 KiB.
  if (path.empty()) return std::string();
  StatusOr<std::string> text = io::read_whole(path, kMostBytes, &deps_.directory);
  if (!text.ok()) return unusable_etcd_file(absl::StrCat(setting, ": ", text.status().message()));
  while (text->ends_with('\n') || text->ends_with('\r')) text->pop_back();
  if (text->empty()) return unusable_etcd_file(absl::StrCat(setting, ": ", path, " is empty"));
  return text;
}

Status EtcdAccess::load() {
  RS_ASSIGN_OR_RETURN(password, read("meta.etcd-password-file", settings_.password_file));
  password_ = password;
  if (!settings_.tls) return Ok();
  RS_ASSIGN_OR_RETURN(authorities, read("meta.etcd-ca", settings_.ca_file));
  RS_ASSIGN_OR_RETURN(certificate, read("meta.etcd-cert", settings_.cert_file));
  RS_ASSIGN_OR_RETURN(key, read("meta.etcd-key", settings_.key_file));
  const std::array pem = {authorities, certificate, key};
  if (trust_ && pem == pem_) return Ok();
  const auto trust = io::TlsTrust::parse({authorities, certificate, key});
  if (!trust.ok()) {
    const bool bad_ca = !io::TlsTrust::parse({.authorities = authorities}).ok();
    const std::string files = bad_ca ? "meta.etcd-ca: " + settings_.ca_file
                                     : "meta.etcd-cert: " + settings_.cert_file + " with " + settings_.key_file;
    return unusable_etcd_file(absl::StrCat(files, ": ", trust.status().message()));
  }
  if (trust_) log_event(LogLevel::kInfo, "etcd certificates reloaded");
  trust_ = *trust;
  pem_ = pem;
  return Ok();
}
}  // namespace rs
