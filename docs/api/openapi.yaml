openapi: 3.1.0
info:
  title: RainStorm, a node
  version: 1.0.0
  description: >-
    What the commands, and whoever else, asks of a running node. Over the Unix socket `api.sock` in the node's folder
    processes of the same user need no token; over TCP each request but /healthz carries the token of the cluster's
    folder, or a person's. A read-only token may use GET, HEAD, /api/v1/grep and the reading requests of /api/v1/storage. Beyond loopback the connection is
    TLS 1.3 with a pre-shared key that is derived from the token (docs/design/0034-real-machines.md).
    A foreign Host or Origin is refused. Bodies have at most 64 KiB, pieces
    of uploads and storage requests 1 MiB, lines for a stream 8 MiB, heads 8 KiB. Errors are
    application/problem+json. Fields are only added. The code is src/api/routes.cc; a test holds this page against
    it. Every GET route also answers HEAD, with the same headers and no body. `Expect: 100-continue` is answered at
    once, and an HTTP/1.0 request needs no Host.
servers:
  - url: http://localhost
security:
  - token: []
paths:
  /healthz:
    get:
      summary: The node's loop turns. Needs no token.
      security: []
      responses:
        "200": { description: "ok", content: { text/plain: { schema: { type: string } } } }
  /metrics:
    get:
      summary: All metrics of this moment, as OpenMetrics text.
      responses:
        "200": { description: values, content: { application/openmetrics-text: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/node:
    get:
      summary: This node, as itself sees it.
      responses:
        "200": { description: the node, content: { application/json: { schema: { $ref: "#/components/schemas/Node" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/nodes:
    get:
      summary: All nodes that this one knows, itself too. What it believes is a hint, and may be late.
      responses:
        "200":
          description: the list
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties: { nodes: { type: array, items: { $ref: "#/components/schemas/Node" } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/nodes/events:
    get:
      summary: Each join, leave, suspect, refute, fail, switch and drop from now on, as server-sent events.
      description: >-
        `id` is the number of the event, `event` its kind, `data` an Event. A reader that comes back hands in the last
        number it saw, as the parameter or as the header Last-Event-ID. Only the newest events are kept: an event `gap`
        tells how many are missing. A comment comes when nothing else came for 2 s.
      parameters:
        - { name: after, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: events, content: { text/event-stream: { schema: { $ref: "#/components/schemas/Event" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/suspects:
    get:
      summary: Who is suspected now; with `all` each suspicion since the start.
      parameters:
        - { name: all, in: query, schema: { type: boolean }, allowEmptyValue: true }
      responses:
        "200":
          description: suspicions, the oldest first
          content:
            application/json:
              schema:
                type: object
                required: [suspects]
                properties: { suspects: { type: array, items: { $ref: "#/components/schemas/Suspicion" } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/join:
    post:
      summary: Enter the cluster, with a new id. Done when the presence of /api/v1/node is "in".
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                seeds: { type: array, items: { type: string }, description: "endpoints; else the configured ones" }
      responses:
        "202": { description: begun, content: { application/json: { schema: { $ref: "#/components/schemas/Node" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/meta/recover:
    post:
      summary: Refill an empty or restored meta store from the nodes' copies. The warnings of /api/v1/status say what it waits for.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                without: { type: array, items: { type: string }, description: "nodes that are gone for good" }
      responses:
        "202":
          description: begun
          content:
            application/json:
              schema: { type: object, required: [without], properties: { without: { type: array, items: { type: string } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/leave:
    post:
      summary: Leave the cluster; the process goes on, and can join again. Done when the presence of /api/v1/node is "out".
      responses:
        "202": { description: begun, content: { application/json: { schema: { $ref: "#/components/schemas/Node" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/protocol:
    get:
      summary: The protocol of failure detection.
      responses:
        "200": { description: the pair, content: { application/json: { schema: { $ref: "#/components/schemas/Protocol" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Switch the whole cluster; nodes that are away learn it when they are back.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/Protocol" } } }
      responses:
        "200": { description: the pair, content: { application/json: { schema: { $ref: "#/components/schemas/Protocol" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/tokens:
    get:
      summary: The tokens of people, without their secrets.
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
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Create a token. Only this answer contains it.
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [name], properties: { name: { type: string }, read_only: { type: boolean } } }
      responses:
        "200": { description: done, content: { application/json: { schema: { $ref: "#/components/schemas/Spread" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/tokens/{name}:
    delete:
      summary: Revoke a token, and end its streams.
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
      summary: The API address and version of each node; empty where they are not known.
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
      summary: The fraction of received datagrams that this node throws away.
      responses:
        "200": { description: the fraction, content: { application/json: { schema: { $ref: "#/components/schemas/Drop" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Set it, here or on all nodes.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/Drop" } } }
      responses:
        "200": { description: the fraction, content: { application/json: { schema: { $ref: "#/components/schemas/Drop" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/status:
    get:
      summary: What a person wants to know first.
      responses:
        "200": { description: status, content: { application/json: { schema: { $ref: "#/components/schemas/Status" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/config:
    get:
      summary: Each value of the configuration, and where it came from. No secrets.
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
      summary: The program grep over the logs of all nodes, streamed while it runs.
      description: >-
        A reader that leaves ends the remote greps. As application/jsonl (the default) each line is a GrepLine or a
        GrepSummary; bytes that are no UTF-8 are replaced there, and a line of more than 8 KiB comes in several.
        application/x-rainstorm-frames, asked for by the header Accept, has the exact bytes: frames of a kind ('o': what
        is printed, whole lines but for very long ones; 's': a GrepSummary), a length (4 bytes, the highest first), and
        that many bytes. When nothing else came for 2 s there is an empty line, or an empty frame.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [arguments]
              properties:
                arguments: { type: array, maxItems: 100, items: { type: string }, description: "options of grep and the pattern" }
                files: { type: string, description: "a pattern below the log root of each node" }
                nodes: { type: array, maxItems: 100, items: { type: string }, description: "whose lines are printed" }
      responses:
        "200":
          description: lines, then one summary for each node and one for all
          content:
            application/jsonl: { schema: { $ref: "#/components/schemas/GrepLine" } }
            application/x-rainstorm-frames: { schema: { type: string } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/logs:
    get:
      summary: The newest lines of this node's log, and with `follow` each further one as it is written.
      description: >-
        application/x-rainstorm-frames, asked for by the header Accept, has the lines in frames as a log query's answer
        does, and an empty frame when nothing else came for 2 s.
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
      summary: The files of the cluster, or those that this node stores.
      description: >-
        An object a line, as they come, and a last one with `end`. A line with `problem` tells what is missing. An empty
        line only tells that the node lives. An error that comes late stands in the last line.
      parameters:
        - { name: prefix, in: query, description: "names that begin so, in byte order", schema: { type: string } }
        - { name: store, in: query, description: "what this node stores; not with prefix", schema: { type: boolean }, allowEmptyValue: true }
      responses:
        "200": { description: rows, content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/File" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}:
    get:
      summary: One file, and who actually stores it now.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, slashes too (%2F)", schema: { type: string } }
      responses:
        "200": { description: the file, content: { application/json: { schema: { $ref: "#/components/schemas/File" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: Remove it. The answer tells what it was.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, slashes too (%2F)", schema: { type: string } }
      responses:
        "200": { description: the file, content: { application/json: { schema: { $ref: "#/components/schemas/File" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}/merge:
    post:
      summary: Make all replicas identical; the row comes when they are.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, slashes too (%2F)", schema: { type: string } }
      responses:
        "200": { description: "one row, and the end", content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/File" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}/settle:
    post:
      summary: Abort an upload unless it was written, and say which. The answer is final, and any node gives it for a day.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, slashes too (%2F)", schema: { type: string } }
      requestBody:
        required: true
        content: { application/json: { schema: { type: object, required: [ticket], properties: { ticket: { type: string } } } } }
      responses:
        "200": { description: the outcome, content: { application/json: { schema: { type: object, required: [name, written], properties: { name: { type: string }, written: { type: boolean } } } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/files/{name}/content:
    get:
      summary: Its bytes, or a range of them.
      description: >-
        With `Accept: application/x-rainstorm-frames` a frame is a kind (a letter), the length of what follows as four
        bytes, the highest first, and that. First comes `s` with a ContentHead, then `o` with bytes (none: the node
        lives), last `s` with a ContentEnd: without it, or with an `error` in it, the answer is not whole. Otherwise the
        bytes come raw; the headers X-Rainstorm-File, -Size, -From and -Length tell what comes, and where something goes
        wrong the answer breaks off without HTTP's own end.
      parameters:
        - { name: name, in: path, required: true, description: "percent-encoded, slashes too (%2F)", schema: { type: string } }
        - { name: from, in: query, description: "the first byte, from 0", schema: { type: integer, minimum: 0 } }
        - { name: last, in: query, description: "so many bytes before the end, instead of from", schema: { type: integer, minimum: 0 } }
        - { name: length, in: query, description: "at most so many", schema: { type: integer, minimum: 0 } }
        - { name: replica, in: query, description: "a node: the raw bytes of its replica", schema: { type: string } }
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
      summary: Begin a create or an append. Pieces follow, and a commit; without one nothing is appended.
      description: >-
        An upload of which nothing is heard for 60 s is forgotten. A node serves 1,024 at once, 32 of them longer than
        64 KiB; beyond that this request, or a piece, gets RS1311 and may be repeated. `piece_bytes` of
        the answer is the most that a piece may have.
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
                ticket: { type: string, description: "resume this upload, which any node may have begun, with the same bytes" }
                from: { type: integer, description: "with a ticket: bytes that are not sent again; a multiple of 1 MiB, at most those that were safe before the commit. Pieces, counts and checksum start anew there" }
      responses:
        "201": { description: "send pieces", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "202": { description: "not known yet whether it can be done; pieces may come", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/{id}:
    get:
      summary: How far it is.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: the upload, content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        default: { $ref: "#/components/responses/Problem" }
    delete:
      summary: End it. Unless its commit was under way nothing is appended.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: as it was, content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/{id}/{piece}:
    put:
      summary: The next piece. The last one may be sent again.
      parameters:
        - { name: id, in: path, required: true, schema: { type: string } }
        - { name: piece, in: path, required: true, description: "from 1", schema: { type: integer, minimum: 1 } }
      requestBody:
        required: true
        content: { application/octet-stream: { schema: { type: string, format: binary } } }
      responses:
        "200": { description: taken, content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "202": { description: "not taken, the one before is not through yet: send it again", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/uploads/{id}/commit:
    post:
      summary: Make visible what came. May be asked again.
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
                crc32c: { type: string, description: "of all bytes, hexadecimal" }
      responses:
        "200": { description: done, content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        "202": { description: "under way: ask again", content: { application/json: { schema: { $ref: "#/components/schemas/Upload" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/storage:
    post:
      summary: One request of the storage protocol (docs/formats/storage.md), with which jobs and commands read and write.
      description: A read-only token may send Stat, Read, WatchStream and WatchFiles.
      requestBody:
        required: true
        content: { application/octet-stream: { schema: { type: string, format: binary } } }
      responses:
        "200": { description: "the encoded reply or error", content: { application/octet-stream: { schema: { type: string, format: binary } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/streams:
    get:
      summary: All streams, by name.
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
      summary: One stream, with its most recent writers.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: the stream, content: { application/json: { schema: { $ref: "#/components/schemas/Stream" } } } }
        default: { $ref: "#/components/responses/Problem" }
    put:
      summary: Create a stream. Without a body it keeps its lines for 7 days.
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
        "200": { description: what the stream was, content: { application/json: { schema: { $ref: "#/components/schemas/Stream" } } } }
        default: { $ref: "#/components/responses/Problem" }
    post:
      summary: Append lines, all or none. Answers when they are durable.
      description: >-
        The Content-Type does not matter. A missing last newline is added. gzip is recognized by Content-Encoding or by
        its first bytes. The body has at most 8 MiB, and 32 MiB after decompression. With the header Idempotency-Key (at
        most 1,024 bytes), a repeat at any node gets the first answer for 24 hours, while the key is among the stream's
        latest 100,000. After 429, 503, 504 or a broken connection, repeat the request with the same key.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: producer, in: query, description: "names the writer, and with log the partition", schema: { type: string, default: http } }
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
                  offset: { type: integer, description: "of the first line" }
                  bytes: { type: integer }
                  lines: { type: integer }
        "404": { $ref: "#/components/responses/Problem", description: "there is no such stream" }
        "409": { $ref: "#/components/responses/Problem", description: "the key was used with another body" }
        "413": { $ref: "#/components/responses/Problem", description: "the body is too large" }
        "415": { $ref: "#/components/responses/Problem", description: "another Content-Encoding than gzip" }
        "429": { $ref: "#/components/responses/Problem", description: "back-pressure or a full disk; has Retry-After" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/streams/{name}/lines:
    get:
      summary: The lines of a stream, up to its present end or without end.
      description: >-
        X-Rainstorm-From is the offset of the first byte, and X-Rainstorm-Stream the stream's id. If retention overtakes
        the reader or the stream is removed, the connection breaks without the last chunk.
      parameters:
        - { name: name, in: path, required: true, schema: { type: string } }
        - { name: from, in: query, description: "oldest, latest, an ISO 8601 time, or an age such as 10m", schema: { type: string, default: oldest } }
        - { name: offset, in: query, description: "instead of from: resume at this byte", schema: { type: integer, minimum: 0 } }
        - { name: follow, in: query, schema: { type: boolean } }
      responses:
        "200": { description: lines, content: { text/plain: { schema: { type: string } } } }
        "409": { $ref: "#/components/responses/Problem", description: "retention has deleted the offset" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/check:
    get:
      summary: Compare all replicas byte by byte. A row for each sound file, a problem for each other.
      parameters:
        - { name: prefix, in: query, schema: { type: string } }
      responses:
        "200": { description: rows, content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/File" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/usage:
    get:
      summary: How much each node stores.
      parameters:
        - { name: prefix, in: query, schema: { type: string } }
      responses:
        "200": { description: rows, content: { application/jsonl: { schema: { oneOf: [{ $ref: "#/components/schemas/Usage" }, { $ref: "#/components/schemas/FileProblem" }, { $ref: "#/components/schemas/FileEnd" }] } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/ring:
    get:
      summary: The members, in the order of the ring on which files are placed.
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
      summary: The jobs of the cluster, the oldest first. Those that ended are listed for a week.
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
      summary: Run a job on the cluster. It goes on whatever becomes of the client and of this node.
      description: >-
        Sources, the sink and programs are files of the cluster, which are there before. A job without a sink gets an
        output of its own, named in the answer. When no answer comes, the list of jobs tells whether it runs.
      requestBody:
        required: true
        content: { application/json: { schema: { $ref: "#/components/schemas/JobRequest" } } }
      responses:
        "201": { description: "it runs", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}:
    get:
      summary: One job.
      parameters:
        - { name: job, in: path, required: true, schema: { type: string } }
      responses:
        "200": { description: the job, content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/stop:
    post:
      summary: End a job, at once or when all that it took in is written. What stands in its output stays.
      parameters:
        - { name: job, in: path, required: true, schema: { type: string } }
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties: { drain: { type: boolean, description: "take nothing more in, and write what was taken in" } }
      responses:
        "200": { description: "the job, which may still drain", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/jobs/{job}/rescale:
    post:
      summary: Give stages of a running job other numbers of tasks, all at once. The job drains, and goes on with its state.
      parameters:
        - { name: job, in: path, required: true, schema: { type: string } }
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
                      stage: { type: integer, minimum: 1, description: "as the list of tasks numbers them" }
                      tasks: { type: integer, minimum: 1, maximum: 1024 }
      responses:
        "200": { description: "the job, which changes soon", content: { application/json: { schema: { $ref: "#/components/schemas/Job" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        "409": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
  /api/v1/tasks:
    get:
      summary: The tasks of all jobs that run, or of one job.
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
      summary: Move the tasks of a node to others. It gets none until it is restarted. /api/v1/tasks shows when they have moved.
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
      summary: Kill the process of a task, as a crash would. It is replaced, and the result stays the same.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [node, pid]
              properties: { node: { type: string }, pid: { type: integer, minimum: 2 } }
      responses:
        "200": { description: what ran in it, content: { application/json: { schema: { $ref: "#/components/schemas/Tasks" } } } }
        "404": { $ref: "#/components/responses/Problem" }
        default: { $ref: "#/components/responses/Problem" }
components:
  securitySchemes:
    token: { type: http, scheme: bearer }
  responses:
    Problem:
      description: what went wrong
      content: { application/problem+json: { schema: { $ref: "#/components/schemas/Problem" } } }
  schemas:
    File:
      type: object
      required: [name, id, ring_id, size, appends]
      properties:
        name: { type: string }
        id: { type: string, description: "drawn by its creator: another file of the same name has another" }
        ring_id: { type: string, description: "of its group's point, 16 hexadecimal digits" }
        size: { type: integer }
        appends: { type: integer, description: "1: it was created only" }
        replicas: { type: array, description: "who stores it now, as those nodes say; not in a list", items: { $ref: "#/components/schemas/Replica" } }
        problems: { type: array, description: "who did not answer", items: { $ref: "#/components/schemas/FileProblem" } }
    Replica:
      type: object
      required: [node, address, ring_id, bytes]
      properties: { node: { type: string }, address: { type: string }, ring_id: { type: string, description: "of the node" }, bytes: { type: integer } }
    FileProblem:
      type: object
      required: [problem]
      properties: { problem: { type: string }, node: { type: string }, name: { type: string, description: "of the file" } }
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
        length: { type: integer, description: "of what comes; none: it is followed" }
    ContentEnd:
      type: object
      required: [end, bytes, crc32c]
      properties: { end: { type: boolean }, bytes: { type: integer }, crc32c: { type: string }, error: { $ref: "#/components/schemas/Problem" } }
    Upload:
      type: object
      required: [upload, phase, piece_bytes, pieces, bytes, safe_bytes]
      properties:
        upload: { type: string }
        ticket: { type: string, description: "once it is open: resumes or settles the upload at any node" }
        phase: { type: string, enum: [opening, writing, committing, done, failed] }
        piece_bytes: { type: integer }
        pieces: { type: integer, description: "that came" }
        bytes: { type: integer }
        safe_bytes: { type: integer, description: "durable on the replicas; invisible until it is done" }
        primary: { type: string, description: "the node that orders the file's appends: through it bytes have the shortest way" }
        offset: { type: integer, description: "when done: where it stands in the file. `file` has the size behind it, and the members of its group as replicas" }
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
      type: object
      required: [text]
      properties:
        text: { type: string, description: "SOURCE | STAGE | ... > SINK, over hydfs:" }
        typed: { type: string, description: "what lists show instead of it: the job before its local files were uploaded" }
        classic: { type: boolean, default: false, description: "no chaining, a shuffle by key between all stages, running values, one output for all last tasks" }
        exactly_once: { type: boolean, default: true }
        emit_changes: { type: boolean, default: false, description: "of keyed results a line for each change" }
        rate: { type: number, minimum: 0, default: 0, description: "tuples a second of the whole job; 0: as fast as possible" }
        marks: { type: array, minItems: 2, maxItems: 2, items: { type: integer, minimum: 0 }, description: "between how many tuples a second each task is kept, by the number of tasks: in stages with a range of tasks, and in all stages of a classic job" }
        dry_run: { type: boolean, default: false, description: "stages that would change stay as they are, and the log of the leader says what would be" }
        quarantine: { type: boolean, default: false, description: "bad lines go into the file .jobs/ID/quarantine, and the job goes on" }
        max_line_bytes: { type: integer, minimum: 0, maximum: 16777216, description: "the longest line; 0: 1 MiB" }
        batch_timeout_ms: { type: integer, minimum: 0, description: "how long a program may take for a batch; 0: until it has used no CPU time for 10 minutes" }
        program_memory_bytes: { type: integer, minimum: 0, description: "of a program with all that it forks; 0: half of its machine's" }
        program_processes: { type: integer, minimum: 0, description: "processes and threads of a program; 0: 4096" }
        programs:
          type: array
          items:
            type: object
            required: [argv0, file, hash]
            properties:
              argv0: { type: string, description: "as it stands in the job" }
              file: { type: string, description: "the file of the cluster with its content" }
              hash: { type: string, description: "XXH3-64 of its content, hexadecimal" }
    Job:
      type: object
      required: [job, state, text, delivery, output, output_begin, submitted, seconds, tuples_in, tuples_out, bytes_in, bytes_total, rate, tasks, retries, duplicates_rejected]
      properties:
        job: { type: string, description: "its id: j12" }
        state: { type: string, enum: [RUNNING, WAITING, DRAINING, FINISHED, FAILED, CANCELED] }
        reason: { type: string, description: "WAITING: for what; FAILED: the error" }
        text: { type: string, description: "as it was submitted" }
        warning: { type: string, description: "in the answer to a submission: a failure that this cluster would not survive" }
        delivery: { type: string, enum: [exactly-once, at-least-once] }
        sink: { type: string, description: "the connector of its output: hydfs or stream" }
        output: { type: string, description: "the stream or file that it writes; with a slash at its end, all files that begin so" }
        endless: { type: boolean, description: "its source never ends" }
        lag_bytes: { type: integer, description: "of an endless job: input that exists and has not been processed" }
        expiring_bytes: { type: integer, description: "the part of lag_bytes that has used up three quarters of its retention" }
        output_begin: { type: integer, description: "the size of that file at submission: the job's own bytes stand behind it; 0 for several files" }
        submitted: { type: string, format: date-time }
        ended: { type: string, format: date-time }
        seconds: { type: number, description: "from its submission to its end, or until now" }
        tuples_in: { type: integer }
        tuples_out: { type: integer }
        bytes_in: { type: integer }
        bytes_total: { type: integer, description: "of its input" }
        rate: { type: number, description: "tuples a second that its sources read now" }
        tasks: { type: integer, description: "processes" }
        retries: { type: integer, description: "tasks that were started again" }
        duplicates_rejected: { type: integer, description: "epochs that came again and were dropped" }
        missing_numbers: { type: integer, description: "of a finished job: lines that aggregates left out, if any" }
    Tasks:
      type: object
      required: [tasks]
      properties: { tasks: { type: array, items: { $ref: "#/components/schemas/Task" } } }
    Task:
      type: object
      required: [job, stage, task, node, pid, operator, log, state, incarnation, rate, rate_out, busy, blocked, state_keys, state_bytes]
      properties:
        job: { type: string }
        stage: { type: integer, description: "from 1; the sources are stage 0" }
        task: { type: integer, description: "from 1" }
        node: { type: string }
        pid: { type: integer, description: "0: it is not known yet" }
        operator: { type: string, description: "as it was typed" }
        log: { type: string, description: "below the log root of its node" }
        state: { type: string, enum: [starting, running, finished, waiting] }
        incarnation: { type: integer }
        rate: { type: number, description: "tuples a second that it takes in now" }
        rate_out: { type: number, description: "tuples a second that it passes on now" }
        busy: { type: number, description: "share of the last second in which it worked: 0 to 1" }
        blocked: { type: number, description: "share of the last second in which it waited because a receiver had no room" }
        state_keys: { type: integer, description: "that it keeps, as of its last epoch" }
        state_bytes: { type: integer, description: "of them" }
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
        updated: { type: string, format: date-time, description: "the last change that the answering node heard of" }
        presence: { enum: [out, joining, in, leaving], description: "of the answering node itself alone" }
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
      description: Comes when all living nodes have the change on disk, or after 30 s.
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
        all: { type: boolean, description: "on every node, not on this one alone" }
    MetaStore:
      type: object
      required: [store, at]
      properties:
        store: { enum: [embedded, etcd] }
        at: { type: array, items: { type: string }, description: "the node that keeps it, or the members of the etcd" }
    Status:
      type: object
      required: [node, version, pid, started, folder, meta, nodes, protocol, drop, warnings]
      properties:
        node: { $ref: "#/components/schemas/Node" }
        version: { type: string }
        pid: { type: integer }
        started: { type: string, format: date-time }
        folder: { type: string }
        meta: { $ref: "#/components/schemas/MetaStore" }
        nodes: { type: object, description: "how many are alive, suspect, failed, left" }
        protocol: { $ref: "#/components/schemas/Protocol" }
        drop: { type: number }
        warnings: { type: array, items: { type: string } }
        files: { $ref: "#/components/schemas/FilesHealth" }
    FilesHealth:
      type: object
      description: of the file system, as the nodes say that answered within 2 s
      required: [copies, groups, unwell, copy_bytes, copy_bytes_per_s, disks]
      properties:
        copies: { type: integer, description: "replicas that each file should have" }
        groups: { type: integer, description: "placement groups in use" }
        unwell:
          type: array
          description: groups with fewer replicas, or one in doubt
          items:
            type: object
            required: [group, replicas, in_doubt, copy_bytes, waits_for]
            properties:
              group: { type: integer }
              replicas: { type: integer, description: "that are alive and sound" }
              in_doubt: { type: array, items: { type: string }, description: "nodes whose replica counts as lost until it is mended" }
              copy_bytes: { type: integer, description: "left to copy" }
              waits_for: { type: string, description: "why it is not whole" }
        copy_bytes: { type: integer, description: "left to copy, of all groups" }
        copy_bytes_per_s: { type: integer }
        copy_seconds: { type: integer, description: "until all is copied, at this rate" }
        disks:
          type: array
          items:
            type: object
            required: [node, scrubbed_percent, bad_records]
            properties:
              node: { type: string }
              bytes: { type: integer }
              free_bytes: { type: integer }
              forbids: { type: string, description: "of a full disk: new files, or new files and appends" }
              scrubbed_percent: { type: integer, description: "of the present round" }
              bad_records: { type: integer, description: "found since the node started; they are mended from other replicas" }
        silent: { type: array, items: { type: string }, description: "nodes that did not answer" }
    StreamSettings:
      type: object
      properties:
        keep:
          description: 'an age ("7d"), a size ("10GB"), a list of both, or "forever"'
          oneOf: [{ type: string }, { type: array, items: { type: string } }]
    Stream:
      type: object
      required: [name]
      properties:
        name: { type: string }
        id: { type: string, description: "a stream that is created again has another one" }
        keep: { type: string, description: "the retention, for people" }
        keep_seconds: { type: number }
        keep_bytes: { type: integer }
        lines: { type: integer, description: "retained" }
        bytes: { type: integer, description: "retained" }
        first_offset: { type: integer }
        end_offset: { type: integer }
        lines_appended: { type: integer, description: "since the stream was created" }
        oldest: { type: string, format: date-time, description: "append time of the first retained line" }
        newest: { type: string, format: date-time }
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
        error: { $ref: "#/components/schemas/Problem", description: "in a list, instead of all fields but the name" }
    GrepLine:
      type: object
      required: [node, line]
      properties:
        node: { type: string }
        line: { type: string, description: "NODE:FILE:LINE, as it is printed" }
    GrepSummary:
      type: object
      description: of a node, or of the end of the query
      required: [matches]
      properties:
        node: { type: string }
        matches: { type: integer, description: "lines that match" }
        problem: { type: string, description: "empty, or why the node did not answer wholly; of the end: why nothing was searched" }
        end: { type: boolean }
        partial: { type: boolean, description: "a node did not answer, or not wholly" }
        exit_code: { type: integer, description: "0 found, 1 nothing found, 2 error, 11 partial" }
    Problem:
      type: object
      required: [title, status, detail]
      properties:
        type: { type: string }
        title: { type: string }
        status: { type: integer }
        detail: { type: string }
        code: { type: string, description: "RS1223; rainstorm explain tells more" }
        details: { type: object, description: "where, next, ..." }
