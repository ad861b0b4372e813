#include "cli/snapshot/snapshot.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/time_text.h"
#include "plan/stored/stored_plan.h"

namespace rs {
namespace {
constexpr uint64_t kSnapshotFormat = 1;
constexpr size_t kStampBytes = std::string_view("20260101T000000Z-").size();

Status bad_snapshot(const SnapshotPlace& place, const std::string& what) {
  return make_error(ErrorId::kBadSnapshot, "the snapshot " + place.text() + " " + what,
                    {{"next", "copy it again, or use an earlier snapshot"}});
}

Json manifest_of(const Snapshot& snapshot) {
  Json json = {{"format", kSnapshotFormat},
               {"id", snapshot.id},
               {"of", snapshot.label},
               {"taken", snapshot.taken},
               {"epoch", snapshot.job.epoch.value},
               {"former_ends", snapshot.job.former_ends},
               {"exact", snapshot.is_exact},
               {"stopped", snapshot.was_stopped},
               {"options", snapshot.options},
               {"variables", snapshot.variables}};
  for (const SnapshotFile& file : snapshot.files)
    json["files"].push_back({{"path", file.path}, {"name", file.name}, {"executable", file.executable}});
  for (const LogPart& part : snapshot.job.logs)
    json["logs"].push_back({{"task", part.task}, {"name", part.name}, {"records", part.records}});
  for (const auto& [target, input] : snapshot.input_ids)
    json["inputs"].push_back({{"input", input},
                              {"stream", target.kind == storage::Target::Kind::kStream},
                              {"name", target.name},
                              {"id", uuid_text(target.id)}});
  for (const InputHead& head : snapshot.heads)
    json["heads"].push_back({{"input", head.input}, {"bytes", head.bytes}, {"xxh3", head.checksum}});
  for (const std::optional<uint64_t>& size : snapshot.outputs) json["outputs"].push_back(size ? Json(*size) : Json());
  return json;
}

void take_manifest(const Json& json, Snapshot* snapshot) {
  snapshot->id = text_in(json, "id");
  snapshot->label = text_in(json, "of");
  snapshot->taken = text_in(json, "taken");
  snapshot->job.epoch = Epoch(number_in(json, "epoch"));
  snapshot->job.former_ends = flag_in(json, "former_ends");
  snapshot->is_exact = flag_in(json, "exact");
  const Json options = json.value("options", Json::object());
  for (const auto& [name, value] : options.items())
    if (value.is_string()) snapshot->options[name] = value.get<std::string>();
  snapshot->variables = texts_in(json, "variables");
  for (const Json& file : list_in(json, "files"))
    snapshot->files.push_back({text_in(file, "path"), text_in(file, "name"), flag_in(file, "executable")});
  for (const Json& part : list_in(json, "logs"))
    snapshot->job.logs.push_back(
        {static_cast<uint32_t>(number_in(part, "task")), text_in(part, "name"), number_in(part, "records")});
  using Kind = storage::Target::Kind;
  for (const Json& input : list_in(json, "inputs"))
    snapshot->input_ids.push_back({{flag_in(input, "stream") ? Kind::kStream : Kind::kFile, text_in(input, "name"),
                                    parse_uuid(text_in(input, "id")).value_or(Uuid())},
                                   number_in(input, "input")});
  snapshot->was_stopped = flag_in(json, "stopped");
  for (const Json& head : list_in(json, "heads"))
    snapshot->heads.push_back({number_in(head, "input"), number_in(head, "bytes"), text_in(head, "xxh3")});
  for (const Json& size : list_in(json, "outputs"))
    snapshot->outputs.push_back(size.is_number_unsigned() ? std::optional(size.get<uint64_t>()) : std::nullopt);
}

// Returns the name of the newest complete snapshot among these files, which must all be of one job.
StatusOr<std::string> newest_of_series(const SnapshotPlace& place, const std::map<std::string, uint64_t>& files) {
  std::map<std::string, std::string> newest;
  for (const auto& [name, size] : files) {
    const std::string member = name.substr(0, name.find('/'));
    if (name == member + "/" + kManifestName) newest[member.substr(std::min(kStampBytes, member.size()))] = member;
  }
  if (newest.size() == 1) return newest.begin()->second;
  if (files.empty())
    return make_error(ErrorId::kNoInput, "there is no snapshot in " + place.text(), {{"next", "check the path"}});
  if (newest.empty()) return bad_snapshot(place, std::string("is incomplete: it has no ") + kManifestName);
  const auto name_of = [](std::string* to, const auto& entry) { *to += entry.second; };
  return snapshot_refused(place.text() + " holds the snapshots of several jobs",
                          "add one of these names to the path: " + absl::StrJoin(newest, ", ", name_of));
}

Status read_job_files(const Json& contents, const SnapshotPlace& place, Snapshot* snapshot) {
  std::map<std::string, std::string> read;
  for (const auto& [name, listed] : contents.items()) {
    if (name.starts_with("log-") || name.starts_with("file-")) continue;
    RS_ASSIGN_OR_RETURN(bytes, snapshot->read(name));
    (name.starts_with("table@") ? snapshot->tables[name.substr(name.find('@'))] : read[name]) = std::move(bytes);
  }
  snapshot->text = read["job"].substr(0, read["job"].size() - 1);
  snapshot->requirements = read["requirements.txt"];
  RS_ASSIGN_OR_RETURN(plan, decode_plan(read["plan"]));
  RS_ASSIGN_OR_RETURN(identity, parse_identity(read["identity"]));
  snapshot->job.graph = std::move(plan.graph);
  snapshot->job.definition = std::move(plan.definition);
  snapshot->job.identity = std::move(identity);
  if (read.contains("state")) snapshot->state = decode_state_job(read["state"]);
  if (read.contains("state") &&
      (!snapshot->state || snapshot->state->joined.size() + 1 != snapshot->job.graph.inputs()))
    return bad_snapshot(place, "has a state that this release cannot read");
  return check_restored_job(snapshot->job);
}

// The place is shared because Snapshot::read has to be copyable.
StatusOr<Snapshot> open_with_manifest(const std::shared_ptr<SnapshotPlace>& place,
                                      const std::map<std::string, uint64_t>& sizes, const std::string& text) {
  Json manifest = read_json(text);
  const std::string checksum = text_in(manifest, "xxh3");
  if (!manifest.is_object() || manifest.erase("xxh3") == 0 || checksum != checksum_text(dumped(manifest)))
    return bad_snapshot(*place, std::string("is damaged: ") + kManifestName + " does not match its checksum");
  if (number_in(manifest, "format") != kSnapshotFormat) return bad_snapshot(*place, "was written by a later release");
  const Json contents = manifest.value("contents", Json::object());
  for (const auto& [name, listed] : contents.items()) {
    if (!sizes.contains(name)) return bad_snapshot(*place, "is incomplete: it lacks " + name);
    if (sizes.at(name) != number_in(listed, "bytes"))
      return bad_snapshot(*place, "is damaged: " + name + " has another size");
  }
  Snapshot snapshot;
  snapshot.read = [place, contents](const std::string& name) -> StatusOr<std::string> {
    if (!contents.contains(name)) return bad_snapshot(*place, "is incomplete: it lacks " + name);
    RS_ASSIGN_OR_RETURN(bytes, place->get(name));
    if (checksum_text(bytes) == text_in(contents[name], "xxh3")) return std::move(bytes);
    return bad_snapshot(*place, "is damaged: " + name + " does not match its checksum");
  };
  take_manifest(manifest, &snapshot);
  RS_RETURN_IF_ERROR(read_job_files(contents, *place, &snapshot));
  return snapshot;
}
}  // namespace

std::string checksum_text(std::string_view bytes) { return absl::StrCat(absl::Hex(hash64(bytes), absl::kZeroPad16)); }

SnapshotWriter::~SnapshotWriter() {
  if (!is_complete_) clear();
}

void SnapshotWriter::clear() {
  for (const auto& [name, listed] : contents_.items()) place_.remove(name).IgnoreError();
  contents_.clear();
}

Status SnapshotWriter::put(const std::string& name, const std::string& bytes) {
  RS_CHECK(!is_complete_ && !contents_.contains(name), "each file is written once, before the manifest");
  contents_[name] = {{"bytes", bytes.size()}, {"xxh3", checksum_text(bytes)}};
  return place_.put(name, bytes);
}

StatusOr<std::string> SnapshotWriter::add(const std::string& stem, const std::string& bytes) {
  std::string name = absl::StrCat(stem, "-", absl::Dec(++added_, absl::kZeroPad5));
  RS_RETURN_IF_ERROR(put(name, bytes));
  return name;
}

Status SnapshotWriter::remove(const std::string& name) {
  RS_CHECK(contents_.erase(name) == 1, "only a file of this snapshot is removed");
  return place_.remove(name);
}

uint64_t SnapshotWriter::bytes() const {
  uint64_t sum = 0;
  for (const Json& listed : contents_) sum += number_in(listed, "bytes");
  return sum;
}

StatusOr<Snapshot> SnapshotWriter::seal(const Snapshot& snapshot, io::Directory* directory) {
  RS_RETURN_IF_ERROR(put("job", snapshot.text + "\n"));
  RS_RETURN_IF_ERROR(put("identity", snapshot.job.identity.text()));
  RS_RETURN_IF_ERROR(put("plan", encode_plan({snapshot.job.graph, {}, snapshot.job.definition})));
  if (snapshot.state) RS_RETURN_IF_ERROR(put("state", encode(*snapshot.state)));
  if (!snapshot.requirements.empty()) RS_RETURN_IF_ERROR(put("requirements.txt", snapshot.requirements));
  for (const auto& [pin, table] : snapshot.tables) RS_RETURN_IF_ERROR(put("table" + pin, table));
  Json manifest = manifest_of(snapshot);
  manifest["contents"] = contents_;
  manifest["xxh3"] = checksum_text(dumped(manifest));
  manifest_ = manifest.dump(1, ' ', false, Json::error_handler_t::replace) + "\n";
  failpoint("snapshot.written");
  RS_ASSIGN_OR_RETURN(place, SnapshotPlace::open(place_.text(), directory));
  RS_ASSIGN_OR_RETURN(sizes, place->list());
  return open_with_manifest(std::move(place), sizes, manifest_);
}

Status SnapshotWriter::complete() {
  RS_CHECK(!manifest_.empty(), "the snapshot was sealed");
  is_complete_ = true;  // After an error the manifest may exist, and its files must then stay.
  return place_.put(kManifestName, manifest_);
}

StatusOr<Snapshot> open_snapshot(const std::string& where, io::Directory* directory) {
  RS_ASSIGN_OR_RETURN(place, SnapshotPlace::open(where, directory));
  RS_ASSIGN_OR_RETURN(sizes, place->list());
  if (!sizes.contains(kManifestName)) {
    RS_ASSIGN_OR_RETURN(newest, newest_of_series(*place, sizes));
    return open_snapshot(place->text() + "/" + newest, directory);
  }
  RS_ASSIGN_OR_RETURN(text, place->get(kManifestName));
  return open_with_manifest(std::move(place), sizes, text);
}

std::string series_member_name(int64_t wall_ns, const std::string& series) {
  std::string stamp = absl::StrReplaceAll(time_text(wall_ns).substr(0, 19), {{"-", ""}, {":", ""}}) + "Z-";
  RS_CHECK(stamp.size() == kStampBytes, "all times have the same length");
  return stamp + series;
}

// The manifest goes first, so that a snapshot that is partly deleted is never chosen.
Status prune_series(SnapshotPlace* place, const std::string& series, uint64_t keep) {
  RS_CHECK(keep > 0, "the newest snapshot stays");
  RS_ASSIGN_OR_RETURN(files, place->list());
  std::map<std::string, std::set<std::string>, std::greater<>> members;
  for (const auto& [name, size] : files) {
    const std::string member = name.substr(0, name.find('/'));
    if (member != name && member.size() > kStampBytes && member.substr(kStampBytes) == series)
      members[member].insert(name);
  }
  for (auto& [member, names] : members) {
    const std::string manifest = member + "/" + kManifestName;
    if (keep > 0) {
      keep -= names.count(manifest);
      continue;
    }
    if (names.erase(manifest) > 0) RS_RETURN_IF_ERROR(place->remove(manifest));
    for (const std::string& name : names) RS_RETURN_IF_ERROR(place->remove(name));
  }
  return Ok();
}
}  // namespace rs
