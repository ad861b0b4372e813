#!/usr/bin/env python3
"""An example of a stage: hides the last part of the IPv4 address that starts each line."""
import re
import sys

for line in sys.stdin:
    sys.stdout.write(re.sub(r"^(\d+\.\d+\.\d+)\.\d+", r"\1.x", line))
