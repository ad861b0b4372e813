// For tests: drives a source as the pacer does, with one split for each epoch, and restarts it from its records.
#pragma once
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connectors/external/test_external.h"
#include "connectors/job_connectors.h"
#include "connectors/test_storage.h"
#include "io/sim/stream.h"
#include "io/sim/world.h"

namespace rs {
class SourceRig : public testing::Test {
 protected:
  using Kind = TestStorage::Kind;
  using Blocks = std::vector<std::pair<uint64_t, std::string>>;  // Each with its offset.

  // Does what `run` and `submit` do when a job first starts.
  Status resolve(const SourceAddress& address) {
    const SourceConnector& connector = address.connector();
    graph_.source = {.connector = address.scheme, .endless = address.unbounded()};
    for (const PathPattern& path : address.paths) graph_.source.names.push_back(path.text);
    if (connector.list != nullptr) {
      RS_ASSIGN_OR_RETURN(inputs, connector.list(address, *process_.directory));
      for (const InputPath& input : inputs) graph_.files.push_back({input.path, input.stat});
    }
    if (connector.external != nullptr) {
      RS_ASSIGN_OR_RETURN(input, resolve_external(address, {}, {derived_uuid("job"), "", external_}));
      graph_.files = input.files;
      graph_.source.config = input.config;
    }
    if (connector.resolve == nullptr) return Ok();
    RS_ASSIGN_OR_RETURN(found, storage_.resolve([&](Resolver* r) { return connector.resolve(address, r); }));
    graph_.files = found.files;
    graph_.source.config = found.config;
    return Ok();
  }

  // Starts a new incarnation. Standard input is sent again from its start.
  Status start() {
    source_.reset();
    stdin_.emplace(&world_.processes, process_.id, io::SimRandom(++incarnation_, "stdin"));
    stdin_->feed(piped_);
    stdin_->end();
    source_ = JobConnectors(&graph_, {.storage = &storage_, .external = external_})
                  .open_source({.graph = graph_,
                                .incarnation = Incarnation(incarnation_),
                                .clock = &world_.clock,
                                .directory = process_.directory.get(),
                                .stream = &*stdin_,
                                .counters = &counters_,
                                .woken = [] {},
                                .note = [this](const std::string& text) { notes_.push_back(text); },
                                .resent = [](std::string_view) {}});
    RS_RETURN_IF_ERROR(source_->restore(records_));
    while (true) {
      RS_ASSIGN_OR_RETURN(skipped, source_->skip_recorded());
      if (skipped == Offer::Kind::kEnd) return Ok();
    }
  }

  // Records the next split and returns its lines. Returns nothing if there is none within a second.
  StatusOr<std::optional<std::string>> next(const Demand& demand = {}) {
    for (int attempt = 1; attempt <= 1000; ++attempt) {
      RS_RETURN_IF_ERROR(source_->discover().status());
      RS_ASSIGN_OR_RETURN(offer, source_->poll(demand));
      ended_ = offer.kind == Offer::Kind::kEnd;
      if (ended_) break;
      if (offer.kind == Offer::Kind::kSplit) return record(offer);
      world_.clock.spend(kMillisecond);
      storage_.answer(attempt == 500);
      threads_.answer();
    }
    return std::nullopt;
  }

  // All lines that can be had now. An error is kept in error_.
  std::string rest(const Demand& demand = {}) {
    for (std::string text;;) {
      const StatusOr<std::optional<std::string>> lines = next(demand);
      error_ = lines.status();
      if (!lines.ok() || !*lines) return text;
      text += **lines;
    }
  }

  StatusOr<Blocks> read(const Split& split) {
    while (!source_->fetch(split)) {
      storage_.answer();
      threads_.answer();
    }
    Blocks blocks;
    const Status status = source_->read(split, Source::Purpose::kProcess, [&](uint64_t offset, std::string_view lines) {
      blocks.emplace_back(offset, lines);
      return Ok();
    });
    source_->release(split);
    RS_RETURN_IF_ERROR(status);
    return blocks;
  }

  // Acknowledges all splits, and trims the records as the pacer does.
  void acknowledge_all() {
    for (const LoggedSource& logged : records_) source_->acknowledge(split_of(logged));
    for (size_t kept = records_.size(); kept-- > 0;) {
      if (!source_->is_complete(records_[kept].record.position)) continue;
      records_.erase(records_.begin(), records_.begin() + static_cast<ptrdiff_t>(kept));
      return;
    }
  }
  static const Split& split_of(const LoggedSource& logged) { return logged.record.shares[0].splits[0]; }

  io::SimWorld world_{1};
  io::SimProcess process_ = world_.boot();
  TestStorage storage_;
  TestCallThreads threads_;
  ExternalAccess external_;  // A test of an external source sets it.
  std::string piped_;
  Graph graph_;
  TaskCounters counters_;
  std::vector<LoggedSource> records_;
  std::vector<Blocks> first_reads_;  // By the number of the split.
  std::vector<std::string> notes_;
  Status error_;
  bool ended_ = false;
  std::optional<io::SimStream> stdin_;
  std::unique_ptr<Source> source_;

 private:
  StatusOr<std::optional<std::string>> record(const Offer& offer) {
    const Split split{first_reads_.size(), offer.file, offer.begin, offer.end};
    Blocks offered;
    offered.emplace_back(offer.begin, offer.lines);
    RS_ASSIGN_OR_RETURN(blocks, source_->traits().sequential ? StatusOr<Blocks>(offered) : read(split));
    records_.push_back({{.epoch = Epoch(split.number + 1), .shares = {{{split}}}, .position = source_->position()}});
    std::string text;
    for (const auto& [offset, lines] : blocks) text += lines;
    first_reads_.push_back(std::move(blocks));
    return text;
  }

  uint64_t incarnation_ = 0;
};
}  // namespace rs
