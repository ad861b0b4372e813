// All that the rest of RainStorm knows of a folder of operators/. Folder NAME defines `OperatorDescriptor
// describe_NAME()` and has a line in registry.def; CONTRIBUTING.md walks through an example.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "operators/verb.h"

namespace rs {
namespace io {
class Directory;
}
struct TableColumns;

struct VerbCall {
  VerbWords argv;
  std::string_view text = {};      // The stage as it was written; set only for parse_columns.
  bool former_text_rules = false;  // See Graph::former_text_rules.
};

// What a verb does to the columns of a table.
enum class ColumnRule {
  kLoses,     // Its output is plain lines.
  kKeeps,     // Columns stay where they are.
  kEdits,     // It edits rows as text, so their width is checked again after it.
  kNames,     // Its words name columns.
  kComputes,  // Its words name columns, and later stages name the columns of its result.
};

struct VerbDescriptor {
  std::string_view name;
  std::vector<std::string> example;  // The words of a valid stage, for the contract tests.
  OperatorTraits traits;             // Those that hold whatever its options are.
  // Parses a stage that gets plain lines. Wrong use is reported with wrong_use().
  StatusOr<ParsedVerb> (*parse)(const VerbCall& call) = nullptr;

  ColumnRule columns = ColumnRule::kLoses;
  // Replaces parse() after a table, and updates *table to describe the output. Required from kNames on.
  StatusOr<VerbPtr> (*parse_columns)(const VerbCall& call, TableColumns* table) = nullptr;
  // Checks the words before the table is known, and returns the columns that they name. Null: they are lists of names.
  StatusOr<std::vector<std::string>> (*column_names)(VerbWords argv) = nullptr;

  bool compares = false;  // < and ~ need no quotes in its words.
  // If its words name files: sets *reads to a hash of their content, for the identity of a state. Returns true if it
  // has also written equivalent words without files to *to.
  StatusOr<bool> (*inline_files)(VerbWords argv, io::Directory* files, std::vector<std::string>* to,
                                 std::string* reads) = nullptr;

  bool takes_columns() const { return columns >= ColumnRule::kNames; }
};

// A row of `rainstorm help verbs`. The usage has at most 19 characters, and each line of the text at most 57.
struct VerbHelp {
  std::string_view usage, text;
};

struct VerbDecoder {
  StoredForm form;
  VerbPtr (*read)(StructReader& in) = nullptr;  // The caller discards the result if `in` has failed.
};

template <class Kind>
VerbDecoder decoder_of() {
  return {Kind::Stored::kForm, [](StructReader& in) {
            typename Kind::Stored options;
            in(options);
            return make_verb<Kind>(std::move(options));
          }};
}

struct OperatorDescriptor {
  std::vector<VerbDescriptor> verbs = {};  // What users can type.
  std::vector<VerbHelp> help = {};
  std::vector<VerbDecoder> decoders = {};  // One for each form that its verbs store, or have stored in a release.
};
}  // namespace rs
