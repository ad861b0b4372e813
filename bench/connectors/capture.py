#!/usr/bin/env tools/python
# suite bench_capture_short: tier=long limit=600 load=alone -- --short --folder {build}/bench
"""Compares change capture with Debezium, and with the replication of PostgreSQL. All servers are on loopback."""
from __future__ import annotations

import argparse
import os
import sys

from bench.connectors.capture_debezium import debezium
from bench.connectors.capture_mysql import mysql
from bench.connectors.capture_replication import replication
from bench.method.parts import command_line, measure_parts

if __name__ == "__main__":
    options: argparse.Namespace = command_line("capture", __doc__, [debezium, replication, mysql]).parse_args()
    os.environ.setdefault("RS_POSTGRES", "18")
    sys.exit(measure_parts("capture", options))
