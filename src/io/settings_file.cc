#include "io/settings_file.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "io/yaml_document.h"

namespace rs {
namespace {
constexpr int kDeepest = 2;  // Maps may hold maps. Only the headers of a connection are one level further down.

class Reader {
 public:
  explicit Reader(const std::string& path) : path_(path) {}

  Status read_map(const YAML::Node& map, const std::string& above, int depth) {
    RS_CHECK(map.IsMap(), "the caller has looked");
    for (const auto& entry : map) {
      if (!entry.first.IsScalar()) return fault(entry.first.Mark(), "a setting name must be a plain string");
      const std::string name = above.empty() ? entry.first.Scalar() : above + "." + entry.first.Scalar();
      RS_RETURN_IF_ERROR(read(entry.first, entry.second, name, depth));
    }
    return Ok();
  }

  Status fault(const YAML::Mark& mark, std::string_view what) const {
    return make_error(ErrorId::kNodeConfig, absl::StrCat(place(mark), ": ", std::string(what)),
                      {{"next", "see `rainstorm help node-config` for the file format"}});
  }

  std::vector<FileSetting> take() { return std::move(settings_); }

 private:
  std::string place(const YAML::Mark& mark) const { return yaml_place(path_, mark); }

  Status read(const YAML::Node& key, const YAML::Node& value, const std::string& name, int depth) {
    if (value.IsMap()) {
      if (depth >= kDeepest + (key.Scalar() == "headers")) return fault(value.Mark(), "settings are nested too deeply");
      return read_map(value, name, depth + 1);
    }
    FileSetting setting{name, {}, value.IsSequence(), place(value.Mark()), place(key.Mark())};
    if (value.IsScalar()) {
      setting.values.push_back(value.Scalar());
    } else if (value.IsSequence()) {
      for (const YAML::Node& element : value) {
        if (!element.IsScalar()) return fault(element.Mark(), name + " must be a list of plain values");
        setting.values.push_back(element.Scalar());
      }
    } else {
      return fault(key.Mark(), name + " has no value");
    }
    for (const FileSetting& other : settings_)
      if (other.name == name) return fault(key.Mark(), name + " is set twice, first at " + other.name_place);
    RS_CHECK(setting.is_list || setting.values.size() == 1, "a plain value is one");
    settings_.push_back(std::move(setting));
    return Ok();
  }

  const std::string& path_;
  std::vector<FileSetting> settings_;
};
}  // namespace

StatusOr<std::vector<FileSetting>> parse_settings(const std::string& path, const std::string& text) {
  Reader reader(path);
  const auto loaded = load_yaml(text);
  if (const auto* wrong = std::get_if<YamlFault>(&loaded)) return reader.fault(wrong->mark, wrong->what);
  const YAML::Node& document = std::get<YAML::Node>(loaded);
  if (document.IsNull()) return std::vector<FileSetting>{};
  if (!document.IsMap()) return reader.fault(document.Mark(), "expected settings of the form NAME: VALUE");
  RS_RETURN_IF_ERROR(reader.read_map(document, "", 1));
  return reader.take();
}
}  // namespace rs
