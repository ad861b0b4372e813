#include "api/json.h"

#include <algorithm>
#include <charconv>

#include "api/problem.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int kMaxDepth = 8;

Status bad_request(std::string_view message, const ErrorDetails& details = {}) {
  return make_error(ErrorId::kApiRequest, message, details);
}

// The parser of the library calls itself for each level of nesting.
bool is_shallow(std::string_view text) {
  int depth = 0;
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (quoted && text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else if (!quoted) {
      depth += (text[i] == '{' || text[i] == '[') - (text[i] == '}' || text[i] == ']');
      if (depth > kMaxDepth) return false;
    }
  }
  return true;
}
}  // namespace

std::string json_line(const Json& value) { return value.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"; }

ApiReply json_reply(const Json& value, int status) {
  constexpr int kLeastSuccess = 200, kLeastOther = 300;
  RS_CHECK(status >= kLeastSuccess && status < kLeastOther, "what went wrong is told by a Status, with its code");
  return {status, std::string(kJsonType), json_line(value), nullptr};
}

Json json_of(const NodeInfo& node) {
  Json json = {{"name", node.name},
               {"id", node_id(node)},
               {"uuid", node.uuid},
               {"address", node.address},
               {"state", state_name(node.state)},
               {"generation", node.generation},
               {"refutation", node.refutation},
               {"updated", time_text(node.updated_wall_ns)}};
  if (!node.presence.empty()) json["presence"] = node.presence;
  return json;
}

Json json_of(const FileInfo& file, bool with_replicas) {
  Json json = {
      {"name", file.name}, {"id", file.id}, {"ring_id", file.ring_id}, {"size", file.size}, {"appends", file.appends}};
  if (!file.nodes.empty()) json["nodes"] = file.nodes;
  if (!with_replicas) return json;
  json["replicas"] = Json::array();
  for (const FileReplica& replica : file.replicas)
    json["replicas"].push_back(
        {{"node", replica.node}, {"address", replica.address}, {"ring_id", replica.ring_id}, {"bytes", replica.bytes}});
  return json;
}

Json problem_json(const Status& status) { return Json::parse(problem_answer(status).body); }

StatusOr<FileService*> files_of(const NodeService& node) {
  if (node.files != nullptr) return node.files;
  return make_error(ErrorId::kNotYet, "this node has no file system", {{"next", "use a node that stores files"}});
}

StatusOr<storage::Service*> storage_of(const NodeService& node) {
  if (node.storage != nullptr) return node.storage;
  return make_error(ErrorId::kNotYet, "this node has no streams", {{"next", "use a node that stores files"}});
}

StatusOr<StreamService*> streams_of(const NodeService& node) {
  RS_RETURN_IF_ERROR(storage_of(node).status());
  RS_CHECK(node.streams != nullptr, "a node with storage has streams");
  return node.streams;
}

StatusOr<uint64_t> read_number(std::string_view name, std::string_view text) {
  uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value);
  if (read.ec != std::errc() || read.ptr != end) return bad_field(name, "a number");
  return value;
}

StatusOr<bool> read_flag(std::string_view name, const std::string* text) {
  if (text == nullptr) return false;
  if (!text->empty() && *text != "true" && *text != "false") return bad_field(name, "true or false");
  return *text != "false";
}

StatusOr<Json> read_object(const io::HttpRequest& request, const std::vector<std::string_view>& fields) {
  if (request.body.empty()) return Json::object();
  if (!io::find_header(request.headers, "content-type").starts_with(kJsonType))
    return bad_request("the body is not declared as JSON", {{"next", "send Content-Type: application/json"}});
  const Json body =
      is_shallow(request.body) ? Json::parse(request.body, nullptr, false) : Json(Json::value_t::discarded);
  if (!body.is_object()) return bad_request("the body is not a JSON object");
  for (const auto& [name, value] : body.items()) {
    if (std::find(fields.begin(), fields.end(), name) != fields.end()) continue;
    const std::string near(nearest(name, fields));
    return bad_request("unknown field " + name,
                       near.empty() ? ErrorDetails{} : ErrorDetails{{"next", "did you mean " + near + "?"}});
  }
  return body;
}

StatusOr<std::string> read_text(const Json& object, std::string_view name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_string() || found->get_ref<const std::string&>().empty())
    return bad_field(name, "a string");
  return found->get<std::string>();
}

StatusOr<bool> read_boolean(const Json& object, std::string_view name, bool usual) {
  const auto found = object.find(name);
  if (found == object.end()) return usual;
  if (!found->is_boolean()) return bad_field(name, "true or false");
  return found->get<bool>();
}

Status bad_field(std::string_view name, std::string_view wanted) {
  return bad_request("invalid " + std::string(name) + ": expected " + std::string(wanted));
}
}  // namespace rs
