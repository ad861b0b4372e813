// A schema registry for Avro in memory, for tests and the simulator. It never waits, and serves one thread.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "connectors/s3/http.h"

namespace rs {
class FakeRegistry final : public S3Library {
 public:
  static constexpr char kUrl[] = "http://fake";
  std::unique_ptr<s3::Http> open(const s3::HttpOptions&) override;
  bool pause(int64_t) override { return true; }
  int64_t wall_ns() override { return 0; }

  uint32_t add(const std::string& subject, const std::string& schema);  // Returns its id.
  // Convert between a JSON object and a message that names its schema. Both require that this is possible.
  std::string encode(uint32_t id, std::string_view row) const;
  std::string decode(std::string_view message) const;

  bool is_down = false;
  bool refuses_versions = false;  // Any further version of a subject is incompatible.
  uint64_t lost_responses = 0;    // So many of the next requests take effect, but are not answered.

 private:
  class Client;
  s3::HttpResponse respond(const s3::HttpRequest& request);
  s3::HttpResponse response_for(uint32_t id) const;
  uint32_t find(const std::string& subject, const std::string& schema);  // Returns 0 if the subject lacks it.

  std::vector<std::string> schemas_;  // Ids count them from 1.
  std::map<std::string, std::vector<uint32_t>> subjects_;
};
}  // namespace rs
