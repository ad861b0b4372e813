// The records that wait for their CSV header, and the paths that they have.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/aggregate.h"

namespace rs {
class Scratch;
}

namespace rs::flatten {
// A record is an entry of make_sorted_rows(), whose order key is its position. The entry of a path has the number 0.
void put_record_entry(std::string_view position, std::string_view record, std::string* payload);
void put_path_entry(std::string_view position, bool has_value, std::string_view path, std::string* payload);
Status too_many_paths();

class FlatState final : public AggregateState {
 public:
  explicit FlatState(Scratch* scratch);  // With a null pointer everything stays in memory.

  // Returns `first`, and then the other paths in the order of their first appearance. A path that has never had a value
  // is left out if others lie within it, because it only stands for an absent object.
  std::vector<std::string> columns(const std::vector<std::string>& first) const;

  Status fold(std::string_view payload) override;
  StatusOr<bool> finals_step(const Lines& sink) override { return records_->finals_step(sink); }  // The records.
  StatusOr<bool> snapshot_step(const Groups& sink) override;
  void finals(const Lines& sink) override { records_->finals(sink); }
  void snapshot(const Groups& sink) const override;
  void track_changes(bool on) override { records_->track_changes(on); }
  void take_changed(const Lines&) override {}
  size_t keys() const override { return records_->keys(); }
  size_t bytes() const override { return records_->bytes(); }

 private:
  struct Appearance {
    std::string position;  // The earliest one.
    bool has_value = false;
  };
  Status fold_path(std::string_view key);
  void snapshot_paths(const Groups& sink) const;

  const std::unique_ptr<AggregateState> records_;
  std::map<std::string, Appearance, std::less<>> paths_;
};
}  // namespace rs::flatten
