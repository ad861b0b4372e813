// A combiner that combines nothing: it runs a program and sends one entry for each row.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "format/text/buffer.h"
#include "operators/aggregate/combiners.h"

namespace rs::joins {
class RowSender : public aggregate::ProgramCombiner {
 public:
  using ProgramCombiner::ProgramCombiner;
  void flush(const std::vector<uint32_t>& owner, std::vector<std::string>* payloads) override;
  size_t bytes() const override { return entries_.size() + routes_.size() * sizeof(Route); }
  size_t entry_bytes(std::string_view payload) const final;
  bool combines() const final { return false; }

 protected:
  // Calls send() for the rows of the batch.
  virtual void encode(const rows::RowBatch& batch, std::string_view input) = 0;
  void send(std::string_view key, std::string_view body);
  // The same in two steps, between which the caller writes the body. `hash` is that of the key.
  char* begin_entry(std::string_view key, size_t most_body_bytes);
  void end_entry(char* body, char* end, uint64_t hash);
  void pass_null_times() { runner_.pass_null_times(); }
  void fail(const Status& why) { status_.Update(why); }  // Ends the job after the batch.

 private:
  struct Route {  // Of one entry.
    uint32_t bytes = 0;
    KeyGroup group;
  };

  Status take(const rows::RowBatch& batch) final;

  TextBuffer entries_;  // In the order of the input.
  std::vector<Route> routes_;
  size_t longest_entry_ = 0;
  Status status_;
};
}  // namespace rs::joins
