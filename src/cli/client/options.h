// The words of the commands that speak to a node, as a person types them after `rainstorm` or in its shell.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "cli/client/failure_options.h"

namespace rs {
struct ClientCommand {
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
  std::map<std::string, std::string> given;  // every option by its long name, with its value if it takes one
  Kind kind = Kind::kNodes;
  std::vector<std::string> words;  // behind the command; kGrep: the arguments of grep, options among them
  std::string cluster, node;       // --cluster, --node; empty: not given
  bool json = false, quiet = false;
  bool all = false;                            // kSuspects, kDrop
  bool follow = false;                         // kLogs, kEvents, kTail
  bool undo = false;                           // kDrainNode
  bool origin = false;                         // kConfig
  std::string lines;                           // kLogs, kEvents, kTail; empty: the usual number
  bool ring = false;                           // kNodes: with their places on the ring
  bool store = false;                          // kFiles: those that one node stores
  std::string replica;                         // kGet, kCat: the node whose replica is read
  bool no_clobber = false, overwrite = false;  // kGet: keep, or replace, a local file without asking
  std::vector<std::string> via;                // kAppend: the nodes that take the files, in turn
  std::string files;                           // kGrep
  std::vector<std::string> nodes;              // kGrep
  std::string plot;                            // kEvents: the picture to write; empty: none
  std::optional<std::string> script;           // kShell: -c
  std::string rate, emit;                      // kSubmit, as typed; empty: not given
  std::string autoscale;                       // the same: LOW-HIGH
  bool at_least_once = false, classic = false, detach = false, dry_run = false;  // kSubmit
  bool drain = false;                                                            // kStop

  FailureOptions failure = {};         // kSubmit, kDlqReplay
  std::string through = {};            // kDlqReplay
  bool print = false, raw = false;     // kDlqReplay, kUi; kDlqShow
  std::vector<std::string> keep = {};  // kStreamCreate, kStreamSet: each --keep

  std::vector<std::string> shipped_files = {}, env = {};  // Each --file and each --env.
  std::string requirements = {};
  std::string name = {}, keep_state = {};  // kSubmit
  bool fresh = false;                      // kSubmit
  bool skip_missing = false;               // kResume, kUpdate
  std::string timeout = {};                // kWait
};

// Whether these arguments of the program are such a command. A word that names a command is it, before any other word;
// a request for help (-h, --help) is not one of them.
bool is_client_command(const std::vector<std::string>& arguments);

// Whether -h or --help asks for the page of the command that these arguments name.
bool has_help_option(const std::vector<std::string>& arguments);

// kUsage. On an error *to still says how it is to be told.
Status parse_client_command(const std::vector<std::string>& arguments, ClientCommand* to);

struct ClientForm {
  std::string_view command, action;  // action: may be empty
  std::vector<std::string_view> options;
};
std::vector<ClientForm> client_forms();

bool is_client_option(std::string_view word);   // begins with a dash; "-" itself is none
bool is_setup_option(std::string_view option);  // of `node init` and `node join`
bool takes_value(std::string_view option);      // of these commands: the next word is its value
}  // namespace rs
