// The functions with which drop, rename and unpivot are planned. They are not in the reference.
#include <algorithm>
#include <map>
#include <set>

#include "base/rules.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "rows/functions/groups.h"
#include "rows/functions/row_kernel.h"

namespace rs::rows {
namespace {
// edit_members(record, path, new path, ...) returns the text of an object in which these members have the new key, or
// are removed if the new path is empty. A renamed member replaces one that has its new key.
class EditMembers {
 public:
  bool compile(Operands& in) {
    edits_.clear();
    parents_.clear();
    for (size_t i = 1; i + 1 < in.size(); i += 2) {
      const std::string_view path = in.text(i);
      edits_.emplace(path, in.text(i + 1));
      for (size_t dot = path.find('.'); dot != path.npos; dot = path.find('.', dot + 1))
        parents_.emplace(path.substr(0, dot));
    }
    return true;
  }
  Value operator()(Operands& in) {
    write_object(in.text(0), "", &in.empty_buffer());
    return in.buffered();
  }

 private:
  struct Member {
    std::string_view key, value;  // As they are spelled in the object.
    std::string path;
    const std::string* new_path = nullptr;
  };

  // Copies any other value. The scanner limits the depth of the recursion.
  void write_object(std::string_view object, const std::string& prefix, std::string* out) {
    if (!object.starts_with('{') || !scanner_.scan_children(object, &children_)) {
      out->append(object);
      return;
    }
    const std::vector<Member> members = members_of(object, prefix);
    std::vector<std::string_view> taken;
    for (const Member& member : members)
      if (member.new_path != nullptr && !member.new_path->empty()) taken.emplace_back(*member.new_path);
    const size_t begin = out->append("{").size();
    for (const Member& member : members) {
      if (member.new_path != nullptr ? member.new_path->empty() : std::ranges::count(taken, member.path) > 0) continue;
      if (out->size() > begin) *out += ',';
      if (member.new_path != nullptr) {
        const size_t skipped = member.new_path->starts_with(prefix) ? prefix.size() : 0;
        put_json_string(std::string_view(*member.new_path).substr(skipped), out);
      } else {
        out->append(member.key);
      }
      *out += ':';
      if (member.new_path == nullptr && parents_.contains(member.path)) {
        write_object(member.value, member.path + ".", out);
      } else {
        out->append(member.value);
      }
    }
    *out += '}';
  }

  std::vector<Member> members_of(std::string_view object, const std::string& prefix) const {
    RS_CHECK(children_.size() % 2 == 0, "each key has a value");
    std::vector<Member> members;
    members.reserve(children_.size() / 2);
    for (size_t i = 0; i < children_.size(); i += 2) {
      Member& member = members.emplace_back(Member{children_[i].in(object), children_[i + 1].in(object), prefix});
      std::string& path = member.path;
      path.resize(prefix.size() + member.key.size() - 2);
      const char* const end = unescape_json(member.key.substr(1, member.key.size() - 2), path.data() + prefix.size());
      path.resize(static_cast<size_t>(end - path.data()));
      if (const auto edit = edits_.find(path); edit != edits_.end()) member.new_path = &edit->second;
    }
    return members;
  }

  std::map<std::string, std::string> edits_;
  std::set<std::string> parents_;  // The paths of the objects that hold an edited member.
  JsonScanner scanner_{std::vector<JsonPath>()};
  std::vector<JsonSpan> children_;
};

// member_pairs(record) returns an array with the array [key, value] for each member of an object.
class MemberPairs {
 public:
  Value operator()(Operands& in) {
    const std::string_view object = in.text(0);
    if (!object.starts_with('{') || !scanner_.scan_children(object, &children_)) return {};
    RS_CHECK(children_.size() % 2 == 0, "each key has a value");
    std::string& out = in.empty_buffer().append("[");
    for (size_t i = 0; i < children_.size(); i += 2) {
      out.append(i > 0 ? ",[" : "[").append(children_[i].in(object));
      out.append(",").append(children_[i + 1].in(object)).append("]");
    }
    out += ']';
    return in.buffered(Type::kJson);
  }

 private:
  JsonScanner scanner_{std::vector<JsonPath>()};
  std::vector<JsonSpan> children_;
};

// nth_argument(n, a, b, ...) returns a if n is 1, and so on. It reads only that argument.
class NthArgument final : public Kernel {
 public:
  static std::unique_ptr<Kernel> make(std::span<const ArgumentShape>, CallProblem*) {
    return std::make_unique<NthArgument>();
  }
  void run(const Call& call) override {
    for (const uint32_t row : call.rows) {
      const Value number = as_number(call.arguments[0][row]).value_or(Value());
      const bool exists =
          number.type == Type::kInteger && number.integer >= 1 && number.integer < std::ssize(call.arguments);
      call.result[row] = exists ? call.arguments[static_cast<size_t>(number.integer)][row] : Value();
    }
  }
};

constexpr Function kMemberFunctions[] = {
    {"edit_members",
     3,
     kAnyCount,
     {},
     Type::kText,
     with_state<EditMembers, Need::kText, Need::kSetting>,
     &Rules::has_reshaping_verbs},
    {"member_pairs", 1, 1, {}, {}, with_state<MemberPairs, Need::kText>, &Rules::has_reshaping_verbs},
    {"nth_argument", 2, kAnyCount, {}, {}, NthArgument::make, &Rules::has_reshaping_verbs},
};
}  // namespace

std::span<const Function> member_functions() { return kMemberFunctions; }
}  // namespace rs::rows
