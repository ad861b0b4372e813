"""A map or a running count in PyFlink, with checkpoints: pyflink_stream.py map|count INPUT_DIRECTORY OUTPUT_DIRECTORY."""
# mypy: ignore-errors
import os
import sys
from collections.abc import Iterator
from pathlib import Path

from pyflink.common import Configuration, Encoder, Types, WatermarkStrategy
from pyflink.datastream import KeyedProcessFunction, RuntimeContext, StreamExecutionEnvironment
from pyflink.datastream.connectors.file_system import FileSink, FileSource, RollingPolicy, StreamFormat
from pyflink.datastream.state import ValueStateDescriptor


class Count(KeyedProcessFunction):
    def open(self, context: RuntimeContext) -> None:
        self.total = context.get_state(ValueStateDescriptor("total", Types.LONG()))

    def process_element(self, key: str, context: KeyedProcessFunction.Context) -> Iterator[str]:
        total = (self.total.value() or 0) + 1
        self.total.update(total)
        yield f"{key}\t{total}"


def main(task: str, source: str, sink: str, mode: str = "thread") -> None:
    os.environ["PATH"] = os.path.dirname(sys.executable) + os.pathsep + os.environ["PATH"]
    settings = Configuration()
    for name, value in {"python.execution-mode": mode, "python.executable": sys.executable,
                        "python.fn-execution.bundle.size": "100000", "python.state.cache-size": "100000",
                        "execution.checkpointing.storage": "filesystem", "restart-strategy.type": "none",
                        "execution.checkpointing.dir": Path(sink + ".checkpoint").resolve().as_uri(),
                        "pipeline.object-reuse": "true"}.items():
        settings.set_string(name, value)
    flink = StreamExecutionEnvironment.get_execution_environment(settings)
    flink.set_parallelism(2)
    flink.enable_checkpointing(1000)
    files = FileSource.for_record_stream_format(StreamFormat.text_line_format(), os.path.abspath(source)).build()
    lines = flink.from_source(files, WatermarkStrategy.no_watermarks(), "lines")
    if task == "map":
        result = lines.map(lambda line: line.upper(), Types.STRING())
    else:
        keys = lines.map(lambda line: line.split(None, 7)[6], Types.STRING())
        result = keys.key_by(lambda key: key, Types.STRING()).process(Count(), Types.STRING())
    result.sink_to(FileSink.for_row_format(os.path.abspath(sink), Encoder.simple_string_encoder())
                   .with_rolling_policy(RollingPolicy.on_checkpoint_rolling_policy()).build())
    flink.execute(task)


if __name__ == "__main__":
    main(*sys.argv[1:])
