#include "serve/script_graph.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/pending_name.h"
#include "serve/script_objects.h"

namespace rs::serve {
namespace {
constexpr std::array<const char*, 5> kObjectKindNames = {"table", "view", "materialized view", "sink", "alert"};

std::string without_stages(const std::string& source) { return source.substr(0, source.find(" |")); }

// Parts with the same place are told apart by a number in parentheses.
std::string without_number(const std::string& part) {
  return part.ends_with(')') ? part.substr(0, part.rfind(" (")) : part;
}

bool has_whole_word(std::string_view text, std::string_view word) {
  const auto is_inner = [text](size_t at) {
    return at < text.size() &&
           (absl::ascii_isalnum(static_cast<unsigned char>(text[at])) || std::string_view("_-.").contains(text[at]));
  };
  for (size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1))
    if (!is_inner(at - 1) && !is_inner(at + word.size())) return true;
  return false;
}

// A part is called CONNECTOR:PLACE, where a path may have become absolute. The result grows with the end of that place
// that the script's text has too, and is zero if it has none.
size_t likeness_to_part(const std::string& end, const PartStatus& part) {
  const std::string name = without_number(part.name);
  const size_t colon = name.find(':');
  for (size_t at = colon; at != name.npos && at + 1 < name.size(); at = name.find('/', at + 1))
    if (has_whole_word(end, name.substr(at + 1)))
      return 2 * (name.size() - at) + (has_whole_word(end, name.substr(0, colon)) ? 1 : 0);
  return 0;
}

class ScriptGraph {
 public:
  ScriptGraph(const Catalog& catalog, const views::Header& header, const JobStatus& status)
      : catalog_(catalog), header_(header), status_(status) {}

  Json draw(const std::vector<ScriptObject>& objects) && {
    for (const ScriptObject& object : objects) add_object(object);
    for (size_t view = 0; view < catalog_.views.size(); ++view)
      if (const std::string& name = catalog_.views[view].name; !relations_.contains(absl::AsciiStrToLower(name)))
        relations_[absl::AsciiStrToLower(name)] = add_node("materialized view", name);
    for (const PartKind kind : {PartKind::kSource, PartKind::kSink}) describe_ends(kind);
    for (const Relation& relation : catalog_.relations)
      if (!relation.is_index()) describe_relation(relation);
    if (objects.empty()) connect_all();
    Json graph = {{"nodes", std::move(nodes_)}, {"edges", std::move(edges_)}};
    for (const PartFlow& flow : status_.flows)
      if (flow.fill_rows > 0) graph["fill_rows"] = flow.fill_rows;
    return graph;
  }

 private:
  struct End {  // A place where the script names a source or an output.
    PartKind kind = PartKind::kSource;
    std::string text;
    size_t node = 0;
    bool takes_name = false;  // The node is called after its part.
  };

  size_t add_node(const std::string& kind, const std::string& name) {
    const std::string wanted = absl::StrCat(kind, ":", name);
    std::string id = wanted;
    for (int number = 2; !ids_.insert(id).second; ++number) id = absl::StrCat(wanted, " ", number);
    nodes_.push_back({{"id", id}, {"name", name}, {"kind", kind}});
    return nodes_.size() - 1;
  }

  void add_edge(size_t from, size_t to) { edges_.push_back({{"from", nodes_[from]["id"]}, {"to", nodes_[to]["id"]}}); }

  size_t source_node(const std::string& source) {
    const std::string text = without_stages(source);
    if (const auto known = sources_.find(text); known != sources_.end()) return known->second;
    ends_.push_back({PartKind::kSource, text, add_node("source", text.substr(0, text.find(' '))), true});
    return sources_[text] = ends_.back().node;
  }

  // A pending copy shares the node of what it will replace.
  void add_object(const ScriptObject& object) {
    const std::string key = absl::AsciiStrToLower(object.name);
    const bool is_pending = is_pending_name(key);
    const auto is_replaced = [&key](const auto& relation) { return pending_name(relation.first) == key; };
    if (const auto old = is_pending ? std::ranges::find_if(relations_, is_replaced) : relations_.end();
        old != relations_.end()) {
      relations_[key] = old->second;
      return;
    }
    std::set<size_t> inputs;
    for (const std::string& source : object.sources) inputs.insert(source_node(source));
    for (const std::string& table : object.tables)
      if (relations_.contains(table)) inputs.insert(relations_.at(table));
    const std::string name = object.name.empty()
                                 ? object.end.substr(0, object.end.find(' '))
                                 : object.name.substr(0, key.size() - (is_pending ? pending_name("").size() : 0));
    const size_t node = add_node(kObjectKindNames.at(static_cast<size_t>(object.kind)), name);
    if (!is_pending) nodes_[node]["sql"] = object.statement;
    for (const size_t input : inputs) add_edge(input, node);
    if (object.is_relation()) relations_[key] = node;
    if (!object.end.empty())
      ends_.push_back({object.is_relation() ? PartKind::kSource : PartKind::kSink, without_stages(object.end), node,
                       object.name.empty()});
  }

  void describe_part(const PartStatus& part, const PartFlow& flow, Json* node) const {
    const bool is_broken =
        part.status == PartState::kFailed || part.status == PartState::kDown || part.status == PartState::kStopped;
    (*node)["status"] = part_state_name(part.status);
    if (!part.cause.empty()) (*node)[is_broken ? "error" : "cause"] = part.cause;
    if (part.lag_ms) (*node)["lag_seconds"] = static_cast<double>(*part.lag_ms) / 1000;
    if (flow.rows) (*node)["rows"] = *flow.rows;
    if (flow.firing_keys) (*node)["firing_keys"] = *flow.firing_keys;
    if (flow.rate) (*node)["rate"] = *flow.rate;
    if (flow.behind_bytes > 0) (*node)["behind_bytes"] = flow.behind_bytes;
  }

  void describe_end(const End& end, size_t part) {
    describe_part(status_.parts[part], status_.flows[part], &nodes_[end.node]);
    if (end.takes_name) nodes_[end.node]["name"] = status_.parts[part].name;
  }

  // Among equals, a part that no end has taken comes first. Only a source can belong to several ends.
  std::optional<size_t> part_of_end(const End& end, const std::set<size_t>& unused) const {
    std::optional<size_t> found;
    std::pair<size_t, bool> best = {0, true};
    for (size_t i = 0; i < status_.parts.size(); ++i) {
      const PartStatus& part = status_.parts[i];
      if (part.kind != end.kind || (end.kind == PartKind::kSink && !unused.contains(i))) continue;
      const bool has_its_name = nodes_[end.node]["id"] == part.name;  // As in alert:NAME.
      const std::pair<size_t, bool> rank = {has_its_name ? SIZE_MAX : likeness_to_part(end.text, part),
                                            unused.contains(i)};
      if (rank <= best) continue;
      best = rank;
      found = i;
    }
    return found;
  }

  // The plan does not say which statement a source or a sink comes from. A part that none seems to name gets a node of
  // its own, so that its trouble is not hidden.
  void describe_ends(PartKind kind) {
    std::set<size_t> unused;
    for (size_t i = 0; i < status_.parts.size(); ++i)
      if (status_.parts[i].kind == kind) unused.insert(i);
    std::vector<const End*> unmatched;
    for (const End& end : ends_) {
      if (end.kind != kind) continue;
      if (const std::optional<size_t> part = part_of_end(end, unused)) {
        describe_end(end, *part);
        unused.erase(*part);
      } else {
        unmatched.push_back(&end);
      }
    }
    if (unmatched.size() == 1 && unused.size() == 1) return describe_end(*unmatched[0], *unused.begin());
    for (const size_t part : unused)
      describe_end({.kind = kind, .node = add_node(std::string(part_kind_name(kind)), status_.parts[part].name)}, part);
  }

  void describe_relation(const Relation& relation) {
    const auto known = relations_.find(absl::AsciiStrToLower(relation.name));
    if (known == relations_.end()) return;
    Json& node = nodes_[known->second];
    const bool is_served = relation.view < catalog_.views.size(), is_pending = is_pending_name(relation.name);
    if (!is_pending) {
      node["columns"] = Json::array();
      for (const DataType& column : catalog_.tables[relation.view].columns)
        node["columns"].push_back(column_json(column));
    }
    if (!is_served) return;
    Json& shown = is_pending && node.contains("sql") ? node["rebuilding"] : node;
    const PartStatus* const listed = find_view_status(status_.parts, relation.name);
    describe_part(status_of_view(relation, header_, status_),
                  listed != nullptr ? status_.flows[static_cast<size_t>(listed - status_.parts.data())] : PartFlow(),
                  &shown);
    shown["rows"] = header_.rows.at(relation.view);
    if (!is_pending) node["served"] = true;
  }

  void connect_all() {
    for (size_t from = 0; from < nodes_.size(); ++from)
      for (size_t to = 0; to < nodes_.size(); ++to)
        if (nodes_[from]["kind"] == "source" && nodes_[to]["kind"] != "source") add_edge(from, to);
  }

  const Catalog& catalog_;
  const views::Header& header_;
  const JobStatus& status_;
  std::vector<Json> nodes_, edges_;
  std::set<std::string> ids_;
  std::map<std::string, size_t> relations_;  // The last node with each name, in lower case.
  std::map<std::string, size_t> sources_;    // By their texts.
  std::vector<End> ends_;
};
}  // namespace

Json script_graph(const std::string& script, const Catalog& catalog, const views::Header& header,
                  const JobStatus& status) {
  return ScriptGraph(catalog, header, status).draw(objects_of_script(script));
}

Json column_json(const DataType& column) {
  const char* const kind = column.is_number()                                              ? "number"
                           : column.is_timestamp() || column.kind == DataType::Kind::kDate ? "time"
                           : column.kind == DataType::Kind::kBoolean                       ? "boolean"
                                                                                           : "text";
  return {{"name", column.name}, {"type", column.is_number() ? "number" : "text"}, {"kind", kind}};
}
}  // namespace rs::serve
