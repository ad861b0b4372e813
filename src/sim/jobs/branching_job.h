// A random job with branches, unions and named results, its later versions, and the check of its outputs. Pure.
//
// Each input has the rows `ID,KEY,T,U`. T and U are times that rise at different speeds, so that branches which follow
// them need clocks of their own (T8). Later versions add and remove branches, aggregates and measures.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "io/sim/random.h"

namespace rs::sim {
class BranchingJob {
 public:
  struct Row {
    uint64_t id = 0, time = 0;
    char key = 'a';
    size_t version = 0;  // The version of the job that has read it.
    std::string line() const;
  };
  using Rows = std::vector<Row>;
  struct Input {
    std::string name;
    bool is_stream = true;  // Otherwise it is a HyDFS file.
    Rows rows = {};
  };
  struct Output {
    std::string name;
    bool is_stream = false;
  };

  // The first input is a stream, and the last sink is the HyDFS file `last_output`. Versions are numbered from 1.
  BranchingJob(uint64_t rows_of_input, size_t versions, const std::string& last_output, io::SimRandom* random);

  const std::vector<Input>& inputs() const { return inputs_; }
  std::vector<Output> outputs() const;  // Those of all versions.
  size_t versions() const { return versions_; }
  std::string text(size_t version) const { return "stream:" + inputs_[0].name + pipeline_text(0, version); }

  // `read` has the rows of each input with their versions, and `contents` the text of each output by its name. Returns
  // what is wrong, or an empty string.
  std::string wrong_result(const std::vector<Rows>& read, const std::map<std::string, std::string>& contents) const;

 private:
  struct Step {
    enum class Kind { kFilter, kDedup, kTee, kUnion } kind = Kind::kFilter;
    uint64_t modulus = 2, tasks = 0;  // A filter drops the multiples of `modulus`. Without tasks, it is chained.
    size_t other = 0;                 // The pipeline that a tee begins or a union takes.
  };
  struct Pipeline {
    enum class Start { kInput, kTee, kResult } start = Start::kInput;
    enum class End { kRows, kTotals, kWindows, kResult, kUnion } end = End::kRows;
    size_t origin = 0;  // The input, or the pipeline that ends in the result.
    std::vector<Step> steps = {};
    size_t first = 1, last = SIZE_MAX;  // The versions that have it.
    // With kTotals: the versions that count the rows instead of writing them, and the first one that also sums them.
    size_t first_total = 1, last_total = SIZE_MAX, first_sum = 1;
    uint64_t tasks = 1;
    bool is_in_order = true;  // Its rows are still in the source tasks.
    bool is_finite = false;   // None of its rows so far come from a stream.
    bool has_file = false;    // Some of its rows so far come from a file.
    bool follows_u = false;   // Its windows are on U.
    Output output = {};
    bool has_sink() const { return end < End::kResult; }
  };

  size_t draw_pipeline(Pipeline pipeline, size_t depth, io::SimRandom* random);
  void draw_step(size_t index, size_t depth, io::SimRandom* random);
  void draw_union(size_t index, Pipeline second, size_t depth, io::SimRandom* random);
  void draw_sink(Pipeline* pipeline, io::SimRandom* random) const;
  size_t draw_input(bool is_stream, io::SimRandom* random);
  std::string pipeline_text(size_t index, size_t version) const;
  void follow(size_t index, Rows rows, const std::vector<Rows>& read, std::vector<Rows>* ends) const;
  static std::vector<std::string> expected_lines(const Pipeline& pipeline, const Rows& rows);

  const uint64_t rows_of_input_;
  const size_t versions_;
  std::vector<Input> inputs_;
  std::vector<Pipeline> pipelines_;  // The first is that of the first input.
  std::vector<size_t> results_;      // The pipelines that later stages may read by name.
};
}  // namespace rs::sim
