"""The variables that every process of a test inherits, and the seed of a run."""
import os
import secrets

# The runner of the suites sets RS_SEED. Without it, a suite has the same seeds in every run.
SEED = int(os.environ.get("RS_SEED", "1"))
# A suite numbers its cases from here, so that the cases of two seeds never overlap.
FIRST_SEED = (SEED - 1) * 1_000_000

NO_CLOUD = {
    "AWS_ENDPOINT_URL": "http://127.0.0.1:1",  # Nothing listens on this port.
    "AWS_ACCESS_KEY_ID": "dummy-of-no-server",
    "AWS_SECRET_ACCESS_KEY": "dummy-secret",
    "AWS_EC2_METADATA_DISABLED": "true",
}


def given_or_new_seed() -> int:
    """This is for a test that people also start by hand in order to see new cases."""
    return SEED if "RS_SEED" in os.environ else secrets.randbits(32)


def isolate() -> None:
    """Replaces the developer's own servers and credentials, so that a test that names no server reaches none."""
    for name in list(os.environ):
        if name.startswith(("AWS_", "PG", "MYSQL_")):
            del os.environ[name]
    os.environ.update(NO_CLOUD)
