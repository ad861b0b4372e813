# Counts the server errors of each path and minute. Test it with: rainstorm test errors.yaml
apiVersion: rainstorm/v1
source: { json: "kafka://prod/requests" }
stages:
  - run: [where, status >= 500]
  - by: path
  - run: [window, 1m, on, time]
  - run: [stats, errors=count()]
sink: { postgres: "postgres://reports/errors" }
tests:
  - name: only errors count
    input: |
      {"time": "2026-03-02T10:00:05Z", "path": "/cart", "status": 500}
      {"time": "2026-03-02T10:00:20Z", "path": "/cart", "status": 200}
      {"time": "2026-03-02T10:00:40Z", "path": "/cart", "status": 503}
    expect: |
      {"window_start": "2026-03-02T10:00:00Z", "window_end": "2026-03-02T10:01:00Z", "path": "/cart", "errors": 2}
