apiVersion: v2
name: rainstorm
description: Unix pipes, distributed and exactly-once
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.25.0-0"
