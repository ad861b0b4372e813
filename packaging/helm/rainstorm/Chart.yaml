apiVersion: v2
name: rainstorm
description: Unix pipes, distributed and exactly-once
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
