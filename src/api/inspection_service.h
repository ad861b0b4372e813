// Requests that plan jobs or read their rows. Their cost depends on users' text and data, so the node carries out each
// of them in a child process (docs/internals/design/cluster.md#taps-and-previews). Everything here is called on the
// node's loop.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/status.h"

namespace rs {
struct InspectionOrder {
  enum class Kind : uint8_t {
    kResults,
    kRefusedRows,
    kLateRows,
    kLogs,
    kTap,
    kFollowTap,
    kCheck,
    kPreview,
    kSubmit,
    kQuery
  };
  enum class Form : uint8_t { kRows, kCsv, kGraph };  // Of the answer to kQuery. A graph needs no text.
  Kind kind = Kind::kResults;
  bool read_only = false;  // Of the caller's token.
  uint64_t rows = 0;       // At most; with kFollowTap, per second. With kQuery, zero asks for a stream of all.

  std::string job = {};    // An id or a name. It is empty for a draft.
  std::string stage = {};  // Of a tap. Empty: the last one.
  uint64_t wait_ms = 0;    // Of kTap.

  std::string text = {};                   // A one-liner, the content of a job file, or a query on views.
  std::optional<std::string> sample = {};  // Of kPreview: it replaces the first source.
  std::string name = {};                   // These three are options of kSubmit.
  bool quarantine = false;
  double rate = 0;
  std::string submitted_by = {};  // The name of the caller's token, if it has one.
  bool may_change = false;        // Of kQuery: it may be CREATE or DROP.
  Form form = Form::kRows;
};

// A whole answer in CSV ends with this byte, which is not passed on. Without it, the answer was cut off.
constexpr char kEndOfCsv = '\0';

// Its output is an HTTP status on a line of its own, followed by the JSON of the response. Destroying it ends the work.
class Inspection {
 public:
  virtual ~Inspection() = default;
  // Appends at most so many bytes of what is there now. Returns true at the end. Errors: kInspectionLimit.
  virtual StatusOr<bool> read(size_t at_most, std::string* to) = 0;
};

class InspectionService {
 public:
  virtual ~InspectionService() = default;
  virtual StatusOr<std::unique_ptr<Inspection>> begin(const InspectionOrder& order) = 0;  // kInspectionsBusy
};
}  // namespace rs
