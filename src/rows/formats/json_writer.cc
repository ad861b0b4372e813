// Writes a row as one line of strictly valid JSON. The text of an object is kept, apart from the members that change.
#include "absl/container/flat_hash_map.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "rows/formats/json_columns_writer.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
// Each column has three paths in the scanner: its name as a path, its name as one key, and the object around it.
constexpr size_t kAsPath = 0, kAsKey = 1, kParent = 2, kPathsOfColumn = 3;

JsonPath path_of_name(const std::string& name) { return parse_json_path("." + name).value_or(JsonPath{{name}}); }

std::vector<JsonPath> paths_of_names(const Write& write) {
  std::vector<JsonPath> paths;
  for (const WrittenColumn& column : write.columns) {
    const JsonPath path = path_of_name(column.name);
    paths.push_back(path);
    paths.push_back({{column.name}});
    paths.emplace_back(path.begin(), path.back().index < 0 ? path.end() - 1 : path.begin());
  }
  return paths;
}

std::string key_and_colon(std::string_view name) {
  std::string text;
  put_json_string(name, &text);
  return text + ':';
}

class JsonWriter final : public FormatStep {
 public:
  explicit JsonWriter(const Write& write) : write_(write), scanner_(paths_of_names(write)) {
    for (const WrittenColumn& column : write.columns) {
      full_keys_.push_back(key_and_colon(column.name));
      const JsonPath path = path_of_name(column.name);
      last_keys_.push_back(path.size() > 1 && path.back().index < 0 ? key_and_colon(path.back().name)
                                                                    : full_keys_.back());
    }
  }

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals*) override {
    objects_.clear();
    bool is_planned = false;
    for (const uint32_t row : rows) {
      // The rows that `unnest` makes of one record share its object.
      if (take_objects(slots, row) || !is_planned) plan_edits();
      is_planned = true;
      slots[write_.slot][row] = Value::of_text(write(slots, row, arena));
    }
  }

 private:
  // Replaces the bytes from `begin` to `end` of the object by a column's value, or inserts a member there.
  struct Edit {
    uint32_t begin = 0, end = 0, column = 0;
    const std::string* key = nullptr;  // Of a new member.
  };

  // Returns false if the row has the same objects as the previous one.
  bool take_objects(std::span<Column> slots, uint32_t row) {
    bool changed = objects_.size() != write_.objects.size();
    objects_.resize(write_.objects.size());
    for (size_t i = 0; i < objects_.size(); ++i) {
      const Value& value = slots[write_.objects[i]][row];
      const std::string_view text = value.type == Type::kJson ? value.text() : std::string_view();
      changed |= text.data() != objects_[i].data() || text.size() != objects_[i].size();
      objects_[i] = text;
    }
    return changed;
  }

  std::string_view merge_objects() {
    members_.clear();
    positions_.clear();
    for (const std::string_view object : objects_) {
      if (!scanner_.scan_children(object, &children_) || scanner_.whole().kind != JsonSpan::Kind::kObject) continue;
      RS_CHECK(children_.size() % 2 == 0, "each key has a value");
      for (size_t i = 0; i < children_.size(); i += 2) {
        const std::string_view key = children_[i].in(object);
        std::string name(key);
        name.resize(static_cast<size_t>(unescape_json(key, name.data()) - name.data()));
        const auto [position, is_new] = positions_.try_emplace(std::move(name), members_.size());
        if (is_new) members_.emplace_back();
        members_[position->second] = {key, children_[i + 1].in(object)};
      }
    }
    merged_ = "{";
    for (const auto& [key, value] : members_)
      merged_.append(merged_.size() > 1 ? "," : "").append(key).append(":").append(value);
    return merged_ += '}';
  }

  void plan_edits() {
    object_ = objects_.size() > 1 ? merge_objects() : objects_.empty() ? std::string_view() : objects_[0];
    if (!scanner_.scan(object_) || scanner_.whole().kind != JsonSpan::Kind::kObject) {
      object_ = "{}";
      RS_CHECK(scanner_.scan(object_), "the empty object is valid");
    }
    const uint32_t closing = scanner_.whole().end - 1;
    edits_.clear();
    for (uint32_t column = 0; column < write_.columns.size(); ++column) {
      const JsonSpan& as_path = scanner_.found(column * kPathsOfColumn + kAsPath);
      const JsonSpan& old =
          as_path.kind != JsonSpan::Kind::kAbsent ? as_path : scanner_.found(column * kPathsOfColumn + kAsKey);
      const JsonSpan& parent = scanner_.found(column * kPathsOfColumn + kParent);
      if (old.kind != JsonSpan::Kind::kAbsent)
        edits_.push_back({old.begin, old.end, column});
      else if (parent.kind == JsonSpan::Kind::kObject)
        edits_.push_back({parent.end - 1, parent.end - 1, column, &last_keys_[column]});
      else
        edits_.push_back({closing, closing, column, &full_keys_[column]});
    }
    sort_edits();
    // A column within one that is replaced as a whole has lost its place, and becomes a member of the row.
    uint32_t covered = 0;
    for (Edit& edit : edits_) {
      if (edit.begin < covered)
        edit = {closing, closing, edit.column, &full_keys_[edit.column]};
      else if (edit.key == nullptr)
        covered = edit.end;
    }
    sort_edits();
  }

  void sort_edits() {
    const auto place = [](const Edit& edit) { return uint64_t{edit.begin} << 32 | edit.column; };
    if (!std::ranges::is_sorted(edits_, {}, place)) std::ranges::sort(edits_, {}, place);
  }

  std::string_view write(std::span<Column> slots, uint32_t row, Arena* arena) {
    bool may_be_lax = scanner_.has_non_finite_number();
    uint32_t copied = scanner_.whole().begin;
    line_.clear();
    for (const Edit& edit : edits_) {
      RS_CHECK(edit.begin >= copied, "edits do not overlap");
      line_.append(object_.data() + copied, edit.begin - copied);
      copied = edit.end;
      if (edit.key != nullptr) {
        while (static_cast<uint8_t>(line_.back()) <= ' ') line_.pop_back();
        if (line_.back() != '{') line_ += ',';
        line_ += *edit.key;
      }
      const Value& value = slots[write_.columns[edit.column].slot][row];
      may_be_lax |= value.type == Type::kJson;
      put_json_member(value, write_.kind, &line_);
    }
    line_.append(object_.data() + copied, scanner_.whole().end - copied);
    if (!may_be_lax && !may_need_strict_json(line_)) return arena->copy(line_);
    strict_.clear();
    put_strict_json(line_, &strict_, write_.kind == Write::Kind::kJsonWithNan);
    return arena->copy(strict_);
  }

  const Write write_;
  std::vector<std::string> full_keys_, last_keys_;  // For each column: "user.id": and "id":
  JsonScanner scanner_;
  std::vector<std::string_view> objects_;
  std::string_view object_;  // What the scanner has read, and the edits refer to.
  std::vector<Edit> edits_;
  std::vector<std::pair<std::string_view, std::string_view>> members_;  // These three are for merge_objects().
  absl::flat_hash_map<std::string, size_t> positions_;
  std::vector<JsonSpan> children_;
  std::string merged_, line_, strict_;
};
}  // namespace

std::unique_ptr<FormatStep> make_json_writer(const Write& write) {
  if (write.objects.empty() && !write.columns.empty()) return make_json_columns_writer(write);
  return std::make_unique<JsonWriter>(write);
}
}  // namespace rs::rows
