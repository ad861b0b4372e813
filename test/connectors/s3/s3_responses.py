"""Part of the S3 suite: what real servers do and SeaweedFS does not. The proxy imitates their documented responses."""
import collections
import gzip
import os
import re
import time
from pathlib import Path

from connectors.s3.s3_place import BUCKET, SERVER, numbered, test
from harness.checks import check, eventually
from harness.faults.s3_proxy import Proxy, error
from harness.servers import servers
from harness.servers.s3_server import ACCESS_KEY, SECRET_KEY

TABLE = b"id,note\n1,a\n2,b\n"


def is_listing(path):
    return "list-type" in path


def halved(request, forward):
    """The response is complete as HTTP, but has only half of its content."""
    status, headers, content = forward()
    return status, headers, content[:len(content) // 2]


def cut_off(request, forward):
    status, headers, content = forward()
    request.close_connection = True
    return status, {"content-length": len(content), **headers}, content[:len(content) // 2]


def delayed(seconds):
    def respond(request, forward):
        time.sleep(seconds)
        return forward()
    return respond


def every_other(*faults):
    """Returns a `fault` that fails every other attempt at each request, with these faults in turn."""
    attempts = collections.Counter()

    def fault(method, path):
        attempts[method, path] += 1
        chosen = faults[attempts.total() // 2 % len(faults)] if attempts[method, path] % 2 else None
        return None if callable(chosen) and method != "GET" else chosen
    return fault


def archive(*names):
    """Returns a `fault` with which the objects whose keys end in these names are in Glacier."""
    def listing(request, forward):
        status, headers, content = forward()
        parts = content.split(b"<Contents>")
        marked = [part.replace(b"STANDARD", b"GLACIER") if any(f"{name}</Key>".encode() in part for name in names) else part
                  for part in parts]
        return status, headers, b"<Contents>".join(marked)
    return lambda method, path: listing if is_listing(path) else (403, "InvalidObjectState") if path.endswith(names) else None


@test
def a_first_start_and_a_check_repeat_each_request(place):
    place.put({"in/1.csv": TABLE})
    job = f"csv:{place.url}/in/ | stats n=count() > json:{place.url}/out/"
    for faults in ([(503, "SlowDown"), (500, "InternalError")], [halved], [cut_off]):
        with Proxy(SERVER, every_other(*faults)) as proxy:
            place.run("--connect", job, command="check", AWS_ENDPOINT_URL=proxy.endpoint)
        with Proxy(SERVER, every_other(*faults)) as proxy:
            place.run(job, AWS_ENDPOINT_URL=proxy.endpoint)
    check(place.output() == b'{"n":2}\n' * 3, place.output())
    check(len(SERVER.keys(BUCKET, place.prefix + "out/")) == 3, "no probe stays behind")


@test
def a_slow_server_is_waited_for_and_a_wrong_address_is_not(place):
    place.put({"in/1.csv": TABLE})
    job = f"csv:{place.url}/in/ | stats count()"
    place.refused(job, 1604, 7, AWS_ENDPOINT_URL=f"http://127.0.0.1:{servers.free_ports(1)[0]}")
    with Proxy(SERVER, lambda method, path: lambda request, forward: (200, {}, b"<html>Welcome</html>")) as proxy:
        place.refused(job, 1608, 3, "valid S3 listing", AWS_ENDPOINT_URL=proxy.endpoint)
    if not place.cluster.long:
        place.cluster.told.append("the slow server is left to --long")
        return
    with Proxy(SERVER, lambda method, path: delayed(12) if is_listing(path) else None) as proxy:
        check(place.run(job, AWS_ENDPOINT_URL=proxy.endpoint).stdout == "2\n", "a listing may take 12 s")
        place.cluster.environment["AWS_ENDPOINT_URL"] = proxy.endpoint
        place.cluster.start(1)
        check(place.run(f"{place.url}/in/ | grep 2,b", command="submit").stdout == "2,b\n", "also for submit")


@test
def a_followed_prefix_outlasts_a_broken_listing_and_a_late_renewal(place):
    credentials = Path(place.cluster.path("credentials"))

    def renew(token):
        credentials.write_text(f"[default]\naws_access_key_id={ACCESS_KEY}\naws_secret_access_key={SECRET_KEY}\n"
                               f"aws_session_token={token}\n")

    def with_token(request, forward):
        if request.headers["x-amz-security-token"] != state["token"]:
            return error(400, "ExpiredToken")
        status, headers, content = forward(without=["x-amz-security-token"])
        return status, headers, content[:-9] if state["cuts"] and is_listing(request.path) else content
    state = {"token": "first-token", "cuts": False}
    renew("first-token")
    place.put({"in/1": b"one\n"})
    job = f"tail:{place.url}/in/ every=50ms | identity > {place.url}/out/ age=50ms"
    with Proxy(SERVER, lambda method, path: with_token) as proxy:
        with place.running(job, AWS_ENDPOINT_URL=proxy.endpoint, AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="",
                           AWS_SHARED_CREDENTIALS_FILE=str(credentials)):
            place.await_output(b"one\n")
            state["cuts"] = True
            place.await_log("incomplete or malformed listing")
            state["cuts"] = False
            place.put({"in/2": b"two\n"})
            place.await_output(b"one\ntwo\n")
            state["token"] = "second-token"
            place.await_log("must be renewed")
            place.put({"in/3": b"three\n"})
            renew("second-token")
            place.await_output(b"one\ntwo\nthree\n")
        place.refused(["--state", place.state, job], 1605, 6, "renew", AWS_ENDPOINT_URL=proxy.endpoint,
                      AWS_SESSION_TOKEN="first-token")


@test
def archived_objects_are_named_or_skipped(place):
    large = numbered(0, 1200, 1000)
    place.put({"in/cold": b"id,note\n0,z\n", "in/warm": TABLE, "large/cold": large, "large/warm": large})
    output = Path(place.cluster.path("output"))
    job = f"csv:{place.url}/in/ | stats count() > file:{output}"
    with Proxy(SERVER, archive("cold")) as proxy:
        place.cluster.environment["AWS_ENDPOINT_URL"] = proxy.endpoint
        place.refused(["--connect", job], 1609, 9, "in/cold is archived", command="check")
        place.refused(["--state", place.state, job], 1609, 3, "in/cold is archived", "--skip-missing")
        done = place.run("--state", place.state, "--skip-missing", job)
        check(output.read_text() == "2\n" and "in/cold" in done.stderr, f"the skipped object is reported: {done}")
        place.run("--state", place.state + "2", "--skip-missing", f"{place.url}/large/ | identity > file:{output}2")
        check(Path(f"{output}2").read_bytes() == large, "large objects can be skipped too")
        place.state += "3"
        with place.running(f"csv:tail:{place.url}/in/ from=latest every=50ms | select id > json:{place.url}/out/ age=50ms"):
            eventually("the job has started", lambda: any(method == "DELETE" for method, _, _ in proxy.requests) or
                       place.log.read_text())
            place.put({"in/new": b"id,note\n3,c\n"})
            place.await_output(b'{"id":3}\n')


@test
def an_upload_in_parts_is_read_although_it_is_dated_before_the_start(place):
    an_hour_ago = time.strftime("<LastModified>%FT%TZ", time.gmtime(time.time() - 3600)).encode()

    def dated(request, forward):
        status, headers, content = forward()
        return status, headers, re.sub(rb"<LastModified>[^<]*", an_hour_ago, content)
    place.put({"in/old": b"old\n"})
    with Proxy(SERVER, lambda method, path: dated if is_listing(path) else None) as proxy:
        job = f"tail:{place.url}/in/ from=10m every=50ms > {place.url}/out/ age=50ms"
        with place.running(job, AWS_ENDPOINT_URL=proxy.endpoint):
            eventually("the job follows the prefix", lambda: sum(is_listing(path) for _, path, _ in proxy.requests) > 10)
            place.put({"in/large": b"large\n"})
            place.await_output(b"large\n")


@test
def uploads_carry_the_encryption_headers_of_their_connection(place):
    names = ["x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id"]

    def policy(request, forward):
        wanted = ["aws:kms", "alias/reports"] if request.command == "PUT" else [None, None]
        return forward(without=names) if [request.headers[name] for name in names] == wanted else error(403, "AccessDenied")
    job = f"{place.file(b'one')} | identity > {place.url}/out/"
    with Proxy(SERVER, lambda method, path: policy) as proxy:
        place.cluster.environment["AWS_ENDPOINT_URL"] = proxy.endpoint
        place.refused(["--connect", job], 1605, 9, "kms_key_id", command="check")
        place.refused(["--connect", job], 1605, 9, command="check", **place.connections(encryption="AES256"))
        connection = place.connections(encryption="aws:kms", kms_key_id="alias/reports")
        place.run("--connect", job, command="check", **connection)
        place.run(job, **connection)
    check(place.output() == b"one\n" and not proxy.missigned, f"{place.output()}, {proxy.missigned}")


@test
def the_services_section_of_a_profile_names_the_server(place):
    place.put({"in/1": b"one\n"})
    config = Path(place.cluster.path("config"))
    # The profile's own endpoint is a closed port on loopback, so a program that overlooks the section stays here too.
    config.write_text(f"[default]\nendpoint_url = http://127.0.0.1:{servers.free_ports(1)[0]}\nservices = private\n"
                      f"[services private]\ns3 =\n  endpoint_url = {SERVER.endpoint}\n")
    check(place.read("in/", AWS_CONFIG_FILE=str(config), AWS_ENDPOINT_URL="") == b"one\n", "the section comes first")


@test
def an_object_that_the_server_decompresses_is_read_as_stored(place):
    text = b"".join(os.urandom(100).hex().encode() + b"\n" for _ in range(25_000))
    place.put({"in/large": gzip.compress(text, 1), "in/small": gzip.compress(b"one\n")})

    def transcoding(request, forward):
        if state["obeys"] and request.headers["accept-encoding"] == "gzip":
            status, headers, content = forward()
            return status, {**headers, "content-encoding": "gzip", "x-goog-stored-content-encoding": "gzip"}, content
        status, headers, content = forward(without=["range"])
        return status, {"etag": "W/" + headers["etag"], "x-goog-stored-content-encoding": "gzip"}, gzip.decompress(content)
    state = {"obeys": True}
    with Proxy(SERVER, lambda method, path: None if is_listing(path) else transcoding) as proxy:
        place.cluster.environment["AWS_ENDPOINT_URL"] = proxy.endpoint
        check(place.read("in/") == text + b"one\n" and place.read("in/small") == b"one\n", "every line is read")
        state["obeys"] = False
        place.refused(f"{place.url}/in/ | count", 1608, 3, "decompresses", "in/large", "Content-Encoding")


@test
def a_server_that_overwrites_despite_the_condition_is_refused(place):
    job = f"{place.file(b'one')} | identity > {place.url}/out/"
    with Proxy(SERVER, lambda method, path: lambda request, forward: forward(without=["if-none-match"])) as proxy:
        place.refused(job, 1611, 2, "ignores conditional writes (If-None-Match)", AWS_ENDPOINT_URL=proxy.endpoint)
        place.refused(["--connect", job], 1611, 9, command="check", AWS_ENDPOINT_URL=proxy.endpoint)
    check(not SERVER.keys(BUCKET, place.prefix), "nothing is written")


@test
def a_redirect_is_followed_only_to_the_same_server(place):
    place.put({"in/1": b"one\n"})
    job = f"{place.url}/in/ | identity > {place.url}/out/"

    def moved(request, forward):
        if request.path.startswith("/moved/"):
            return forward(path=request.path.removeprefix("/moved"))
        return error(307, "TemporaryRedirect", location=f"{proxy.endpoint}/moved{request.path}")
    with Proxy(SERVER, lambda method, path: moved) as proxy:
        place.run(job, AWS_ENDPOINT_URL=proxy.endpoint)
    check(place.output() == b"one\n" and not proxy.missigned, f"{place.output()}, {proxy.missigned}")

    def elsewhere(request, forward):
        return error(307, "TemporaryRedirect", location=stranger.endpoint + request.path)
    with Proxy(SERVER) as stranger, Proxy(SERVER, every_other(elsewhere)) as proxy:
        check(place.read("in/", AWS_ENDPOINT_URL=proxy.endpoint) == b"one\n", "the job waits until the redirect ends")
    check(not stranger.requests, f"another server was sent {stranger.requests}")
