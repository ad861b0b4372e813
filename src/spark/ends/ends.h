// What the translations of sources and sinks have in common.
#pragma once
#include <string>
#include <vector>

#include "embedded/run.h"
#include "io/file.h"
#include "spark/program.h"

namespace rs::spark {
// Everything outlives the translation.
struct EndContext {
  const RunOptions& options;
  JobSpec& job;  // A copy of options.job. It receives the tables of the sources.
  io::Directory& files;
  const SparkLaunch& launch;
};

// The body of the program's function job(run), as far as it has been written.
struct JobCode {
  std::vector<std::string> statements;   // Single lines without the indentation of job(). They may be blank.
  std::vector<std::string> notes;        // Warnings.
  std::vector<std::string> environment;  // See SparkProgram.
  std::vector<std::string> packages;     // Maven coordinates that the program's first line lists for --packages.
  std::vector<std::string> constants;    // Long top-level assignments, which follow the functions.

  void put(std::string statement) { statements.push_back(std::move(statement)); }
};

// Adds the definitions that the statements need. `main` is the function of python/ that is called with job().
SparkProgram assemble_program(const JobCode& code, const std::string& main, bool takes_inputs = false);
}  // namespace rs::spark
