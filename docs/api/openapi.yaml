openapi: 3.1.0
info:
  title: RainStorm node API
  version: 1.0.0
  description: >-
    The HTTP API of a running node, used by the rainstorm commands and by other clients. On the Unix socket `api.sock`
    in the node's directory, processes of the same user need no token. Over TCP, every request except /healthz, /readyz, the web
    page, the manual and /api/v1/login needs a user's token or the token in the cluster directory. A read-only token allows GET,
    HEAD, the POST routes that change nothing, and the read requests of /api/v1/storage. A token with `append_to` allows
    only appending to that stream, /api/v1/whoami and /api/v1/machines. Every TCP address accepts HTTPS
    (docs/operating/https.md), and loopback addresses also accept plain HTTP. Requests with a foreign Origin, or over
    plain HTTP with a foreign Host, are rejected. Headers are limited
    to 8 KiB and bodies to 64 KiB, except for upload pieces and storage requests (1 MiB) and stream appends (8 MiB).
    Errors are application/problem+json. Later versions may add fields, but do not remove any. Every GET route also
    supports HEAD. `Expect: 100-continue` is answered immediately, and HTTP/1.0 requests need no Host. A test checks
    this document against src/api/routes.cc.
servers:
  - url: https://localhost:7080
  - url: http://localhost
security:
  - token: []
paths:
  /healthz:
    get:
      summary: Check that the node's event loop is running. Needs no token.
      security: []
      responses:
        "200": { description: "ok", content: { text/plain: { schema: { type: string } } } }
  /readyz:
    get:
      summary: Check that the node is a member, has reached the meta store, and has caught up with its replicas. Needs no token.
      security: []
      responses:
        "200": { description: "ok", content: { text/plain: { schema: { type: string } } } }
        "503": { description: why it is not ready, content: { text/plain: { schema: { type: string } } } }
  /metrics:
    get:
      summary: Get the current metrics as OpenMetrics text.
      responses:
        "200": { description: values, content: { application/openmetrics-text: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/node:
    get:
      summary: Get this node's own status.
      responses:
        "200": { description: the node, content: { application/json: { schema: { $ref: "#/components/schemas/Node" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/nodes:
    get:
      summary: List the nodes that this node knows, including itself. The information may be out of date.
      responses:
        "200":
          description: the list
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes: { type: array, items: { $ref: "#/components/schemas/Node" } }
                  same_release: { type: boolean, description: "false while a node is known to run an earlier release than this one" }
                  job_revision: { type: integer, description: "the revision of the rules that a new job gets, which is an earlier one during an upgrade" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/nodes/events:
    get:
      summary: Stream membership events (join, leave, suspect, refute, fail, switch, drop) as server-sent events.
      description: >-
        `id` is the event's sequence number, `event` is its kind, and `data` is an Event. To resume, pass the last
        number received as `after` or in the Last-Event-ID header. Only recent events are kept; a `gap` event reports
        how many were missed. After 2 s without events, a comment is sent as a keepalive.
      parameters:
        - { name: after, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: events, content: { text/event-stream: { schema: { $ref: "#/components/schemas/Event" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/suspects:
    get:
      summary: List the suspected nodes or, with `all`, every suspicion since the node started.
      parameters:
        - { name: all, in: query, schema: { type: boolean }, allowEmptyValue: true }
      responses:
        "200":
          description: "suspicions, oldest first"
          content:
            application/json:
              schema:
                type: object
                required: [suspects]
                properties: { suspects: { type: array, items: { $ref: "#/components/schemas/Suspicion" } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/join:
    post:
      summary: Join the cluster with a new id. Complete when /api/v1/node reports the presence "in".
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                seeds: { type: array, items: { type: string }, description: "seed addresses; default: the configured ones" }
      responses:
        "202": { description: "started", content: { application/json: { schema: { $ref: "#/components/schemas/Node" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/meta/recover:
    post:
      summary: Rebuild an empty or restored meta store from the nodes' copies. Warnings in /api/v1/status report what it is waiting for.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                without: { type: array, items: { type: string }, description: "nodes that are permanently lost" }
      responses:
        "202":
          description: "started"
          content:
            application/json:
              schema: { type: object, required: [without], properties: { without: { type: array, items: { type: string } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/leave:
    post:
      summary: Leave the cluster. The process keeps running and can rejoin. Complete when /api/v1/node reports the presence "out".
      responses:
        "202": { description: "started", content: { application/json: { schema: { $ref: "#/components/schemas/Node" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/protocol:
    get:
      summary: Get the failure detection protocol.
      responses:
        "200": { description: "the protocol", content: { application/json: { schema: { $ref: "#/components/schemas/Protocol" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Switch the protocol of the whole cluster. Nodes that are down switch when they return.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/Protocol" } } }
      responses:
        "200": { description: "the protocol", content: { application/json: { schema: { $ref: "#/components/schemas/Protocol" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /:
    get:
      summary: Get the web page. Needs no token.
      security: []
      responses:
        "200": { description: the page, content: { text/html: { schema: { type: string } } } }
  /ui/{file}:
    get:
      summary: Get a script, style sheet or image of the web page. Needs no token.
      security: []
      parameters:
        - { name: file, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: the file }
        "404": { $ref: "#/components/responses/Problem" }
  /manual:
    get:
      summary: Go to the first page of the manual. Needs no token.
      security: []
      responses:
        "302": { description: the location of that page }
  /manual/:
    get:
      summary: Go to the first page of the manual. Needs no token.
      security: []
      responses:
        "302": { description: the location of that page }
  /manual/{path}:
    get:
      summary: Get a file of the manual, which begins at index.html. The path may have slashes. Needs no token.
      security: []
      parameters:
        - { name: path, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: the file }
        "404": { $ref: "#/components/responses/Problem" }
  /api/v1/whoami:
    get:
      summary: Get the name and the rights of the caller's token.
      responses:
        "200":
          description: the caller
          content:
            application/json:
              schema:
                type: object
                required: [name, read_only, node]
                properties:
                  name: { type: string }
                  read_only: { type: boolean }
                  append_to: { type: string, description: The only stream that the token can append to. }
                  views_of: { type: string, description: The job whose views are all that the token can query. }
                  single_job: { type: boolean, description: "The server is `rainstorm run --ui`, not a node." }
                  has_owner: { type: boolean, description: "That job has --listen, so the password in its URL is a token that can change it." }
                  node: { type: string }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/login-codes:
    post:
      summary: Create a code with which a browser obtains the caller's token. A read-only token may do so.
      description: >-
        The link is `url` followed by `#login=` and the code. The code works once, at this node. A caller at the Unix
        socket passes on the token in the cluster directory. If such a caller sets `local`, or if the node has no TCP
        address, `url` is a loopback address; the node opens a port for it if necessary.
      parameters:
        - { name: local, in: query, schema: { type: boolean } }
      responses:
        "200":
          description: the code
          content:
            application/json:
              schema:
                type: object
                required: [url, code, expires_in]
                properties:
                  url: { type: string }
                  code: { type: string }
                  expires_in: { type: integer, description: Seconds. }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/login:
    post:
      summary: Exchange a login code for a token. Needs no token.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [code], properties: { code: { type: string } } }
      responses:
        "200":
          description: the token
          content: { application/json: { schema: { type: object, properties: { token: { type: string } } } } }
        "401": { $ref: "#/components/responses/Problem" }
  /api/v1/tokens:
    get:
      summary: List the users' tokens, without their secrets. A read-only token is refused.
      responses:
        "200":
          description: the list
          content:
            application/json:
              schema:
                type: object
                properties:
                  tokens:
                    type: array
                    items:
                      type: object
                      properties:
                        name: { type: string }
                        read_only: { type: boolean }
                        created: { type: string, format: date-time }
                        revoked: { type: boolean }
                        expires: { type: string, format: date-time }
                        expired: { type: boolean }
                        append_to: { type: string, description: The only stream that the token can append to. }
                        views_of: { type: string, description: The job whose views are all that the token can query. }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Create a token. The secret appears only in this response.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: { type: string }
                read_only: { type: boolean }
                append_to: { type: string, description: Limits the token to appending to this stream. }
                views_of: { type: string, description: Limits the token to querying the views of the job with this name or id. }
                lifetime_s: { type: integer, minimum: 1, description: The token expires after so many seconds. }
      responses:
        "200": { description: done, content: { application/json: { schema: { $ref: "#/components/schemas/Spread" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/tokens/{name}:
    delete:
      summary: Revoke a token and close its streaming responses.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: done, content: { application/json: { schema: { $ref: "#/components/schemas/Spread" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/key:
    post:
      summary: Replace the cluster's key. With force, nodes that are down are locked out.
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [force], properties: { force: { type: boolean } } }
      responses:
        "200": { description: done, content: { application/json: { schema: { $ref: "#/components/schemas/Spread" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/machines:
    get:
      summary: List the API address and version of each node. Unknown values are empty.
      responses:
        "200":
          description: the list
          content:
            application/json:
              schema:
                type: object
                properties:
                  key: { type: string, description: the key's fingerprint }
                  machines:
                    type: array
                    items:
                      type: object
                      properties:
                        name: { type: string }
                        api: { type: string }
                        version: { type: string }
                        alive: { type: boolean }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/drop:
    get:
      summary: Get the fraction of incoming datagrams that this node drops.
      responses:
        "200": { description: the fraction, content: { application/json: { schema: { $ref: "#/components/schemas/Drop" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Set the fraction of dropped datagrams on this node or on all nodes.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/Drop" } } }
      responses:
        "200": { description: the fraction, content: { application/json: { schema: { $ref: "#/components/schemas/Drop" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/status:
    get:
      summary: Get an overview of the health of the node and its cluster.
      responses:
        "200": { description: status, content: { application/json: { schema: { $ref: "#/components/schemas/Status" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/config:
    get:
      summary: List the configuration values and their origins, without secrets.
      responses:
        "200":
          description: values
          content:
            application/json:
              schema:
                type: object
                required: [values]
                properties:
                  values:
                    type: array
                    items:
                      type: object
                      required: [name, value, origin]
                      properties: { name: { type: string }, value: { type: string }, origin: { type: string } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/grep:
    post:
      summary: Run grep on the logs of all nodes and stream the results.
      description: >-
        Closing the connection stops the remote greps. In application/jsonl (the default), each line is a GrepLine or a
        GrepSummary; invalid UTF-8 is replaced, and lines longer than 8 KiB are split. For the exact bytes, request
        application/x-rainstorm-frames in the Accept header. A frame consists of a kind, a 4-byte big-endian length and
        the payload. Kind 'o' carries output, in whole lines unless they are very long, and kind 's' carries a
        GrepSummary. After 2 s without data, an empty line or frame is sent as a keepalive.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [arguments]
              properties:
                arguments: { type: array, maxItems: 100, items: { type: string }, description: "grep's options and the pattern" }
                files: { type: string, description: "a glob relative to each node's log root" }
                nodes: { type: array, maxItems: 100, items: { type: string }, description: "the nodes whose lines are returned" }
      responses:
        "200":
          description: "the lines, a summary for each node, and an overall summary"
          content:
            application/jsonl: { schema: { $ref: "#/components/schemas/GrepLine" } }
            application/x-rainstorm-frames: { schema: { type: string } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/logs:
    get:
      summary: Get the last lines of this node's log and, with `follow`, new lines as they are written.
      description: >-
        With `Accept: application/x-rainstorm-frames`, the lines are framed as for /api/v1/grep, and an empty frame is
        sent after 2 s without data.
      parameters:
        - { name: lines, in: query, schema: { type: integer, minimum: 0, maximum: 100000, default: 10 } }
        - { name: follow, in: query, schema: { type: boolean }, allowEmptyValue: true }
      responses:
        "200":
          description: lines
          content:
            text/plain: { schema: { type: string } }
            application/x-rainstorm-frames: { schema: { type: string } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files:
    get:
      summary: List the files of the cluster, or those that this node stores.
      description: >-
        The response streams one object per line, and the last one has `end`. A line with `problem` reports what is
        missing, and an empty line is a keepalive. An error that occurs after the response has started appears in the
        last line.
      parameters:
        - { name: prefix, in: query, description: "list only names with this prefix, in byte order", schema: { type: string } }
        - { name: store, in: query, description: "list only the files on this node; cannot be combined with prefix", schema: { type: boolean }, allowEmptyValue: true }
        - { name: limit, in: query, description: "list at most this many files; the last line still counts all", schema: { type: integer } }
      responses:
        "200": { description: rows, content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/File" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}:
    get:
      summary: Get a file's metadata and the nodes that currently store it.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, including slashes (%2F)", schema: { type: string } }
      responses:
        "200": { description: the file, content: { application/json: { schema: { $ref: "#/components/schemas/File" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove a file and return its last metadata.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, including slashes (%2F)", schema: { type: string } }
      responses:
        "200": { description: the file, content: { application/json: { schema: { $ref: "#/components/schemas/File" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}/merge:
    post:
      summary: Make all replicas identical. The row is sent once they are.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, including slashes (%2F)", schema: { type: string } }
      responses:
        "200": { description: "one row, then the end marker", content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/File" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}/settle:
    post:
      summary: Abort an upload unless it was written, and report the outcome. The outcome is final and available from any node for a day.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, including slashes (%2F)", schema: { type: string } }
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, required: [ticket], properties: { ticket: { type: string } } } } }
      responses:
        "200": { description: the outcome, content: { application/json: { schema: { type: object, required: [name, written], properties: { name: { type: string }, written: { type: boolean } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}/content:
    get:
      summary: Read a file, or a range of it.
      description: >-
        With `Accept: application/x-rainstorm-frames`, each frame consists of a kind (one letter), a 4-byte big-endian
        length and the payload. The first frame is `s` with a ContentHead, followed by `o` frames with data (an empty
        one is a keepalive), and finally `s` with a ContentEnd. If that frame is missing or contains `error`, the
        response is incomplete. Otherwise, the body is the raw data, described by the headers X-Rainstorm-File, -Size,
        -From and -Length; on an error, the connection is closed before the body is complete.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, including slashes (%2F)", schema: { type: string } }
        - { name: from, in: query, description: "offset of the first byte", schema: { type: integer, minimum: 0 } }
        - { name: last, in: query, description: "start this many bytes before the end; replaces from", schema: { type: integer, minimum: 0 } }
        - { name: length, in: query, description: "maximum number of bytes", schema: { type: integer, minimum: 0 } }
        - { name: replica, in: query, description: "read the raw bytes of this node's replica", schema: { type: string } }
        - { name: follow, in: query, schema: { type: boolean }, allowEmptyValue: true }
      responses:
        "200":
          description: bytes
          content:
            application/octet-stream: { schema: { type: string, format: binary } }
            application/x-rainstorm-frames: { schema: { $ref: "#/components/schemas/ContentEnd" } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads:
    post:
      summary: Start a create or an append. Send the pieces next, then commit; nothing is written without a commit.
      description: >-
        An upload expires after 60 s of inactivity. A node handles 1,024 uploads at a time, of which 32 can exceed 64
        KiB. Beyond that, this request or a piece fails with RS1311 and can be retried. `piece_bytes` in the response is
        the maximum size of a piece.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, kind]
              properties:
                name: { type: string }
                kind: { type: string, enum: [create, append] }
                ticket: { type: string, description: "resume this upload with the same data; it may have started on any node" }
                from: { type: integer, description: "with a ticket: the number of bytes to skip, a multiple of 1 MiB and at most safe_bytes before the commit. Piece numbers, counts and the checksum restart at this offset" }
      responses:
        "201": { description: "ready for pieces", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "202": { description: "still opening; pieces can already be sent", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/{id}:
    get:
      summary: Get the progress of an upload.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: the upload, content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Abort an upload. Nothing is written unless its commit was already in progress.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: "the upload's last state", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/{id}/{piece}:
    put:
      summary: Send the next piece. The most recent piece can be sent again.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
        - { name: piece, in: path, required: true, description: "numbered from 1", schema: { type: integer, minimum: 1 } }
      requestBody:
        required: true
        content: { application/octet-stream: { schema: { type: string, format: binary } } }
      responses:
        "200": { description: "accepted", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "202": { description: "not accepted because the previous piece is still being written; retry", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/{id}/commit:
    post:
      summary: Commit the uploaded data. Safe to repeat.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [pieces, bytes, crc32c]
              properties:
                pieces: { type: integer, minimum: 0 }
                bytes: { type: integer, minimum: 0 }
                crc32c: { type: string, description: "checksum of all bytes, in hexadecimal" }
      responses:
        "200": { description: done, content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "202": { description: "in progress; repeat the request", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/storage:
    post:
      summary: Send one request of the storage protocol (docs/internals/formats/storage.md), which jobs and commands use to read and write.
      description: A read-only token may send Stat, Read, WatchStream and WatchFiles.
      requestBody:
        required: true
        content: { application/octet-stream: { schema: { type: string, format: binary } } }
      responses:
        "200": { description: "the encoded reply or error", content: { application/octet-stream: { schema: { type: string, format: binary } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/streams:
    get:
      summary: List the streams, sorted by name.
      responses:
        "200":
          description: the streams, without their writers
          content:
            application/json:
              schema:
                type: object
                required: [streams, problems]
                properties:
                  streams: { type: array, items: { $ref: "#/components/schemas/Stream" } }
                  problems: { type: array, items: { type: string }, description: "why the list may be incomplete" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/streams/{name}:
    get:
      summary: Get a stream and its most recent writers.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: the stream, content: { application/json: { schema: { $ref: "#/components/schemas/Stream" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Create a stream. The default retention is 7 days.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        content: { application/json: { schema: { $ref: "#/components/schemas/StreamSettings" } } }
      responses:
        "201": { description: created, content: { application/json: { schema: { $ref: "#/components/schemas/Stream" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
    patch:
      summary: Replace a stream's retention.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/StreamSettings" } } }
      responses:
        "200": { description: changed, content: { application/json: { schema: { $ref: "#/components/schemas/Stream" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove a stream with all its lines.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: "the removed stream", content: { application/json: { schema: { $ref: "#/components/schemas/Stream" } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Append lines atomically. The response is sent once they are durable.
      description: >-
        The Content-Type is ignored. A missing final newline is added. gzip is detected by Content-Encoding or by the
        first bytes. The body is limited to 8 MiB, and to 32 MiB after decompression. With an Idempotency-Key header (at
        most 1,024 bytes), a repeated request to any node returns the original response for 24 hours, as long as the key
        is among the stream's latest 100,000. After 429, 503, 504 or a broken connection, retry with the same key.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: producer, in: query, description: "the writer's name; it selects the stream's partition, and together with log the clock of the lines", schema: { type: string, default: http } }
        - { name: log, in: query, description: "the log that the lines came from", schema: { type: string } }
        - { name: watermark, in: query, description: "no later line of this producer has an earlier event time", schema: { type: string, format: date-time } }
      requestBody:
        content: { "*/*": { schema: { type: string, format: binary } } }
      responses:
        "200":
          description: durable
          content:
            application/json:
              schema:
                type: object
                required: [name, offset, bytes, lines]
                properties:
                  name: { type: string }
                  partition: { type: integer, description: "only if the stream has several" }
                  offset: { type: integer, description: "offset of the first line" }
                  bytes: { type: integer }
                  lines: { type: integer }
        "404": { $ref: "#/components/responses/Problem", description: "the stream does not exist" }
        "409": { $ref: "#/components/responses/Problem", description: "the key was already used with a different body" }
        "413": { $ref: "#/components/responses/Problem", description: "the body is too large" }
        "415": { $ref: "#/components/responses/Problem", description: "the Content-Encoding is not gzip" }
        "429": { $ref: "#/components/responses/Problem", description: "backpressure or a full disk; includes Retry-After" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/streams/{name}/lines:
    get:
      summary: Read a stream up to its current end, or follow it.
      description: >-
        X-Rainstorm-From is the offset of the first byte, and X-Rainstorm-Stream is the stream's id. If retention
        overtakes the reader or the stream is removed, the connection is closed without the final chunk.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: from, in: query, description: "oldest, latest, an ISO 8601 time, or an age such as 10m", schema: { type: string, default: oldest } }
        - { name: offset, in: query, description: "instead of from: resume at this byte", schema: { type: integer, minimum: 0 } }
        - { name: follow, in: query, schema: { type: boolean } }
        - { name: partition, in: query, description: "without it, the lines of all partitions are interleaved and have no offsets", schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: lines, content: { text/plain: { schema: { type: string } } } }
        "409": { $ref: "#/components/responses/Problem", description: "retention has deleted the offset" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/check:
    get:
      summary: Compare all replicas byte by byte. Returns a row for each intact file and a problem for each other file.
      parameters:
        - { name: prefix, in: query, schema: { type: string } }
      responses:
        "200": { description: rows, content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/File" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/usage:
    get:
      summary: Report how much each node stores.
      parameters:
        - { name: prefix, in: query, schema: { type: string } }
      responses:
        "200": { description: rows, content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/Usage" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/ring:
    get:
      summary: List the members in the order of the ring that determines file placement.
      responses:
        "200":
          description: the list
          content:
            application/json:
              schema:
                type: object
                required: [members]
                properties: { members: { type: array, items: { $ref: "#/components/schemas/RingMember" } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs:
    get:
      summary: List the jobs, oldest first. A job stays in the list for a week after it ends, or as long as it can be resumed.
      responses:
        "200":
          description: the list
          content:
            application/json:
              schema:
                type: object
                required: [jobs]
                properties: { jobs: { type: array, items: { $ref: "#/components/schemas/Job" } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Submit a job. It keeps running even if the client or this node fails.
      description: >-
        Input files and uploaded programs must already exist in the cluster. A job without a sink gets a new output
        file, which the response names. If you receive no response, send the same body to any node: requests with the
        same request_id start at most one job. If a job already has the name, the request attaches to it, resumes it or
        reports that it has finished, and the input need not exist. The body can have up to 4 MiB.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/JobRequest" } } }
      responses:
        "200": { description: "the named job already existed; see outcome", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        "201": { description: "the job was started", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}:
    get:
      summary: Get a job.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      responses:
        "200": { description: the job, content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove a job that has ended, and its state. An output that the job named as its sink is kept.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      responses:
        "200": { description: "the job as it was", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/metrics:
    get:
      summary: Get a job with the metrics of its stages and edges, its rescales, and the last ten minutes of its history.
      description: >-
        The leader measures once a second and keeps the results in memory. The lists are empty while there is no leader,
        and for a job that ended before the leader's term or before the 20 that ended last.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: after, in: query, description: "return only the history after this Unix time", schema: { type: integer } }
      responses:
        "200": { description: the metrics, content: { application/json: { schema: { $ref: "#/components/schemas/JobMetrics" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/connections/check:
    post:
      summary: Try the Kafka, PostgreSQL and S3 ends of a job with this node's connections. Nothing is started or created.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: { type: string, description: the job as one line }
                definition: { type: string, format: byte, description: "as in a submission" }
                sink_content: { type: string, description: "the columns of the result, which `rainstorm check` encodes for a job with `lookup`; or `sample`, with an optional revision, to only sample the source" }
      responses:
        "200":
          description: All servers have accepted the job.
          content:
            application/json:
              schema:
                type: object
                required: [text]
                properties:
                  text: { type: string, description: "the job, with the options of the CSV tables that were recognized in those sources" }
                  definition: { type: string, format: byte, description: "the definition of that job, if the request had one" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/resume:
    post:
      summary: Continue a failed or stopped job exactly where it was.
      description: A field that is left out keeps the job's current value. A file replaces the one with the same path.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      requestBody:
        content:
          application/json:
            schema:
              allOf:
                - $ref: "#/components/schemas/JobSettings"
                - $ref: "#/components/schemas/JobRecovery"
      responses:
        "200": { description: "the job, which runs again", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/update:
    post:
      summary: Replace the stages of a job between two epochs, keeping its positions and state.
      description: >-
        Each record is handled once, by either the old job or the new one. In a job that only appends, the source, the
        sink, and the stages with state and their keys must stay the same. Another job rebuilds what changes. A field that is left out keeps the job's current value. The update
        has taken effect when the job no longer has the field changing.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              allOf:
                - $ref: "#/components/schemas/JobPlan"
                - $ref: "#/components/schemas/JobSettings"
                - $ref: "#/components/schemas/JobRecovery"
                - type: object
                  properties:
                    plan: { type: boolean, default: false, description: "only list the changes" }
                    history: { type: string, enum: [from_now, replay], description: "how to fill a result from rows that the job has not kept" }
                    accept_loss: { type: boolean, description: "views and sinks that the update does not name may lose or change their history" }
                    former_names: { type: object, additionalProperties: { type: string }, description: "for each renamed view, its name before the update; both in lower case" }
                    replaces: { type: string, description: "a digest of the served script that was edited; the update is refused if that has changed" }
      responses:
        "200": { description: "the job, with the list of changes", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Cancel an update that has not taken effect. The old job continues.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      responses:
        "200": { description: "the job", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/stop:
    post:
      summary: Stop a job, either immediately or after draining it. Its output is kept. A drained job cannot be resumed.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                drain: { type: boolean, description: "stop reading, and finish processing what was read" }
                for_snapshot: { type: boolean, description: "stop between two epochs; the job then resumes only with force" }
      responses:
        "200": { description: "the job, which may still be draining", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/task-logs:
    get:
      summary: List the HyDFS files of a job's plan and task logs, from which a client makes a snapshot.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      responses:
        "200":
          description: the files
          content:
            application/json:
              schema:
                type: object
                properties:
                  plan: { type: string }
                  begins_behind: { type: integer, description: "the epoch that an empty log stands for" }
                  loading: { type: boolean, description: "the tasks still load a former state, so nothing is listed" }
                  committed: { type: integer, description: "the last epoch that all tasks and outputs have" }
                  logs: { type: array, items: { type: object }, description: "task, needed (the first position), and files with name, id and first" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/rescale:
    post:
      summary: Change the number of tasks of one or more stages at once. The job drains, then resumes with its state.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [sizes]
              properties:
                sizes:
                  type: array
                  minItems: 1
                  items:
                    type: object
                    required: [stage, tasks]
                    properties:
                      stage: { type: integer, minimum: 1, description: "the stage number, as in the list of tasks" }
                      tasks: { type: integer, minimum: 1, maximum: 1024 }
      responses:
        "200": { description: "the job; the change takes effect shortly", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/results:
    get:
      summary: Show the latest rows of a job's output, from its last 256 KiB. An aggregate shows each key once.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: rows, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 200 } }
      responses:
        "200": { description: "the rows, oldest first", content: { application/json: { schema: { $ref: "#/components/schemas/Table" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/query:
    post:
      summary: Run a SELECT on the views that a job serves. A read-only token is enough.
      description: |
        With `rows`, the response is a table of the first rows. Otherwise it has one object per line: `columns`, a list of
        names and types; then `row` for each row; and at last `rows`, their number. Without that line, it was cut off.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: { type: string, maxLength: 65536 }
                rows: { type: integer, minimum: 1, maximum: 10000 }
                format: { type: string, enum: [csv], description: "instead of `rows`: all rows with a header, up to 32 MiB; formulas are guarded as by a csv: sink" }
                may_change: { type: boolean, default: false, description: "allow CREATE, ALTER and DROP, EXPLAIN of them, and one transaction of INSERT, UPDATE and DELETE, if the token has no restrictions; the response waits until new views are filled" }
      responses:
        "200":
          description: the rows, all of one epoch
          content:
            application/json: { schema: { $ref: "#/components/schemas/Table" } }
            application/x-ndjson: { schema: { type: object } }
            text/csv: { schema: { type: string } }
        "404": { $ref: "#/components/responses/Problem" }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/graph:
    get:
      summary: Get the sources, tables, views and sinks of a job that serves views, and what each of them reads.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      responses:
        "200": { description: the graph, content: { application/json: { schema: { $ref: "#/components/schemas/Graph" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/dashboards:
    get:
      summary: List the dashboards of a job by name. A token for the job's views is enough.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
      responses:
        "200":
          description: the dashboards
          content:
            application/json:
              schema:
                type: object
                required: [dashboards]
                properties:
                  dashboards: { type: array, items: { $ref: "#/components/schemas/Dashboard" } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/dashboards/{name}:
    get:
      summary: Get a dashboard. A token for the job's views is enough.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string, maxLength: 100 } }
      responses:
        "200": { description: the dashboard, content: { application/json: { schema: { $ref: "#/components/schemas/Dashboard" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Create or replace a dashboard. A job can have 20. The response is sent once it is durable.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string, maxLength: 100 } }
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [document]
              properties:
                document: { type: object, description: "at most 32 KiB, and 7 levels deep" }
      responses:
        "200": { description: saved, content: { application/json: { schema: { $ref: "#/components/schemas/Dashboard" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Delete a dashboard.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: name, in: path, required: true, schema: { type: string, maxLength: 100 } }
      responses:
        "200": { description: its name, content: { application/json: { schema: { type: object, properties: { name: { type: string } } } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/tap:
    get:
      summary: Sample the rows that leave a stage of a running job.
      description: |
        The response comes when it has `rows` rows, or after `wait_ms`. With `follow` it is one table per line, at least
        once a second, and `rows` is the limit per second. That response ends when a task of the stage is replaced or
        does not answer; the client then repeats the request.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: stage, in: query, description: "a name from `stages`, or a number as in the list of tasks; by default the last stage", schema: { type: string } }
        - { name: rows, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - { name: wait_ms, in: query, schema: { type: integer, minimum: 1, maximum: 10000, default: 1000 } }
        - { name: follow, in: query, schema: { type: boolean } }
      responses:
        "200":
          description: the rows that passed during the request
          content:
            application/json: { schema: { $ref: "#/components/schemas/Table" } }
            application/x-ndjson: { schema: { $ref: "#/components/schemas/Table" } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/logs:
    get:
      summary: Show the last lines of the logs of a job's tasks and leader, from all nodes, without the routine lines about rates and output rows.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: lines, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 200 } }
      responses:
        "200": { description: "the lines, oldest first", content: { application/json: { schema: { $ref: "#/components/schemas/JobLogs" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/quarantine:
    get:
      summary: Show the latest refused or late rows, from the last 4 MiB of a job's quarantine. Replayed and dropped rows are included.
      parameters:
        - { name: job, in: path, required: true, description: "an id or a name", schema: { type: string } }
        - { name: kind, in: query, schema: { type: string, enum: [refused, late], default: refused } }
        - { name: rows, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 200 } }
      responses:
        "200": { description: "the rows, oldest first; none if the job has no quarantine", content: { application/json: { schema: { $ref: "#/components/schemas/QuarantinedRows" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/drafts/check:
    post:
      summary: Find the errors in the text of a job, and the columns of its sources. With a read-only token, no other system is asked for the columns of a source.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: { type: string, description: "a one-liner, SQL, or the content of a job file; at most 64 KiB" }
      responses:
        "200": { description: "the errors, or else the plan", content: { application/json: { schema: { $ref: "#/components/schemas/DraftCheck" } } } }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/drafts/preview:
    post:
      summary: Run a job on 256 KiB of each source, for at most 10 s, and write nothing. Each source ends, so any query has a final result. With a read-only token, no program is run and no other system is contacted.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: { type: string, description: "a one-liner, SQL, or the content of a job file; at most 64 KiB" }
                sample: { type: string, description: "lines to use instead of the first source; at most 256 KiB" }
      responses:
        "200": { description: "the first 200 rows of the result, or errors", content: { application/json: { schema: { $ref: "#/components/schemas/Table" } } } }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/drafts/submit:
    post:
      summary: Start a job from its text as `rainstorm submit --detach` does. It cannot use local files.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [text]
              properties:
                text: { type: string, description: "a one-liner, SQL, or the content of a job file; at most 64 KiB" }
                name: { type: string }
                quarantine: { type: boolean, description: "as --on-error quarantine" }
                rate: { type: number, minimum: 0, description: "tuples per second; 0 for no limit" }
      responses:
        "200": { description: "the job with this name existed already", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "201": { description: "the job was started", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "400": { $ref: "#/components/responses/Problem" }
        "429": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/tasks:
    get:
      summary: List the tasks of all running jobs, or of one job.
      parameters:
        - { name: job, in: query, schema: { type: string } }
      responses:
        "200":
          description: the list
          content: { application/json: { schema: { $ref: "#/components/schemas/Tasks" } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/drain:
    post:
      summary: Move a node's tasks to other nodes. It gets no tasks until it restarts or the drain is undone. /api/v1/tasks shows the progress.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [node]
              properties: { node: { type: string }, drained: { type: boolean, default: true, description: "false ends the drain" } }
      responses:
        "200":
          description: how many tasks the node still has
          content:
            application/json:
              schema:
                type: object
                required: [node, drained, tasks]
                properties: { node: { type: string }, drained: { type: boolean }, tasks: { type: integer }, warning: { type: string } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/tasks/kill:
    post:
      summary: Kill a task's process to simulate a crash. The task is replaced, and the result is unaffected.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [node, pid]
              properties: { node: { type: string }, pid: { type: integer, minimum: 2 } }
      responses:
        "200": { description: "the tasks that ran in the process", content: { application/json: { schema: { $ref: "#/components/schemas/Tasks" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
components:
  securitySchemes:
    token: { type: http, scheme: bearer }
  responses:
    Problem:
      description: "the error"
      content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }
  schemas:
    File:
      type: object
      required: [name, id, ring_id, size, appends]
      properties:
        name: { type: string }
        id: { type: string, description: "a random id; a file that is created again under the same name gets a new one" }
        ring_id: { type: string, description: "ring position of its placement group, as 16 hexadecimal digits" }
        size: { type: integer }
        appends: { type: integer, description: "number of appends, counting the create" }
        nodes: { type: array, items: { type: string }, description: "in a listing: the nodes that store its placement group" }
        replicas: { type: array, description: "the nodes that report storing it; omitted in listings", items: { $ref: "#/components/schemas/Replica" } }
        problems: { type: array, description: "nodes that did not respond", items: { $ref: "#/components/schemas/FileProblem" } }
    Replica:
      type: object
      required: [node, address, ring_id, bytes]
      properties: { node: { type: string }, address: { type: string }, ring_id: { type: string, description: "the node's ring position" }, bytes: { type: integer } }
    FileProblem:
      type: object
      required: [problem]
      properties: { problem: { type: string }, node: { type: string }, name: { type: string, description: "the file's name" } }
    FileEnd:
      type: object
      required: [end, files, bytes, problems]
      properties:
        end: { type: boolean }
        files: { type: integer }
        bytes: { type: integer }
        problems: { type: integer }
        error: { $ref: "#/components/schemas/Problem" }
    ContentHead:
      type: object
      required: [file, from]
      properties:
        file: { $ref: "#/components/schemas/File" }
        from: { type: integer }
        length: { type: integer, description: "number of bytes that follow; absent with follow" }
    ContentEnd:
      type: object
      required: [end, bytes, crc32c]
      properties: { end: { type: boolean }, bytes: { type: integer }, crc32c: { type: string }, error: { $ref: "#/components/schemas/Problem" } }
    Upload:
      type: object
      required: [upload, phase, piece_bytes, pieces, bytes, safe_bytes]
      properties:
        upload: { type: string }
        ticket: { type: string, description: "present once the upload is open; use it to resume or settle the upload on any node" }
        phase: { type: string, enum: [opening, writing, committing, done, failed] }
        piece_bytes: { type: integer }
        pieces: { type: integer, description: "number of pieces received" }
        bytes: { type: integer }
        safe_bytes: { type: integer, description: "bytes that are durable on the replicas; invisible until the upload is done" }
        primary: { type: string, description: "the node that orders the file's appends; uploading through it saves a hop" }
        offset: { type: integer, description: "when done: the offset of the data in the file. `file` then has the size after the append, and its group's members as replicas" }
        file: { $ref: "#/components/schemas/File" }
        error: { $ref: "#/components/schemas/Problem" }
    Usage:
      type: object
      required: [node, address, files, bytes, disk_bytes]
      properties: { node: { type: string }, address: { type: string }, files: { type: integer }, bytes: { type: integer }, disk_bytes: { type: integer } }
    RingMember:
      type: object
      required: [name, id, address, state, ring_id]
      properties: { name: { type: string }, id: { type: string }, address: { type: string }, state: { type: string }, ring_id: { type: string } }
    JobRequest:
      allOf:
        - $ref: "#/components/schemas/JobPlan"
        - $ref: "#/components/schemas/JobSettings"
        - type: object
          properties:
            name: { type: string, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$", description: "usable in place of the id; it must not look like one, or be ls, rm or kill" }
            request_id: { type: string, pattern: "^[A-Za-z0-9-]{1,64}$", description: "a random string, such as a UUID, that makes the request safe to repeat" }
            fresh: { type: boolean, default: false, description: "with name: replace the job that has the name, and start over" }
            accept_loss: { type: boolean, default: false, description: "with fresh: discard the rows that clients have written to the tables of that job" }
            overwrite: { type: boolean, default: false, description: "with fresh: replace an output that is not empty" }
            keep_state_ms: { type: integer, minimum: 0, description: "how long the job can be resumed after it fails or is stopped; 0 means 7 days, or 100 years if clients write its tables" }
            marks: { type: array, minItems: 2, maxItems: 2, items: { type: integer, minimum: 0 }, description: "low and high autoscaling thresholds, in tuples per second per task; they apply to stages with a range of tasks, and to all stages of a classic job" }
            from_snapshot: { type: string, description: "the HyDFS file with which `submit --from-snapshot` describes its upload" }
            snapshot_every_ms: { type: integer, minimum: 1000 }
            snapshot_to: { type: string, description: "an absolute path on the nodes, or an S3 URL" }
            snapshot_keep: { type: integer, minimum: 1 }
            submitted_by: { type: string, description: "ignored unless the caller is the node's own user" }
            dry_run: { type: boolean, default: false, description: "write scaling decisions to the leader's log without applying them" }
    JobRecovery:
      type: object
      properties:
        skip_missing: { type: boolean, default: false, description: "continue after input that retention has removed" }
        force: { type: boolean, default: false, description: "only for resume: continue a job that was stopped for a snapshot" }
    JobPlan:
      type: object
      required: [text]
      properties:
        text: { type: string, description: "SOURCE | STAGE | ... > SINK, using files and streams of the cluster" }
        typed: { type: string, description: "the text to show in listings: the job as typed, before its local files were uploaded" }
        definition: { type: string, format: byte, description: "the job as the command has encoded it (docs/internals/formats/plan.md). With it, `text` is only shown" }
        typed_definition: { type: string, format: byte, description: "the same for `typed`" }
        classic: { type: boolean, default: false, description: "disable chaining, shuffle by key between all stages, emit running values, and write a single output file" }
        exactly_once: { type: boolean, default: true }
        query: { type: string, format: byte, description: "without `definition`, if the command has compiled `text` from SQL: the script, the places of the stages in it and the sampled types (docs/internals/formats/plan.md). It is ignored while a node runs release 0.4.0" }
        compresses: { type: boolean, description: "ignored; a node of release 0.4.0, which would write plain text to a name in .gz or .zst, refuses a request that has it" }
        emit_changes: { type: boolean, default: false, description: "emit a line for every change of a keyed result" }
        rate:
          description: "maximum tuples per second for the whole job; 0 means unlimited. In an update, 0 keeps the limit and none removes it"
          oneOf: [{ type: number, minimum: 0 }, { type: string, enum: [none] }]
    JobSettings:
      type: object
      properties:
        quarantine: { type: boolean, default: false, description: "write bad lines to .jobs/ID/quarantine and continue" }
        max_line_bytes: { type: integer, minimum: 0, maximum: 16777216, description: "maximum line length; 0 means 1 MiB" }
        memory_bytes: { type: integer, minimum: 0, description: "memory limit for each task process, beyond which its state spills to disk; 0 means half of the machine's memory" }
        latency_ms: { type: integer, minimum: 0, maximum: 60000, description: "how long a live job may collect input before it commits; 0 means the default" }
        backlog_bytes: { type: integer, minimum: 0, description: "in a job with views, how much may wait for each sink before the input waits; 0 means the default" }
        batch_timeout_ms: { type: integer, minimum: 0, description: "time limit per batch; with 0, a program is killed after 10 minutes without using CPU time" }
        program_memory_bytes: { type: integer, minimum: 0, description: "memory limit for a program and its children; 0 means half of the machine's memory" }
        program_processes: { type: integer, minimum: 0, description: "limit on a program's processes and threads; 0 means 4096" }
        programs:
          type: array
          items:
            type: object
            required: [argv0, file, hash]
            properties:
              argv0: { type: string, description: "the program's name as written in the job" }
              file: { type: string, description: "the HyDFS file that contains the program" }
              hash: { type: string, description: "XXH3-64 of its content, hexadecimal" }
        files:
          type: array
          items:
            type: object
            required: [path, file, hash]
            properties:
              path: { type: string, description: "relative to the directory in which the job's programs run" }
              file: { type: string, description: "the HyDFS file with the content" }
              hash: { type: string, description: "XXH3-64 of the content, hexadecimal" }
              executable: { type: boolean, default: false }
        requirements: { type: string, description: "the content of a pip requirements file; each node builds a virtual environment from it" }
        env: { type: object, additionalProperties: { type: string }, writeOnly: true, description: "variables for the job's programs; the values appear in no response or log" }
        retry_for_ms:
          description: "how long a failing task is retried; by default without limit in an endless job, and four times in a finite one"
          oneOf: [{ type: integer, minimum: 0 }, { type: string, enum: [forever] }]
    Table:
      type: object
      required: [format, columns, rows, more]
      properties:
        format: { type: string, enum: [columns, json, lines], description: "json: the first 64 top-level keys of records; lines: the one column `line`" }
        columns:
          type: array
          items:
            type: object
            required: [name, type]
            properties:
              name: { type: string }
              type: { type: string, enum: [text, number, time], description: "of the values in these rows" }
              kind: { type: string, enum: [text, number, time, boolean], description: "query: it follows from the column's type; a time is a date or a timestamp" }
              key: { type: boolean, description: "present if the column is part of an aggregate's key" }
        rows: { type: array, items: { type: array, items: { type: [string, "null"] } } }
        more: { type: boolean, description: "there are, or may be, further rows" }
        window:
          type: object
          description: present for the results of windows; the indexes of the columns with their bounds
          properties: { start: { type: integer }, end: { type: integer } }
        output: { type: string, description: "results: the job's sink" }
        current: { type: boolean, description: "results: present if the sink has changes=weights; the rows are those that exist now, in the order of their values" }
        stage: { type: string, description: "tap: the name of the stage" }
        stages:
          type: array
          description: "tap: the source and all stages of the job"
          items:
            type: object
            properties: { name: { type: string }, stage: { type: integer, description: "as in the list of tasks" }, text: { type: string } }
        lines: { type: array, items: { type: string }, description: "tap with follow: the records as they are, if the format is json" }
        note: { type: string, description: "tap and results: why rows or columns are missing" }
        errors: { type: array, description: preview, items: { $ref: "#/components/schemas/DraftError" } }
        warnings: { type: array, description: preview, items: { type: string } }
        input_lines: { type: integer, description: "preview: the lines that were read" }
        inputs: { type: array, description: "preview: what the result covers", items: { $ref: "#/components/schemas/PreviewInput" } }
        refused: { type: array, description: "preview: up to 20 refused and late rows", items: { $ref: "#/components/schemas/QuarantinedRow" } }
    PreviewInput:
      type: object
      required: [source, part, lines]
      properties:
        source: { type: string }
        part: { type: string, enum: [all, first, newest, own], description: "own: the sample of the request has replaced the source" }
        lines: { type: integer, description: "of that part, with any headers" }
        stored_bytes: { type: integer, description: "of the whole source; absent if the part is own" }
    QuarantinedRow:
      type: object
      required: [place, code, reason, line]
      properties:
        place: { type: string }
        code: { type: string }
        reason: { type: string }
        stderr: { type: string, description: "the last words of the program that failed" }
        line: { type: string }
    QuarantinedRows:
      type: object
      required: [rows, more]
      properties:
        rows: { type: array, items: { $ref: "#/components/schemas/QuarantinedRow" } }
        more: { type: boolean, description: "there are, or may be, earlier rows" }
    JobLogs:
      type: object
      required: [lines, warnings]
      properties:
        lines:
          type: array
          items:
            type: object
            required: [node, task, text]
            properties:
              node: { type: string }
              task: { type: string, description: "such as count.0, or leader" }
              time: { type: string, format: date-time, description: "absent, like level, in lines that a program wrote" }
              level: { type: string }
              text: { type: string }
        warnings: { type: array, items: { type: string } }
    DraftError:
      type: object
      required: [code, message]
      properties:
        code: { type: string }
        message: { type: string }
        next: { type: string }
        details: { type: object, additionalProperties: { type: string } }
        line: { type: integer, description: "from 1; absent, like column and length, if the error has no place" }
        column: { type: integer, description: "from 1, in code points" }
        length: { type: integer, description: "in code points" }
    DraftSource:
      type: object
      required: [name, aliases, columns]
      properties:
        name: { type: string, description: "a source, the call of a table function, or the name of a table" }
        aliases: { type: array, items: { type: string } }
        columns:
          type: array
          items:
            type: object
            required: [name, type]
            properties:
              name: { type: string }
              type: { type: string, description: "as DESCRIBE shows it" }
    Dashboard:
      type: object
      required: [name, document]
      properties:
        name: { type: string }
        document: { type: object, description: "only the web page interprets it" }
    Graph:
      type: object
      required: [nodes, edges]
      properties:
        nodes: { type: array, items: { $ref: "#/components/schemas/GraphNode" } }
        edges:
          type: array
          items: { type: object, required: [from, to], properties: { from: { type: string }, to: { type: string } } }
        fill_rows: { type: integer, description: "the rows that a pending change has read from the job's states" }
    GraphNode:
      type: object
      required: [id, name, kind]
      properties:
        id: { type: string, description: "unique; the edges refer to it" }
        name: { type: string }
        kind: { type: string, enum: [source, table, view, materialized view, sink, alert] }
        sql: { type: string, description: "the statement that defines it, as it was typed" }
        served: { type: boolean, description: "present if a query can read it" }
        columns: { type: array, items: { type: object }, description: "as in a Table" }
        status: { type: string, description: "as in the parts of a job" }
        error: { type: string, description: "why it has failed, is down or has stopped" }
        cause: { type: string, description: "why it has any other status" }
        rows: { type: integer, description: "if it is served, those that it has now; otherwise all that it has read or written; of an alert, its messages" }
        firing_keys: { type: integer, description: "of an alert: the keys that have fired and are not resolved" }
        rate: { type: number, description: "rows per second; of a view, changes" }
        lag_seconds: { type: number }
        behind_bytes: { type: integer, description: "input that it has yet to get" }
        rebuilding: { type: object, description: "the members from `status` on, of a new version that is being filled beside it" }
    DraftCheck:
      type: object
      required: [errors, warnings]
      properties:
        errors: { type: array, items: { $ref: "#/components/schemas/DraftError" } }
        warnings: { type: array, items: { type: string } }
        partial: { type: boolean, description: "present if the check needed a connection to another system, and the token is read-only" }
        serves_views: { type: boolean, description: "present if the script has a materialized view and does not end with a query, so its job serves views" }
        preview_only: { type: boolean, description: "present if the query is valid only on input that ends, so a submission would be refused; the last warning says why, and there are no stages" }
        sources: { type: array, description: "up to 16 that the text reads and whose columns can be found, also if there are errors", items: { $ref: "#/components/schemas/DraftSource" } }
        endless: { type: boolean, description: "this and the following fields are present only without errors" }
        columns: { type: array, items: { type: string }, description: "of the result, if they are fixed" }
        stages:
          type: array
          items:
            type: object
            properties:
              text: { type: string }
              stage: { type: integer, description: "the number of its tasks' stage in a cluster of one node" }
              kind: { type: string }
              shuffled: { type: boolean }
    Job:
      type: object
      required: [job, state, text, delivery, output, output_begin, submitted, seconds, tuples_in, tuples_out, bytes_in, bytes_total, rate, tasks, retries, duplicates_rejected]
      properties:
        job: { type: string, description: "the job's id, such as j12" }
        name: { type: string }
        outcome: { type: string, enum: [started, attached, resumed, finished], description: "only in the response to a submission or a resume: what it did" }
        warnings: { type: array, items: { type: string }, description: "only in the response to a request that changes the job: for example, that an identical job is running" }
        changes: { type: array, items: { type: string }, description: "only in the response to an update: what it changes" }
        changes_views: { type: boolean, description: "only in the response to an update: present if it changes the served views" }
        reads_history: { type: boolean, description: "only in the response to an update: present if new results read the earlier rows of a log" }
        backfilled_views: { type: array, items: { type: string }, description: "only in the response to an update: the views among those results, unless an input is replayed" }
        notices: { type: array, items: { type: string }, description: "only in the response to an update: how far back each backfill reaches" }
        failed_update: { type: string, description: "why the last update was given up, if it was" }
        facts:
          type: object
          description: "what the job's definition says, because `text` has at most 4,096 bytes. A job that began under release 0.5.0 or earlier may lack it"
          required: [sources, sinks]
          properties:
            digest: { type: string, description: "equal for jobs that differ at most in spacing and quoting" }
            sources: { type: array, items: { type: string }, description: "their schemes, each once" }
            sinks: { type: array, items: { type: string }, description: "their schemes, each once" }
            has_changing_rows: { type: boolean, description: "present if a source gives changes or a sink takes them" }
            follows_postgres: { type: boolean, description: "present if a source holds a replication slot" }
            branch_outputs: { type: array, items: { type: string }, description: "the sinks of its branches. After 512 bytes the list ends with `...`" }
            scripts: { type: array, items: { type: string }, description: "the scripts that its programs name, cut in the same way" }
            inferred_time: { type: string, description: "the ORDER BY of a window function that is taken for event time" }
        plan_file: { type: string, description: "the name in HyDFS of the plan that runs or can be resumed, if it has replaced the first" }
        changing: { type: boolean, description: "present while an update or a rescale has not taken effect yet" }
        partial: { type: boolean, description: "whether a finite job was drained before the end of its input" }
        submitted_by: { type: string, description: "the token that submitted the job, if one did" }
        sql: { type: string, description: "the first 1,000 bytes of the query from which `text` was compiled, if there is one" }
        resumable_until: { type: string, format: date-time, description: "present if the job has failed or was stopped, and its state is still kept" }
        state: { type: string, enum: [RUNNING, WAITING, DRAINING, FINISHED, FAILED, CANCELED] }
        reason: { type: string, description: "what a WAITING job is waiting for, the error of a FAILED job, or that a snapshot stopped the job" }
        text: { type: string, description: "the job as submitted" }
        warning: { type: string, description: "only in the response to a submission: a failure that this cluster would not survive" }
        delivery: { type: string, enum: [exactly-once, at-least-once] }
        sink: { type: string, description: "the connector of its output: hydfs or stream" }
        output: { type: string, description: "the stream or file that the job writes; a trailing slash means all files with this prefix" }
        endless: { type: boolean, description: "whether the source is endless" }
        lag_bytes: { type: integer, description: "for an endless job, the input that has not been processed yet" }
        wal_bytes: { type: integer, description: "the WAL that PostgreSQL keeps for the job's replication slots, also while it is stopped" }
        expiring_bytes: { type: integer, description: "the part of lag_bytes that has used up three quarters of its retention" }
        output_begin: { type: integer, description: "size of the output file at submission, where the job's output starts; 0 for several files" }
        submitted: { type: string, format: date-time }
        ended: { type: string, format: date-time }
        seconds: { type: number, description: "time from submission until the job ended, or until now" }
        tuples_in: { type: integer }
        tuples_out: { type: integer }
        bytes_in: { type: integer }
        bytes_total: { type: integer, description: "total size of the input" }
        rate: { type: number, description: "current input rate, in tuples per second" }
        tasks: { type: integer, description: "number of task processes" }
        retries: { type: integer, description: "number of task restarts" }
        duplicates_rejected: { type: integer, description: "number of duplicate epochs that were dropped" }
        watermark: { type: string, format: date-time, description: "for a running job in event time, the lowest watermark of its partitions; absent until each has one" }
        held_by:
          type: object
          description: "the partition that has the lowest watermark"
          properties:
            partition: { type: string }
            state: { type: string, enum: [reading, waiting, idle, disconnected] }
        late_rows: { type: integer, description: "for a job in event time, the rows that came too late for their window or join" }
        ahead_rows: { type: integer, description: "for a job in event time, the rows dated more than an hour ahead, which do not advance the watermark" }
        missing_numbers: { type: integer, description: "for a finished job, the lines that aggregates skipped for lack of a number, if any" }
        why: { $ref: "#/components/schemas/Diagnosis" }
        parts: { type: array, items: { $ref: "#/components/schemas/Part" }, description: "of a live job that serves views" }
    Part:
      type: object
      description: "a view, a source or a sink (docs/reference/details/isolation-status.md)"
      required: [kind, name, status]
      properties:
        kind: { type: string, enum: [view, source, sink] }
        name: { type: string }
        status: { type: string, enum: [unknown, reading, quiet, down, stopped, current, filling, behind, stale, failed] }
        cause: { type: string }
        lag_seconds: { type: number, description: "absent if it is not known" }
        missing_source: { type: string, description: "one of its sources that is down or has stopped" }
    Diagnosis:
      type: object
      description: "what holds the job back (docs/operating/why.md); absent if the leader runs an older release"
      required: [cause, severity, text, bottleneck]
      properties:
        cause: { type: string, enum: [keeping_up, no_input, rate_limit, starting, finished, stopped, slow_stage, hot_key, watermark, slow_storage, retries, full_disk, missing_node, meta_store, failed, server, row_error, stopped_table] }
        severity: { type: string, enum: [ok, warning, error] }
        text: { type: string, description: "one sentence" }
        next: { type: string, description: "what the user can do about it" }
        stage: { type: integer, description: "numbered as in Task; absent if the cause concerns the whole job" }
        bottleneck: { type: boolean, description: "whether the rest of the job waits for that stage" }
        subject: { type: string, description: "the key, partition, node, source or view that the cause names" }
    Tasks:
      type: object
      required: [tasks]
      properties: { tasks: { type: array, items: { $ref: "#/components/schemas/Task" } } }
    Task:
      type: object
      required: [job, stage, task, node, pid, operator, log, state, incarnation, rate, rate_out, busy, blocked, state_keys, state_bytes]
      properties:
        job: { type: string }
        stage: { type: integer, description: "numbered from 1; the sources are stage 0" }
        task: { type: integer, description: "numbered from 1" }
        node: { type: string }
        pid: { type: integer, description: "0 if not yet known" }
        operator: { type: string, description: "the stage as written in the job" }
        log: { type: string, description: "path relative to the node's log root" }
        state: { type: string, enum: [starting, running, finished, waiting] }
        incarnation: { type: integer }
        rate: { type: number, description: "current input rate, in tuples per second" }
        rate_out: { type: number, description: "current output rate, in tuples per second" }
        busy: { type: number, description: "fraction of the last second spent working, from 0 to 1" }
        blocked: { type: number, description: "fraction of the last second spent under backpressure" }
        state_keys: { type: integer, description: "number of keys in its state, as of its last epoch" }
        state_bytes: { type: integer, description: "size of its state" }
        address: { type: string, description: "where its process listens for the job's other tasks; empty if not known" }
    JobMetrics:
      type: object
      required: [job, rate_out, latency_seconds, lag_bytes, state_bytes, spilled_bytes, late_rows, quarantined_rows, stages, edges, rescales, history]
      properties:
        job: { $ref: "#/components/schemas/Job" }
        rate_out: { type: number, description: "tuples per second that reach the output" }
        latency_seconds: { type: [number, "null"], description: "the highest lag_seconds of its stages" }
        lag_bytes: { type: integer, description: "input that exists and has not been processed" }
        state_bytes: { type: integer }
        spilled_bytes: { type: integer }
        late_rows: { type: integer }
        quarantined_rows: { type: integer, description: "without the late rows" }
        rate_limit: { type: number, description: "tuples per second; present if the job has --rate" }
        scaling:
          type: object
          description: present if the job autoscales
          required: [policy, dry_run]
          properties:
            policy: { enum: [marks, busy] }
            low: { type: integer, description: "LW, in tuples per second and task" }
            high: { type: integer, description: "HW, in tuples per second and task" }
            dry_run: { type: boolean }
        stages: { type: array, items: { $ref: "#/components/schemas/StageMetrics" } }
        edges:
          type: array
          description: "two edges can join the same stages, as before a join"
          items:
            type: object
            required: [from, to, routing, quarantine, tuples, bytes, rate, byte_rate]
            properties:
              from: { type: integer }
              to: { type: integer }
              routing: { enum: [one, hash, rotate, spread] }
              quarantine: { type: boolean, description: "it carries refused lines and late rows" }
              tuples: { type: integer }
              bytes: { type: integer }
              rate: { type: number }
              byte_rate: { type: number }
        rescales:
          type: array
          description: "the last 100, oldest first"
          items:
            type: object
            required: [time, stage, from, to, reason, dry_run]
            properties:
              time: { type: string, format: date-time }
              stage: { type: integer }
              from: { type: integer, description: "tasks before" }
              to: { type: integer, description: "tasks after" }
              reason: { type: string }
              dry_run: { type: boolean, description: "the stage has kept its tasks" }
        history:
          type: object
          description: "columns of equal length, with a point for each second; null means unknown"
          required: [time, rate, rate_out, lag_bytes, watermark, latency_seconds, state_bytes, stages]
          properties:
            time: { $ref: "#/components/schemas/Series", description: "Unix time" }
            rate: { $ref: "#/components/schemas/Series" }
            rate_out: { $ref: "#/components/schemas/Series" }
            lag_bytes: { $ref: "#/components/schemas/Series" }
            watermark: { $ref: "#/components/schemas/Series", description: "Unix time" }
            latency_seconds: { $ref: "#/components/schemas/Series" }
            state_bytes: { $ref: "#/components/schemas/Series" }
            stages:
              type: array
              items:
                type: object
                required: [stage, tasks, rate, busy]
                properties:
                  stage: { type: integer }
                  tasks: { $ref: "#/components/schemas/Series" }
                  rate: { $ref: "#/components/schemas/Series", description: "of the whole stage" }
                  busy: { $ref: "#/components/schemas/Series" }
    Series: { type: array, items: { type: [number, "null"] } }
    StageMetrics:
      type: object
      description: "counts include input that is processed again after a restart; rates are per second"
      required: [stage, operator, role, tasks, task_states, rescalable, tuples_in, tuples_out, bytes_in, bytes_out, rate, rate_out]
      properties:
        stage: { type: integer, description: "numbered as in Task" }
        operator: { type: string }
        role: { enum: [source, stage, quarantine] }
        source: { type: string, description: "in stage 0: what the job reads" }
        output: { type: string, description: "present if the stage writes the job's result" }
        tasks: { type: integer }
        task_states: { type: object, description: "the number of tasks that are running, starting, waiting and finished; all 0 once the job has ended" }
        rescalable: { type: boolean }
        min_tasks: { type: integer, description: "present if the stage autoscales" }
        max_tasks: { type: integer }
        tuples_in: { type: integer }
        tuples_out: { type: integer, description: "before an aggregate, each combined key counts as one tuple" }
        bytes_in: { type: integer }
        bytes_out: { type: integer }
        rate: { type: number }
        rate_out: { type: number }
        byte_rate: { type: number }
        byte_rate_out: { type: number }
        busy: { type: number, description: "the mean fraction of time that its tasks work" }
        blocked: { type: number, description: "the mean fraction of time under backpressure" }
        max_busy: { type: number, description: "of its busiest task" }
        max_blocked: { type: number }
        commits: { type: integer, description: "epochs that its tasks have committed" }
        commit_seconds: { type: [number, "null"], description: "from the end of an epoch's input to its commit, in its slowest task" }
        lag_seconds: { type: [number, "null"], description: "how far its slowest task is behind the sources; null while no epoch passes" }
        restarts: { type: integer }
        retries: { type: integer, description: "failed attempts of its program" }
        state_keys: { type: integer }
        state_bytes: { type: integer }
        spilled_bytes: { type: integer }
        late_rows: { type: integer }
        quarantined_rows: { type: integer }
    Node:
      type: object
      required: [name, id, uuid, address, state, generation, refutation, updated]
      properties:
        name: { type: string }
        id: { type: string, description: "address, port and generation: 127.0.0.1:7001#3" }
        uuid: { type: string }
        address: { type: string }
        state: { enum: [alive, suspect, failed, left] }
        generation: { type: integer }
        refutation: { type: integer }
        updated: { type: string, format: date-time, description: "time of the last change known to the responding node" }
        presence: { enum: [out, joining, in, leaving], description: "present only for the responding node" }
    Suspicion:
      type: object
      required: [node, id, since, outcome]
      properties:
        node: { type: string }
        id: { type: string }
        since: { type: string, format: date-time }
        until: { type: string, format: date-time }
        outcome: { enum: [suspected, refuted, failed, left] }
    Event:
      type: object
      required: [sequence, time, kind, node, id, detail]
      properties:
        sequence: { type: integer }
        time: { type: string, format: date-time }
        kind: { enum: [join, leave, suspect, refute, fail, replace, forget, reborn, switch, drop, duplicate] }
        node: { type: string }
        id: { type: string }
        detail: { type: string }
    Protocol:
      type: object
      required: [mode, suspicion]
      properties:
        mode: { enum: [gossip, ping] }
        suspicion: { type: boolean }
    Spread:
      description: "Sent when all live nodes have stored the change, or after 30 s."
      type: object
      required: [confirmed, missing]
      properties:
        confirmed: { type: array, items: { type: string } }
        missing: { type: array, items: { type: string } }
        name: { type: string }
        read_only: { type: boolean }
        token: { type: string }
        key: { type: string, description: the new key's fingerprint }
    Drop:
      type: object
      required: [fraction]
      properties:
        fraction: { type: number, minimum: 0, maximum: 1 }
        all: { type: boolean, description: "apply to every node" }
    MetaStore:
      type: object
      required: [store, at]
      properties:
        store: { enum: [embedded, etcd] }
        at: { type: array, items: { type: string }, description: "the node that hosts it, or the etcd members" }
    Status:
      type: object
      required: [node, version, pid, started, folder, meta, nodes, protocol, drop, warnings]
      properties:
        node: { $ref: "#/components/schemas/Node" }
        version: { type: string }
        pid: { type: integer }
        started: { type: string, format: date-time }
        folder: { type: string }
        sql: { type: string, description: The address for clients of PostgreSQL. It is absent if the node has none. }
        meta: { $ref: "#/components/schemas/MetaStore" }
        nodes: { type: object, description: "number of nodes in each state: alive, suspect, failed, left" }
        protocol: { $ref: "#/components/schemas/Protocol" }
        drop: { type: number }
        warnings: { type: array, items: { type: string } }
        failed_jobs:
          type: array
          description: "the newest 100 that are neither resumed nor removed, oldest first"
          items:
            type: object
            required: [job, reason, ended]
            properties:
              job: { type: string }
              name: { type: string }
              reason: { type: string }
              ended: { type: string, format: date-time }
        files: { $ref: "#/components/schemas/FilesHealth" }
    FilesHealth:
      type: object
      description: "health of the file system, as reported by the nodes that responded within 2 s"
      required: [copies, groups, unwell, copy_bytes, copy_bytes_per_s, disks]
      properties:
        copies: { type: integer, description: "replicas that each file should have" }
        groups: { type: integer, description: "placement groups in use" }
        unwell:
          type: array
          description: "groups with too few replicas, or with a replica in doubt"
          items:
            type: object
            required: [group, replicas, in_doubt, copy_bytes, waits_for]
            properties:
              group: { type: integer }
              replicas: { type: integer, description: "number of live, intact replicas" }
              in_doubt: { type: array, items: { type: string }, description: "nodes whose replica counts as lost until it is repaired" }
              copy_bytes: { type: integer, description: "left to copy" }
              waits_for: { type: string, description: "why it is not fully replicated" }
        copy_bytes: { type: integer, description: "left to copy, in all groups" }
        copy_bytes_per_s: { type: integer }
        copy_seconds: { type: integer, description: "estimated time to finish copying at the current rate" }
        disks:
          type: array
          items:
            type: object
            required: [node, scrubbed_percent, bad_records]
            properties:
              node: { type: string }
              bytes: { type: integer }
              free_bytes: { type: integer }
              forbids: { type: string, description: "what a full disk rejects: new files, or new files and appends" }
              scrubbed_percent: { type: integer, description: "progress of the current scrub" }
              bad_records: { type: integer, description: "damaged records found since the node started; they are repaired from other replicas" }
        silent: { type: array, items: { type: string }, description: "nodes that did not respond" }
    StreamSettings:
      type: object
      properties:
        keep:
          description: 'an age ("7d"), a size ("10GB"), a list of both, or "forever"'
          oneOf: [{ type: string }, { type: array, items: { type: string } }]
        partitions: { type: integer, minimum: 1, maximum: 64, default: 1, description: "only when the stream is created" }
    Stream:
      type: object
      required: [name]
      properties:
        name: { type: string }
        id: { type: string, description: "a stream that is created again gets a new id" }
        keep: { type: string, description: "the retention in readable form" }
        keep_seconds: { type: number }
        keep_bytes: { type: integer }
        lines: { type: integer, description: "retained" }
        bytes: { type: integer, description: "retained" }
        first_offset: { type: integer }
        end_offset: { type: integer }
        lines_appended: { type: integer, description: "since the stream was created" }
        oldest: { type: string, format: date-time, description: "append time of the first retained line" }
        newest: { type: string, format: date-time }
        replicas: { type: array, items: { type: string }, description: "in a listing: the nodes that store it" }
        partitions:
          type: array
          description: only if it has several; its own offsets are then their sums
          items:
            type: object
            properties: { lines: { type: integer }, first_offset: { type: integer }, end_offset: { type: integer } }
        writers:
          type: array
          description: the 256 most recent ones
          items:
            type: object
            required: [name, last_append]
            properties:
              name: { type: string }
              last_append: { type: string, format: date-time }
              watermark: { type: string, format: date-time }
        error: { $ref: "#/components/schemas/Problem", description: "in a listing, replaces all fields except the name" }
    GrepLine:
      type: object
      required: [node, line]
      properties:
        node: { type: string }
        line: { type: string, description: "NODE:FILE:LINE, as it is printed" }
    GrepSummary:
      type: object
      description: "summary for one node, or for the whole query"
      required: [matches]
      properties:
        node: { type: string }
        matches: { type: integer, description: "lines that match" }
        problem: { type: string, description: "empty, or why the node's result is incomplete; in the final summary, why nothing was searched" }
        end: { type: boolean }
        partial: { type: boolean, description: "whether any node's result is missing or incomplete" }
        exit_code: { type: integer, description: "0 match, 1 no match, 2 error, 11 partial result" }
    Problem:
      type: object
      required: [title, status, detail]
      properties:
        type: { type: string }
        title: { type: string }
        status: { type: integer }
        detail: { type: string }
        code: { type: string, description: "an error code such as RS1223; see rainstorm explain" }
        details: { type: object, description: "where, next, ..." }
