"""A map or a running count in Bytewax, with recovery: bytewax_dataflow.py map|count INPUT_DIRECTORY OUTPUT_DIRECTORY."""
# mypy: ignore-errors
import sys
from datetime import timedelta
from pathlib import Path

import bytewax.operators as op
from bytewax.connectors.files import DirSink, DirSource
from bytewax.dataflow import Dataflow
from bytewax.recovery import RecoveryConfig, init_db_dir
from bytewax.testing import run_main

BATCH_LINES = 10_000


def count(total: int, key: str) -> tuple[int, str]:
    total = (total or 0) + 1
    return total, f"{key}\t{total}"


def main(task: str, source: str, sink: str) -> None:
    recovery = Path(sink + ".checkpoint")
    for directory in (Path(sink), recovery):
        directory.mkdir()
    init_db_dir(recovery, 1)
    flow = Dataflow(task)
    lines = op.input("read", flow, DirSource(Path(source), batch_size=BATCH_LINES))
    if task == "map":
        result = op.flat_map_batch("upper", lines, lambda batch: [("", line.upper()) for line in batch])
    else:
        keyed = op.flat_map_batch("key", lines, lambda batch: [(key := line.split(None, 7)[6], key) for line in batch])
        result = op.stateful_map("count", keyed, count)
    op.output("write", result, DirSink(Path(sink), 1))
    run_main(flow, epoch_interval=timedelta(seconds=1), recovery_config=RecoveryConfig(recovery))


if __name__ == "__main__":
    main(*sys.argv[1:])
