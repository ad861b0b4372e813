// The commands that send requests to a node, as they are typed after `rainstorm` or in its shell.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "cli/option_table.h"

namespace rs {
struct Snapshot;

struct ClientCommand : CommandOptions {
  enum class Kind {
    kNodes,
    kSelf,
    kJoin,
    kLeave,
    kSuspects,
    kProtocol,
    kDrop,
    kRecoverMeta,
    kWatch,
    kStatus,
    kConfig,
    kLogs,
    kGrep,
    kShell,
    kUi,
    kInitNode,
    kStartNode,
    kStopNode,
    kCreateToken,
    kListTokens,
    kRevokeToken,
    kReplaceKey,
    kFiles,
    kPut,
    kGet,
    kCat,
    kTail,
    kAppend,
    kRemove,
    kStat,
    kMerge,
    kSettle,
    kUsage,
    kCheck,
    kDlqList,
    kDlqShow,
    kDlqReplay,
    kDlqDrop,
    kStreamCreate,
    kStreamSet,
    kStreamList,
    kStreamStat,
    kStreamAppend,
    kStreamCat,
    kStreamTail,
    kStreamRemove,
    kSubmit,
    kResume,
    kUpdate,
    kWait,
    kJobs,
    kRemoveJobs,
    kSnapshot,
    kStop,
    kRescale,
    kEvents,
    kTasks,
    kWhy,
    kTap,
    kKillTask,
    kDrainNode,
    kTop,
  };
  Kind kind = Kind::kNodes;
  std::vector<std::string> via, nodes;       // The names in --via and in --nodes.
  std::optional<std::string> script;         // The value of --command.
  std::shared_ptr<const Snapshot> snapshot;  // That of --from-snapshot, once it is open.
  std::string submitted_by;                  // The token of the page on whose behalf an inspector submits.

  bool is_verbose() const { return !json && !quiet; }  // Notes and summaries are printed for people.
};

// Whether these arguments of the program are such a command. A word that names a command is it, before any other word;
// a request for help (-h, --help) is not one of them.
bool is_client_command(const std::vector<std::string>& arguments);

// Whether -h or --help asks for the page of the command that these arguments name.
bool has_help_option(const std::vector<std::string>& arguments);

// Fails with kUsage. Even then, `json` of *to tells in which form to report the error.
Status parse_client_command(const std::vector<std::string>& arguments, ClientCommand* to);

struct ClientForm {
  std::string_view command, action;  // The action may be empty.

  std::string name() const;                  // Such as "fs put".
  std::vector<std::string> options() const;  // The long names that completion offers.
};
std::vector<ClientForm> client_forms();

bool is_client_option(std::string_view word);  // True if it begins with a dash and is not just "-".
}  // namespace rs
