"""What executors read and write themselves: local paths, shared directories, S3 and HDFS."""
from __future__ import annotations

import datetime
import decimal
import gzip
import io
import json
import os
import re
import subprocess
import time
import uuid
from pathlib import Path
from typing import Any

from harness.binary import run_binary
from spark.comparison import PATIENCE_S
from spark.testbed import Testbed

SHORT = ["check_a_copy_that_differs_only_in_the_middle"]
SALES = b'city,day,amount\nOslo,2026-03-01,12.5\n"Bergen, N",2026-03-01,3\nOslo,2026-03-02,7\n'
SMALL_TASKS = {"WARM_SPARK_OPTIONS": "--conf spark.sql.files.maxPartitionBytes=30000"}


def numbered(count: int, start: int = 0) -> bytes:
    return b"".join(b"line %07d\n" % number for number in range(start, start + count))


def answer(done: subprocess.CompletedProcess) -> bytes:
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout


def stops(done: subprocess.CompletedProcess, *words: str) -> None:
    assert done.returncode != 0 and not done.stdout and all(word.encode() in done.stderr for word in words), done


def tree(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def parquet_bytes(columns: dict[str, Any]) -> bytes:
    import pyarrow.parquet  # type: ignore
    file = io.BytesIO()
    pyarrow.parquet.write_table(pyarrow.table(columns), file)
    return file.getvalue()


def parquet_table(data: bytes) -> Any:
    import pyarrow.parquet  # type: ignore
    return pyarrow.parquet.read_table(io.BytesIO(data))


def with_copies(site: Testbed, name: str, ours: bytes, *theirs: bytes) -> Path:
    """Returns a directory of the driver. Each worker has its own file of that name, with the same time."""
    path = site.folder() / name
    path.write_bytes(ours)
    for copy, data in zip(site.on_workers(path), theirs):
        copy.write_bytes(data)
        os.utime(copy, ns=(path.stat().st_atime_ns, path.stat().st_mtime_ns))
    return path.parent


def check_a_copy_that_differs_only_in_the_middle(site: Testbed) -> None:
    ours = numbered(5000)
    theirs = ours.replace(b"line 0002500", b"LINE 0002500")
    folder = with_copies(site, "app.log", ours, theirs, theirs)
    (folder / "out").write_bytes(b"old\n")
    stops(site.run("file:app.log > file:out", cwd=folder), "RS3204", "another", "app.log", "s3://")
    stops(site.run("file:app.log | grep 0002500 | head -1", cwd=folder), "RS3204")
    assert tree(folder) == {"app.log": ours, "out": b"old\n"}


def check_one_worker_with_another_file(site: Testbed) -> None:
    ours = numbered(50_000)
    folder = with_copies(site, "app.log", ours, ours, ours.replace(b"500\n", b"abc\n"))
    done = site.run("file:app.log", cwd=folder, env=SMALL_TASKS)
    if done.stdout != ours:  # Spark may have repeated all of that worker's tasks on the other one.
        stops(done, "RS3204")


def check_identical_copies_and_longer_logs(site: Testbed) -> None:
    ours = numbered(5000)
    done = site.run("file:app.log", cwd=with_copies(site, "app.log", ours, ours, ours + b"later\n"), env=SMALL_TASKS)
    assert answer(done) == ours and b"5,000" in done.stderr, done.stderr


def check_a_missing_file(site: Testbed) -> None:
    stops(site.run("file:app.log | count", cwd=with_copies(site, "app.log", b"a\n")), "RS1100", "app.log", "s3://")


def check_a_shared_log_that_grows_is_read_once(site: Testbed) -> None:
    folder, ours = site.shared_folder(), numbered(10_000)
    (folder / "app.log").write_bytes(ours)
    (folder / "grow").write_text(f"#!/bin/sh\necho more >> {folder}/app.log\nexec tee -a {folder}/seen.$$\n")
    (folder / "grow").chmod(0o755)
    assert answer(site.run("file:app.log | 2x ./grow", cwd=folder, env=SMALL_TASKS)) == ours
    assert sum(path.stat().st_size for path in folder.glob("seen.*")) == len(ours), "the job has started again"


def check_standard_input_is_shipped(site: Testbed) -> None:
    assert answer(site.run("csv:- | by city | sum amount | sort > csv:-", input=SALES, cwd=site.folder())) == answer(
        site.run("csv:- | by city | sum amount | sort > csv:-", input=SALES, cwd=site.folder(), where="embedded"))
    site.end_cluster_application()  # A later executor would try to fetch the copy, which the job has removed.


def check_line_breaks_in_cells_across_tasks(site: Testbed) -> None:
    folder = site.shared_folder()
    table = b"id,text\n" + b"".join(b'%d,"%s"\n' % (n, b"1,plain\n" * (n % 50) + b"end") for n in range(1000))
    (folder / "in.csv").write_bytes(table)
    assert answer(site.run("csv:in.csv > csv:-", cwd=folder, env=SMALL_TASKS)) == answer(
        site.run("csv:in.csv > csv:-", cwd=folder, where="embedded"))


def check_a_shared_directory_is_replaced_only_on_success(site: Testbed) -> None:
    folder = site.shared_folder()
    (folder / "in.csv").write_bytes(b"n,word\n" + b"".join(b"%d,word\n" % n for n in range(10_000)))
    answer(site.run("csv:in.csv > csv:out/", cwd=folder, env=SMALL_TASKS))
    parts = tree(folder / "out")
    assert len(parts) > 1 and all(re.fullmatch(r"part-\d{5}\.csv", name) for name in parts), list(parts)
    assert all(data.startswith(b"n,word\n") for data in parts.values())
    assert b"n,word\n" + b"".join(data[7:] for data in parts.values()) == (folder / "in.csv").read_bytes()
    stops(site.run("csv:in.csv | sum word > csv:out/", cwd=folder), "RS1031")
    assert tree(folder / "out") == parts and sorted(os.listdir(folder / "out")) == list(parts)
    answer(site.run("csv:in.csv | where n = 7 > csv:out/", cwd=folder))
    assert tree(folder / "out") == {"part-00001.csv": b"n,word\n7,word\n"}


def check_partitions_have_the_layout_of_the_embedded_engine(site: Testbed) -> None:
    folder = site.shared_folder()
    (folder / "in.csv").write_bytes(SALES + 'Tromsø,2026-03-02,"1\n2"\n,2026-03-02,4\n'.encode())
    for sink in ("csv:%s/dt={day}/{city}/", "json:%s/{city}/"):
        for where in ("cluster", "embedded"):
            answer(site.run(f"csv:in.csv > {sink % where}", cwd=folder, where=where))
        assert tree(folder / "cluster") == tree(folder / "embedded") != {}, tree(folder)


def check_a_directory_that_is_not_shared(site: Testbed) -> None:
    source, folder = site.shared_folder() / "in.csv", site.folder()
    source.write_bytes(SALES)
    for sink in ("file:out/", "parquet:out/"):
        stops(site.run(f"csv:{source} > {sink}", cwd=folder), "RS1134", "does not see", "s3://")
    assert not os.listdir(folder)


def check_local_parquet_is_the_drivers(site: Testbed) -> None:
    ours, theirs = parquet_bytes({"n": [1, 2]}), parquet_bytes({"n": [3, 4]})
    folder = with_copies(site, "in.parquet", ours, theirs, theirs)
    stops(site.run("parquet:in.parquet", cwd=folder), "RS3204", "s3://")
    assert os.listdir(folder) == ["in.parquet"]
    folder = site.shared_folder()
    (folder / "_odd [name]:1").write_bytes(ours)
    output = site.folder() / "out.parquet"  # One file needs no shared directory.
    answer(site.run(f"parquet:* > parquet:{output}", cwd=folder))
    assert parquet_table(output.read_bytes()).to_pydict() == {"n": [1, 2]} and os.listdir(output.parent) == [output.name]
    assert len(os.listdir(folder)) == 1


def check_parquet_keeps_its_types(site: Testbed) -> None:
    import pyarrow  # type: ignore
    moment = datetime.datetime(2026, 3, 1, 10, 0, 0, 500_000)
    folder, columns = site.local_folder(), {
        "small": pyarrow.array([1, None], "int16"), "ratio": pyarrow.array([0.1, 2], "float32"), "text": ["007", "8"],
        "price": [decimal.Decimal("12.50"), None], "day": [moment.date(), None], "local": [moment, None],
        "utc": [moment.replace(tzinfo=datetime.timezone.utc), None], "bytes": [b"\xff" * 70, None],
        "user": [{"id": 1, "tags": ["a"]}, None], "yes": [True, False]}
    (folder / "in.parquet").write_bytes(parquet_bytes(columns))
    answer(site.run("parquet:in.parquet > parquet:out.parquet", cwd=folder, where="local"))
    before, after = (parquet_table((folder / name).read_bytes()) for name in ("in.parquet", "out.parquet"))
    assert after.to_pylist() == before.to_pylist() and after.schema.types == before.schema.types, after
    job = "parquet:in.parquet | where user.id = 1 | select small, ratio, price, day, local, utc > csv:-"
    assert answer(site.run(job, cwd=folder, where="local")).splitlines()[1] == (
        b"1,0.1,12.50,2026-03-01,2026-03-01T10:00:00.500,2026-03-01T10:00:00.500Z")
    (folder / "in.parquet").write_bytes(parquet_bytes({"at": pyarrow.array([moment], "timestamp[ns]")}))
    stops(site.run("parquet:in.parquet", cwd=folder, where="local"), "RS1500", "NANOS", "microseconds")


def check_parquet_types_come_from_the_values(site: Testbed) -> None:
    folder = site.local_folder()
    (folder / "in.csv").write_bytes(b"n,x,zip,day,at,big\n"
                                    b"1,1.5,007,2026-03-01,2026-03-01T10:00:00Z,12345678901234567890.5\n2,,8,,,1\n")
    (folder / "in.json").write_bytes(b'{"a":"1","b":{"c":[1]},"m":1}\n{"a":"2","m":"x","t":true}\n')
    for job, types in (
            ("csv:in.csv > parquet:out.parquet types=n:smallint",
             ["int16", "double", "string", "date32[day]", "timestamp[us, tz=UTC]", "decimal128(38, 1)"]),
            ("json:in.json > parquet:out.parquet", ["string", "struct<c: list<element: int64>>", "string", "bool"])):
        answer(site.run(job, cwd=folder, where="local"))
        written = parquet_table((folder / "out.parquet").read_bytes())
        assert list(map(str, written.schema.types)) == types and written.num_rows == 2, written
    stops(site.run("csv:in.csv > parquet:out.parquet types=x:bigint", cwd=folder, where="local"), "RS1651", "1.5")
    assert sorted(os.listdir(folder)) == ["in.csv", "in.json", "out.parquet"]


def put_objects(site: Testbed, objects: dict[str, bytes]) -> str:
    bucket, client = site.bucket(), site.s3.client()
    for key, data in objects.items():
        client.put_object(Bucket=bucket, Key=key, Body=data)
    return bucket


def check_objects_are_found_and_ordered_as_in_the_embedded_engine(site: Testbed) -> None:
    objects = {"in/a.log": b"small\r\n\xff", "in/b [1].log": numbered(9000), "in/d/c.log.gz": gzip.compress(b"packed\n"),
               "in/_SUCCESS": b"x\n", "in/.hidden/e.log": b"x\n", "in/empty": b""}
    objects |= {f"many/{n:03} ä.log": numbered(n % 7 + 1, 10 * n) for n in range(70)}
    bucket, folder = put_objects(site, objects), site.folder()
    for path in ("in/", "in/*.log", "in/**/c*", "in/a.log", "many/"):
        ours, theirs = (site.run(f"s3://{bucket}/{path}", cwd=folder, where=where, env=SMALL_TASKS)
                        for where in ("cluster", "embedded"))
        assert answer(ours) == answer(theirs) != b"", path
    stops(site.run(f"s3://{bucket}/in/*.none", cwd=folder), "RS1100")
    stops(site.run(f"s3://{bucket}/in/_SUCCESS", cwd=folder), "RS1500", "_SUCCESS")


def check_objects_that_spark_would_misread(site: Testbed) -> None:
    tables = {f"csv/{n:02}.csv": b"a,b\n1,2\n" for n in range(40)} | {"csv/01.csv": b"b,a\n2,1\n"}
    bucket = put_objects(site, tables | {"packed": gzip.compress(b"a\n"), "p.parquet": parquet_bytes({"n": [1]}),
                                         "bad.json": b'{"a":1}\n' * 40_000 + b'{"a":\n'})
    stops(site.run(f"csv:s3://{bucket}/csv/ | sum a", cwd=site.folder()), "01.csv", "header")
    stops(site.run(f"s3://{bucket}/packed", cwd=site.folder()), "RS1500", ".gz")
    stops(site.run(f"s3://{bucket}/p.parquet", cwd=site.folder()), "parquet:")
    stops(site.run(f"json:s3://{bucket}/bad.json | sum a", cwd=site.folder()), "RS1034")


def check_an_object_that_is_replaced_during_the_job(site: Testbed) -> None:
    bucket, folder = put_objects(site, {"in/a": b"old\n"}), site.shared_folder()
    (folder / "wait").write_text(f"#!/bin/sh\ncat; touch {folder}/read; until [ -e {folder}/replaced ]; do sleep 0.1; done\n")
    (folder / "wait").chmod(0o755)
    job = site.start(f"s3://{bucket}/in/ | ./wait", cwd=folder)
    while not (folder / "read").exists() and job.poll() is None:
        time.sleep(0.1)
    site.s3.client().put_object(Bucket=bucket, Key="in/a", Body=b"new\n")
    (folder / "replaced").touch()
    output, errors = job.communicate(timeout=PATIENCE_S)
    assert job.returncode != 0 and not output and b"RS1609" in errors, errors


def check_output_too_large_to_collect_at_once(site: Testbed) -> None:
    folder, lines = site.shared_folder(), b"".join(b"%06d%s\n" % (n, b"x" * 2000) for n in range(20_000))
    (folder / "in").write_bytes(lines)
    answer(site.run("file:in > file:out", cwd=folder))
    assert (folder / "out").read_bytes() == lines


def check_tables_from_s3_to_s3(site: Testbed) -> None:
    bucket, folder = put_objects(site, {"in/1.csv": SALES, "in/2.csv.gz": gzip.compress(SALES)}), site.folder()
    answer(site.run(f"csv:s3://{bucket}/in/ > parquet:s3://{bucket}/typed/day={{day}}/", cwd=folder))
    typed = site.s3.objects(bucket, "typed/")
    assert [key.split("/")[1] for key in typed] == ["day=2026-03-01", "day=2026-03-02"], list(typed)
    assert str(parquet_table(next(iter(typed.values()))).schema.field("amount").type) == "double"
    sums = f"parquet:s3://{bucket}/typed/ | by city | sum amount > csv:s3://{bucket}/sums/ compress=gzip"
    answer(site.run(sums, cwd=folder))
    parts = [gzip.decompress(data).splitlines() for data in site.s3.objects(bucket, "sums/").values()]
    assert {lines[0] for lines in parts} == {b"city,sum_amount"}, parts
    assert sorted(line for lines in parts for line in lines[1:]) == [b'"Bergen, N",6.0', b"Oslo,39.0"], parts
    stops(site.run(f"csv:s3://{bucket}/in/ | sum city > json:s3://{bucket}/failed/", cwd=folder), "RS1031")
    assert not [key for key in site.s3.keys(bucket, "failed/") if not key.endswith("/")]


def check_a_repeated_job_adds_no_parts_in_s3(site: Testbed) -> None:
    bucket, folder = put_objects(site, {"in.csv": SALES}), site.folder()
    whole = f"csv:s3://{bucket}/in.csv > json:s3://{bucket}/whole/"
    daily = f"csv:s3://{bucket}/in.csv | where day = '%s' > json:s3://{bucket}/daily/{{day}}/"
    for job in (whole, daily % "2026-03-01", daily % "2026-03-02"):
        answer(site.run(job, cwd=folder, where="local"))
    before = site.s3.objects(bucket, "")
    for job in (whole, daily % "2026-03-02"):
        stops(site.run(job, cwd=folder, where="local"), "RS1131", "remove those parts")
    assert site.s3.objects(bucket, "") == before
    for key in site.s3.keys(bucket, "whole/"):
        site.s3.client().delete_object(Bucket=bucket, Key=key)
    answer(site.run(whole, cwd=folder, where="local"))


def check_a_named_connection_and_its_secret(site: Testbed) -> None:
    bucket, folder = put_objects(site, {"in.csv": SALES}), site.folder()
    server = site.s3.environment()
    settings = {"type": "s3", "bucket": bucket, "endpoint": server["AWS_ENDPOINT_URL"], "region": "us-east-1",
                "access_key_id": server["AWS_ACCESS_KEY_ID"], "secret_access_key": server["AWS_SECRET_ACCESS_KEY"]}
    wrong = settings | {"bucket": site.bucket(), "secret_access_key": "dummy-wrong-secret"}
    (folder / "connections").write_text(json.dumps({"sales": settings, "wrong": wrong}))
    (folder / "connections").chmod(0o600)
    env = {"RAINSTORM_CONNECTIONS": str(folder / "connections")}
    others = env | {"AWS_ACCESS_KEY_ID": "dummy-other", "AWS_SECRET_ACCESS_KEY": "dummy-other-secret"}
    assert answer(site.run("csv:s3://sales/in.csv | sum amount", cwd=folder, env=others, where="local")) == b"22.5\n"
    assert b"dummy-secret" not in answer(site.run("s3://sales/in.csv | env", cwd=folder, env=others, where="local"))
    denied = site.run("s3://wrong/in.csv", cwd=folder, env=env, where="local")
    stops(denied, "RS1605")
    assert b"dummy-wrong-secret" not in denied.stderr
    away = {"AWS_ENDPOINT_URL": "http://127.0.0.1:1"}
    stops(site.run(f"s3://{site.bucket()}/a", cwd=folder, env=away, where="local"), "RS1604")
    exported = run_binary(site.binary, "export", "spark", "csv:s3://sales/in.csv | sum amount", wanted=None, cwd=folder,
                          env=site.environment("local") | env, text=False)
    assert bucket.encode() in answer(exported) and settings["secret_access_key"].encode() not in exported.stdout
    (folder / "job.py").write_bytes(exported.stdout)
    submit = [site.environment("local")["SPARK_HOME"] + "/bin/spark-submit", "job.py"]
    assert answer(subprocess.run(submit, cwd=folder, env=site.environment("local"), capture_output=True)) == b"22.5\n"


def check_hdfs(site: Testbed) -> None:
    root, folder, lines = f"/{uuid.uuid4().hex}", site.folder(), numbered(200_000)
    url = site.hdfs.url(root)
    site.hdfs.put(root + "/logs/a.log", lines)
    site.hdfs.put(root + "/sales.csv", SALES)
    assert answer(site.run(f"{url}/logs/*.log", cwd=folder)) == lines
    for condition in ("amount > 0", "amount = 7"):
        answer(site.run(f"csv:{url}/sales.csv | where {condition} > json:{url}/out/{{city}}/", cwd=folder))
    assert site.hdfs.names(root + "/out") == ["Bergen%2C%20N", "Oslo"]
    assert site.hdfs.get(root + "/out/Oslo/part-00001.jsonl") == b'{"city":"Oslo","day":"2026-03-02","amount":7}\n'
    answer(site.run(f"json:{url}/out/ > parquet:{url}/typed/", cwd=folder))
    assert answer(site.run(f"parquet:{url}/typed/ | sum amount", cwd=folder)) == b"10\n"
    stops(site.run(f"json:{url}/out/ > json:{url}/out/", cwd=folder), "RS1104")
    stops(site.run(f"{url}/logs/", cwd=folder, where="embedded"), "--engine spark")


def check_a_lost_executor_neither_loses_nor_repeats_a_line(site: Testbed) -> None:
    """The program ends its own executor, once, after that has written some of its part."""
    folder, lines, bucket = site.shared_folder(), numbered(20_000), site.bucket()
    (folder / "in").write_bytes(lines)
    (folder / "crash").write_text(f"""#!/bin/bash
        tee {folder}/seen.$$
        grep -q 0015000 {folder}/seen.$$ && mkdir {folder}/crashed 2> /dev/null || exit 0
        for ((p = $$; p > 1; p = $(ps -o ppid= $p))); do
            if grep -qa CoarseGrainedExecutorBackend /proc/$p/cmdline; then kill -9 $p; touch {folder}/killed; break; fi
        done\n""")
    (folder / "crash").chmod(0o755)
    answer(site.run(f"file:in | 2x ./crash > s3://{bucket}/out/", cwd=folder, env=SMALL_TASKS))
    assert (folder / "killed").exists() and b"".join(site.s3.objects(bucket, "out/").values()) == lines
