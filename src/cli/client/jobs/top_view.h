// What `rainstorm top` shows: jobs, in them their stages, in them their tasks. Pure: facts, keys and the size of the
// screen go in, lines come out.
#pragma once
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/jobs/top_facts.h"
#include "cli/client/jobs/top_keys.h"
#include "cli/client/screen.h"

namespace rs {
struct TopRow {
  const TopJob* job = nullptr;
  const TopStage* stage = nullptr;  // null: the whole job
  const TopTask* task = nullptr;    // null: the whole stage
};

class TopView {
 public:
  void see(std::vector<TopJob> jobs);  // as they are now
  // Why there is no news. The next ones take it back.
  void tell(std::string trouble) { trouble_ = std::move(trouble); }
  void press(TopKey key);                              // kQuit and kRedraw are the caller's
  std::vector<ScreenLine> lines(io::ScreenSize size);  // as many as the screen has, none wider

 private:
  std::vector<TopRow> rows() const;
  bool is_open(const TopRow& row) const;
  void open_chosen(const TopRow& row);
  void close_chosen(TopRow row);
  void move(size_t to, const std::vector<TopRow>& rows);
  size_t chosen(const std::vector<TopRow>& rows) const;
  std::string head() const;
  ScreenLine message(const std::vector<TopRow>& rows) const;

  std::vector<TopJob> jobs_;
  std::string trouble_;
  size_t sort_ = 0;  // 0: jobs by age and tasks by number; else by that column
  bool shows_ended_ = false;
  std::set<std::string> toggled_;  // rows that are not open, or closed, as they begin
  std::string chosen_;             // id of a row
  size_t chosen_at_ = 0;           // where it stood last: if it is gone, the one that stands there now is chosen
  size_t first_ = 0, room_ = 1;    // of the rows: the first one on the screen, and how many it has room for
};

// All of it as one table, for who reads no screen.
std::string top_table(const std::vector<TopJob>& jobs);
}  // namespace rs
