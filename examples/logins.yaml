# Sends an alert to a webhook at a user's fifth failed login. Test it with: rainstorm test logins.yaml
apiVersion: rainstorm/v1
name: logins
source: { tail: logins.log }
stages:
  - by: "1"
  - run: [./failed_logins.py]
sink: { https: "https://alerts.example.com/logins" }
tests:
  - name: the fifth failure raises an alert, and ten quiet minutes clear it
    now: 2026-03-02T10:00:00Z
    steps:
      - input: [bob failed a, bob failed a, bob failed a, bob failed a, ada ok b]
        expect: []
      - wait: 1m
        input: [bob failed c]
        expect: ['{"line": "ALERT bob: 5 failed logins, the last from c"}']
      - wait: 9m
        expect: []
      - wait: 61s
        expect: ['{"line": "CLEAR bob"}']
