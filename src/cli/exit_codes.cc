#include "cli/exit_codes.h"

namespace rs {
namespace {
constexpr ExitRow kRows[] = {
    {Exit::kOk, "done"},
    {Exit::kFailure, "failure: a system error, a disk error, or a bug"},
    {Exit::kUsage, "usage error: an invalid option, argument or job"},
    {Exit::kJobFailed, "job failed: a failing program, a bad line, or no space for the results"},
    {Exit::kNotFound, "not found: an input, state, file, job or help page"},
    {Exit::kConflict, "conflict: the output exists, or the state is in use or is another job's"},
    {Exit::kDenied, "permission denied"},
    {Exit::kUnreachable, "the cluster is unreachable"},
    {Exit::kTimedOut, "timed out"},
    {Exit::kCheckFailed, "a check failed"},
    {Exit::kQuarantined, "finished, but some lines were quarantined"},
    {Exit::kPartial, "partial result: some nodes did not respond, or a job was drained early"},
    {Exit::kDaemonData, "node run: the node's identity is damaged"},
    {Exit::kDaemonUnavailable, "node run: could not listen on the address"},
    {Exit::kDaemonFolder, "node run: the directory cannot be used"},
    {Exit::kDaemonBusy, "node run: the directory is in use by another node"},
    {Exit::kDaemonDenied, "node run: a cluster secret is accessible to other users"},
    {Exit::kDaemonConfig, "node run: invalid configuration"},
    {Exit::kInterrupted, "stopped by Ctrl-C (other signals: 128 plus the signal number)"},
    {Exit::kReaderGone, "standard output was closed by its reader (broken pipe)"},
};
}  // namespace

std::span<const ExitRow> exit_table() { return kRows; }
}  // namespace rs
