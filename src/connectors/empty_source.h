// A source without rows. It stands for an input that an update has dropped, or keeps a job without tables running.
#pragma once

#include <string>

#include "engine/source/source.h"

namespace rs {

class EmptySource : public Source {
 public:
  explicit EmptySource(bool is_endless) : is_endless_(is_endless) {}

  SourceTraits traits() const override { return {.sequential = true}; }
  Status restore(std::span<const LoggedSource>) override { return Ok(); }
  StatusOr<Offer> poll(const Demand&) override {
    return Offer{.kind = is_endless_ ? Offer::Kind::kWait : Offer::Kind::kEnd};
  }
  bool is_filled() override { return true; }
  bool is_current(size_t) override { return true; }
  bool is_input_done(size_t) const override { return !is_endless_; }
  std::string position() override { return "empty"; }
  Status read(const Split&, Purpose, const Lines&) override { return Ok(); }
  const std::string& name(uint32_t) override { return name_; }

 private:
  const bool is_endless_;
  const std::string name_ = "an input without rows";
};

}  // namespace rs
