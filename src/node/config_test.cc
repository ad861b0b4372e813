#include "node/config.h"

#include <gtest/gtest.h>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "io/sim/world.h"

namespace rs {
namespace {
class ConfigTest : public testing::Test {
 protected:
  ConfigTest() : directory_(world_.disk.view(world_.processes.start())) {
    sources_.environment = [this](const std::string& name) {
      const auto at = variables_.find(name);
      return at == variables_.end() ? std::nullopt : std::optional<std::string>(at->second);
    };
    sources_.working_directory = "/w";
    sources_.directory = directory_.get();
    sources_.options = {{"dir", "/c"}};
  }
  StatusOr<NodeConfig> file(const std::string& text) {
    world_.disk.put("/w/node.yaml", text);
    sources_.file = "/w/node.yaml";
    return read_config(sources_);
  }
  static std::string said(const StatusOr<NodeConfig>& config) {
    if (config.ok()) return "fine";
    EXPECT_EQ(report_of(config.status()).row->exit_code, 78);
    return report_of(config.status()).message;
  }
  static const ConfigValue& value(const NodeConfig& config, const std::string& name) {
    const auto at = std::find_if(config.values.begin(), config.values.end(),
                                 [&](const ConfigValue& each) { return each.name == name; });
    EXPECT_NE(at, config.values.end()) << name;
    return *at;
  }

  io::SimWorld world_{1};
  std::unique_ptr<io::Directory> directory_;
  std::map<std::string, std::string> variables_;
  ConfigSources sources_;
};

TEST_F(ConfigTest, HasADefaultForAll) {
  const auto config = read_config(sources_);
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->listen.text(), "127.0.0.1:7001");
  EXPECT_EQ(config->name, "127.0.0.1:7001");
  EXPECT_TRUE(config->join.empty());
  EXPECT_TRUE(config->api.empty());
  EXPECT_EQ(config->protocol, membership::Protocol{});
  EXPECT_EQ(config->log_bytes, 16u << 20);
  ASSERT_EQ(config->values.size(), setting_rows().size());
  for (const ConfigValue& each : config->values) EXPECT_EQ(each.origin, each.name == "dir" ? "flag --dir" : "default");
}

TEST_F(ConfigTest, AnOptionBeatsTheEnvironmentThatBeatsTheFile) {
  const std::string text = "listen: 127.0.0.1:1\nname: a\nlog:\n  level: debug\n  size: 1MiB\n";
  auto config = file(text);
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(value(*config, "listen").origin, "/w/node.yaml:1:9");
  EXPECT_EQ(value(*config, "log.level").origin, "/w/node.yaml:4:10");
  EXPECT_EQ(config->log_level, LogLevel::kDebug);
  EXPECT_EQ(config->log_bytes, 1u << 20);
  variables_ = {{"RAINSTORM_LISTEN", "127.0.0.1:2"}, {"RAINSTORM_NODE", "b"}, {"RAINSTORM_LOG_LEVEL", ""}};
  sources_.options["listen"] = "127.0.0.1:3";
  config = file(text);
  EXPECT_EQ(config->listen.port, 3);
  EXPECT_EQ(value(*config, "listen").origin, "flag --listen");
  EXPECT_EQ(config->name, "b");
  EXPECT_EQ(value(*config, "name").origin, "RAINSTORM_NODE");
  EXPECT_EQ(config->log_level, LogLevel::kDebug) << "an empty variable says nothing";
}

TEST_F(ConfigTest, TheFileInTheNodesFolderIsRead) {
  world_.disk.put("/c/n1/config.yaml", "listen: 127.0.0.1:9\njoin: [127.0.0.1:1, '[::1]:2']\n");
  sources_.options["name"] = "n1";
  auto config = read_config(sources_);
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->listen.port, 9);
  ASSERT_EQ(config->join.size(), 2u);
  EXPECT_EQ(config->join[1].text(), "[::1]:2");
  EXPECT_EQ(value(*config, "join").value, "127.0.0.1:1,[::1]:2");
  world_.disk.put("/c/n1/config.yaml", "name: n2\n");
  EXPECT_EQ(said(read_config(sources_)),
            "/c/n1/config.yaml:1:1: name determines the location of this file and cannot be set in it");
}

TEST_F(ConfigTest, TheMetaStoreIsAnEtcdOrOnANode) {
  auto config = file("meta: { etcd: [127.0.0.1:2379, 'unix:/s'] }\n");
  ASSERT_TRUE(config.ok()) << config.status();
  ASSERT_EQ(config->etcd.members.size(), 2u);
  EXPECT_EQ(config->etcd.members[1].text(), "unix:/s");
  EXPECT_EQ(said(file("meta:\n  host: 127.0.0.1:1\n  etcd: 127.0.0.1:2\n")),
            "/w/node.yaml:3:9: meta.etcd: cannot be combined with meta.host: a cluster has one meta store");
}

TEST_F(ConfigTest, ErrorsHaveTheirPlaceAndASuggestion) {
  EXPECT_EQ(said(file("name: n1\n lisen: 1\n")), "/w/node.yaml:2:7: illegal map value");
  EXPECT_EQ(said(file("name: n1\nlisen: 1\n")),
            "/w/node.yaml:2:1: unknown setting \"lisen\"; did you mean \"listen\"?");
  EXPECT_EQ(said(file("log: { levl: info }\n")),
            "/w/node.yaml:1:8: unknown setting \"log.levl\"; did you mean \"log.level\"?");
  EXPECT_EQ(said(file("log:\n  level: inf\n")),
            "/w/node.yaml:2:10: log.level: unknown value \"inf\"; did you mean \"info\"?");
  EXPECT_EQ(said(file("name: a\nname: b\n")), "/w/node.yaml:2:1: name is set twice, first at /w/node.yaml:1:1");
  EXPECT_EQ(said(file("name: [a]\n")), "/w/node.yaml:1:7: name does not accept a list");
  EXPECT_EQ(said(file("join: [[a]]\n")), "/w/node.yaml:1:8: join must be a list of plain values");
  EXPECT_EQ(said(file("name:\n")), "/w/node.yaml:1:1: name has no value");
  EXPECT_EQ(said(file("just words\n")), "/w/node.yaml:1:1: expected settings of the form NAME: VALUE");
  EXPECT_EQ(said(file("a: { b: { c: 1 } }\n")), "/w/node.yaml:1:9: settings are nested too deeply");
  EXPECT_EQ(said(file("name: a\n---\nname: b\n")), "/w/node.yaml:2:1: only one YAML document is allowed");
  EXPECT_EQ(said(file(",")), "/w/node.yaml:1:1: only one YAML document is allowed");
  EXPECT_EQ(said(file("name: a\n]\n")), "/w/node.yaml:2:1: illegal flow end");
  EXPECT_NE(said(file("name: [a\n")).find("/w/node.yaml:2:1: "), std::string::npos);
  EXPECT_NE(said(file(std::string(70'000, '#'))).find("too long"), std::string::npos);
  sources_.file = "/w/none.yaml";
  EXPECT_NE(said(read_config(sources_)).find("the configuration: /w/none.yaml"), std::string::npos);
}

TEST_F(ConfigTest, AnEmptyFileSaysNothing) {
  for (const char* text : {"", "# words\n", "---\n", "{}\n"}) EXPECT_EQ(said(file(text)), "fine") << text;
}

TEST_F(ConfigTest, HostileFilesAreErrors) {
  EXPECT_NE(said(file(std::string(60'000, '['))), "fine");
  EXPECT_NE(said(file("a: &x [*x]\n")), "fine");
  EXPECT_NE(said(file("&a a: &b {b: *b}\n")), "fine");
  EXPECT_NE(said(file("? [x]\n: 1\n")), "fine");
  EXPECT_NE(said(file(std::string("name: \"a\\0b\"\n"))), "fine");
  EXPECT_NE(said(file("\xff: 1\n")), "fine");
}

TEST_F(ConfigTest, HostNamesAreKeptAndNotResolved) {
  const auto config =
      file("listen: M1.invalid:7001\njoin: [2nd.invalid:7001, 10.0.0.3:7001]\nmeta.host: m1.invalid:1\n");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(config->name, "m1.invalid:7001");
  EXPECT_EQ(config->listen_name, "m1.invalid");
  EXPECT_TRUE(config->join[0].is_name() && !config->join[1].is_name() && config->meta_host->is_name());
  EXPECT_EQ(file("listen: localhost:7001\n").value().name, "127.0.0.1:7001") << "the directory of an existing node";
}

TEST_F(ConfigTest, EtcdUsesTlsOrLoopbackUnlessPlainHttpIsWritten) {
  const EtcdSettings tls = file("meta.etcd: [https://m1:2379/, localhost:2379]\n").value().etcd;
  EXPECT_TRUE(tls.tls);
  EXPECT_EQ(tls.members[1].text(), "localhost:2379") << "the certificate is checked against the name";
  EXPECT_TRUE(file("meta: { etcd: 10.0.0.1:2379, etcd-ca: ca.pem }\n").value().etcd.tls);
  const EtcdSettings plain = file("meta.etcd: [http://m1:2379, m2:2379]\n").value().etcd;
  EXPECT_TRUE(!plain.tls && !plain.members[0].loopback_only && plain.members[1].loopback_only);
}

TEST_F(ConfigTest, ContradictoryEtcdSettingsAreRefusedWithoutRepeatingPasswords) {
  const std::pair<std::string, std::string> kCases[] = {
      {"etcd: [https://m1:1, http://m2:1]", "http://m2:1 does not use TLS"},
      {"etcd: 'unix:/s', etcd-ca: a", "unix:/s does not use TLS"},
      {"etcd: grpc://m1:1", "expected https://HOST:PORT"},
      {"etcd: https://m1", "missing port"},
      {"etcd: 'https://me:secret@m1:1'", "a URL cannot contain a login"},
      {"etcd: m1:1, etcd-user: 'me:secret'", "expected only a name"},
      {"etcd: m1:1, etcd-user: me", "meta.etcd-password-file: must be set together with meta.etcd-user"},
      {"etcd: m1:1, etcd-key: k", "meta.etcd-key: must be set together with meta.etcd-cert"},
      {"etcd-ca: a", "meta.etcd: required by the other etcd settings"}};
  for (const auto& [settings, expected] : kCases) {
    const std::string message = said(file("meta: { " + settings + " }\n"));
    EXPECT_NE(message.find(expected), message.npos) << message;
    EXPECT_EQ(message.find("secret"), message.npos) << message;
  }
}

TEST_F(ConfigTest, ValuesOutsideOfWhatIsMeantAreRefused) {
  const std::pair<const char*, const char*> kBad[] = {{"listen", "unix:/s"},
                                                      {"listen", "127.0.0.1"},
                                                      {"join", "127.0.0.1:0"},
                                                      {"join", "127.0.0.1:1,x"},
                                                      {"api", "unix:/s"},
                                                      {"name", "../x"},
                                                      {"name", "key"},
                                                      {"cluster-name", "a b"},
                                                      {"protocol", "ping sus"},
                                                      {"protocol", "swim"},
                                                      {"protocol", ""},
                                                      {"protocol", "ping suspect x"},
                                                      {"log.level", "loud"},
                                                      {"log.size", "16"},
                                                      {"log.size", "1KiB"},
                                                      {"log.size", "99999999999GiB"},
                                                      {"log.size", "1 MiB"},
                                                      {"log.size", "16MB"},
                                                      {"log.files", "-1"},
                                                      {"log.files", "101"},
                                                      {"log.files", "4x"},
                                                      {"log.files", ""},
                                                      {"files.full", "85%"},
                                                      {"files.full", "95% 85%"},
                                                      {"files.full", "85 95"},
                                                      {"files.full", "1% 101%"},
                                                      {"files.free", "2"},
                                                      {"files.copy-rate", "1MiB"},
                                                      {"files.copy-rate", "0MiB/s"},
                                                      {"meta.etcd", "::1"}};
  for (const auto& [name, text] : kBad) {
    sources_.options["name"] = "n1";
    sources_.options[name] = text;
    const std::string message = said(read_config(sources_));
    EXPECT_TRUE(message.starts_with(std::string("flag --")) && message.find(name) != std::string::npos)
        << name << " " << text << ": " << message;
    sources_.options.erase(name);
  }
  EXPECT_EQ(said(read_config(sources_)), "fine");
}

TEST_F(ConfigTest, AWildcardAddressIsRefusedWithTheReason) {
  for (const char* name : {"listen", "join"}) {
    const std::string variable = "RAINSTORM_" + absl::AsciiStrToUpper(name);
    variables_ = {{variable, "0.0.0.0:7001"}};
    const Status status = read_config(sources_).status();
    EXPECT_EQ(error_id(status), ErrorId::kNodeWide) << name;
    EXPECT_NE(report_of(status).message.find("TLS"), std::string::npos);
    EXPECT_TRUE(report_of(status).message.starts_with(variable));
  }
}

TEST_F(ConfigTest, TheApiTakesSeveralAddressesAndACertificate) {
  sources_.options["api"] = "0.0.0.0:1, *:2,:3,[::]:4,m1:5";
  const NodeConfig config = read_config(sources_).value();
  std::string texts;
  for (const io::Endpoint& at : config.api) texts += at.text() + " ";
  EXPECT_EQ(texts, "0.0.0.0:1 [::]:2 [::]:3 [::]:4 m1:5 ");
  const std::map<std::string, std::string> refused[] = {
      {{"api", "*"}},
      {{"api", "*:65536"}},
      {{"api", ","}},
      {{"api", "m1:1"}, {"tls.cert", "a"}},
      {{"api", "m1:1"}, {"tls.names", "m1:1"}},
      {{"tls.cert", "a"}, {"tls.key", "b"}},
      {{"api", "m1:1"}, {"tls.cert", "a"}, {"tls.key", "b"}, {"tls.names", "m1"}}};
  for (const auto& options : refused) {
    sources_.options = options;
    EXPECT_FALSE(read_config(sources_).ok()) << options.rbegin()->first << " " << options.rbegin()->second;
  }
}

TEST_F(ConfigTest, RealAddresses) {
  sources_.options["join"] = "10.0.0.1:7001";
  EXPECT_EQ(error_id(read_config(sources_).status()), ErrorId::kNodeWide);  // It listens on loopback.
  sources_.options["listen"] = "10.0.0.2:7001";
  EXPECT_EQ(said(read_config(sources_)), "fine");
  sources_.options["meta.etcd"] = "http://10.0.0.1:2379,10.0.0.2:2379";
  EXPECT_EQ(error_id(read_config(sources_).status()), ErrorId::kNodeWide);
  sources_.options["meta.etcd"] = "http://10.0.0.1:2379,127.0.0.1:2379";
  EXPECT_EQ(said(read_config(sources_)), "fine");
  for (const char* ports : {"7100", "7100-", "-7100", "0-5", "9-9", "9-8", "1-65536", "1-2x"}) {
    sources_.options["task-ports"] = ports;
    EXPECT_EQ(error_id(read_config(sources_).status()), ErrorId::kNodeConfig) << ports;
  }
}

TEST_F(ConfigTest, AnyPortNeedsAName) {
  sources_.options["listen"] = "127.0.0.1:0";
  EXPECT_EQ(said(read_config(sources_)), "name: required when listening on port 0, for example --name n1");
  sources_.options["name"] = "n1";
  EXPECT_EQ(said(read_config(sources_)), "fine");
}

TEST_F(ConfigTest, ChangesSayWhatNeedsARestart) {
  const auto before = file("protocol: ping\nlog: { level: info, files: 3 }\n");
  const auto after = file("protocol: gossip\nlog: { level: warn, files: 5 }\n");
  const auto list = changes(*before, *after);
  ASSERT_EQ(list.size(), 3u);
  EXPECT_EQ(list[0].name + list[0].before + list[0].after, "protocolpinggossip");
  EXPECT_FALSE(list[0].live);
  EXPECT_EQ(list[1].name + list[1].before + list[1].after, "log.levelinfowarn");
  EXPECT_TRUE(list[1].live);
  EXPECT_EQ(list[2].name + list[2].before + list[2].after, "log.files35");
  EXPECT_TRUE(list[2].live);
  EXPECT_TRUE(changes(*after, *after).empty());
  NodeConfig now = *before;
  now.take_live(*after);
  EXPECT_EQ(now.log_level, LogLevel::kWarn);
  EXPECT_EQ(now.log_files, 5);
  ASSERT_EQ(changes(now, *after).size(), 1u) << "what needs a restart is still to come";
}
}  // namespace
}  // namespace rs
