// The strings after FROM and TO.
#pragma once
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "sql/algebra/relation.h"
#include "sql/compile.h"

namespace rs::sql {
// A kStruct for the one-liner of each source whose types come from a sample.
using SampledTypes = std::map<std::string, DataType>;

struct DatabaseUse;

struct SourceAccess {
  const InspectSource& inspect;
  io::Directory* files = nullptr;  // See CompileOptions.
  // The columns that it has keep their types, whatever the sample says now. The other sampled columns are added.
  SampledTypes* sampled_types = nullptr;
  DatabaseUse* database = nullptr;                   // If it is set, its tables are the only sources.
  std::set<std::string>* sampled_sources = nullptr;  // It gets the keys of `sampled_types` that the script uses.
};

struct SourceString {
  std::string text;
  const JobSpec* job = nullptr;  // It stands for the text if the user has not typed that into the script.
  std::string format = {};       // Of the read_csv() or the like whose argument it is. It then never has stages.
  std::vector<std::string> primary_key = {};    // It becomes the key= of a source with changes=.
  std::vector<std::string> further_texts = {};  // Of a reader that has a list of files.
  TableWords options = {};                      // Those that the options of a reader stand for.
  bool is_stored = false;                       // It stands for a table of the database, and the user has not typed it.
  std::vector<DataType> declared_columns = {};  // Of a table with changes=: those whose types may apply to its key.
  auto operator<=>(const SourceString&) const = default;
};

// Errors are those of the job's parser, of `inspect` and of its binder.
StatusOr<Source> describe_source(const SourceString& string, const SourceAccess& access, const Rules& rules);
// Returns the format of DuckDB's read_csv(path) and its kin, or nothing for any other function.
std::string format_of_reader(const std::string& function);
// `text` is the string after TO. Unless `format` is empty, it is used instead of the extension's.
StatusOr<SinkSpec> describe_sink(const std::string& text, const std::string& format);
}  // namespace rs::sql
