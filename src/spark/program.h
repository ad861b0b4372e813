// Writes a job as a PySpark program that needs nothing of RainStorm (docs/guides/spark.md).
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "embedded/run.h"
#include "io/file.h"

namespace rs {
struct SparkProgram {
  std::string text;
  std::vector<std::string> notes;  // What a person should know of it.
  // NAME=VALUE for the driver's environment. Secrets reach the program only this way.
  std::vector<std::string> environment = {};
};

// Runs a program that looks at a source for the translation, and returns the fields of its answer.
using SparkProbe = std::function<StatusOr<std::vector<std::string>>(const SparkProgram& probe)>;

struct SparkLaunch {
  SparkProbe probe = nullptr;  // Parquet and tables at a URL need it.
  // What `run --engine spark` adds. An exported program has none of it.
  bool monitored = false;       // The program reports to us (python/monitor.py).
  std::string stdin_copy = {};  // A file that holds standard input.
  std::string checkpoint = {};
  std::string master = {};
};

// Refuses options, sources and sinks that have no equal on Spark (kNotInSpark). Reads nothing.
Status check_for_spark(const RunOptions& options);

// Refuses a name that asks for a binary format or for compression, unless a state has begun to write to it.
Status check_spark_output(const RunOptions& options, io::Directory& files);

// Reads pattern files and the beginnings of the inputs. Only a table's files have to exist.
StatusOr<SparkProgram> spark_program(const RunOptions& options, io::Directory& files, const SparkLaunch& launch = {});
}  // namespace rs
