// What each route does: a handler reads the request, asks the node, and shapes the answer. Errors become problem+json.
#pragma once
#include "api/routes.h"

namespace rs {
using Handler = StatusOr<ApiReply>(const ApiRequest& request, const NodeService& node);
inline constexpr int64_t kErrorMs = 3'000;  // so long an error may still become the status of the answer

Handler get_health, get_readiness, get_metrics, get_status, get_config, post_recover_meta;  // handlers_status.cc
Handler get_self, get_nodes, get_suspects, get_events, post_join, post_leave;               // handlers_members.cc
Handler get_protocol, put_protocol, get_drop, put_drop;                                     // handlers_protocol.cc
Handler post_grep, get_logs;                                                                // handlers_logs.cc
Handler get_files, get_file, delete_file, post_merge, get_check, get_usage, get_ring;       // handlers_files.cc
Handler get_content;                                                                        // handlers_content.cc
Handler post_connection_check;                                                              // handlers_jobs.cc
Handler get_jobs, post_job, get_job, get_task_logs, post_stop, post_rescale, get_tasks, post_kill,
    post_drain;                                                                       // handlers_jobs.cc
Handler post_resume, post_update, delete_update, delete_job, get_job_metrics;         // handlers_jobs.cc
Handler post_upload, get_upload, delete_upload, put_piece, post_commit, post_settle;  // handlers_uploads.cc
Handler post_storage;                                                                 // handlers_storage.cc
Handler get_streams, get_stream, put_stream, patch_stream, delete_stream;             // handlers_streams.cc
Handler post_stream_lines, get_stream_lines;                                          // handlers_stream_lines.cc
}  // namespace rs
