"""Real Kafka brokers from Maven, on loopback, with plain, TLS and SCRAM listeners."""
import shutil
import socket
import struct
import subprocess
import time

from harness.servers.clients import installing, require
from harness.servers.servers import INSTALLED, Server, Unavailable, free_ports

VERSION = "4.4.0"
USER, PASSWORD = "alice", "wonder-land-secret"
PATIENCE_S = 60
POM = f"""<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>rainstorm</groupId><artifactId>kafka-server</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>{VERSION}</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-tools</artifactId><version>{VERSION}</version></dependency>
  </dependencies>
</project>
"""
QUICK_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]


def classpath():
    """Installs the jars of the broker and of its tools if necessary, and returns their class path."""
    folder = INSTALLED / f"kafka-{VERSION}"
    if not shutil.which("java"):
        raise Unavailable("Kafka needs Java, which ./dev connectors installs")
    with installing("kafka"):
        if not (folder / "installed").exists():
            if not shutil.which("mvn"):
                raise Unavailable("Kafka is installed by Maven: apt-get install maven")
            folder.mkdir(parents=True, exist_ok=True)
            (folder / "pom.xml").write_text(POM)
            fetched = subprocess.run(["mvn", "-q", "-B", "dependency:copy-dependencies", "-DincludeScope=runtime",
                                      "-DoutputDirectory=lib"], cwd=folder, capture_output=True, text=True)
            if fetched.returncode != 0:
                raise Unavailable(f"Maven could not fetch Kafka {VERSION}: {fetched.stdout[-500:]}")
            (folder / "installed").touch()
    return f"{folder}/lib/*"


def make_certificate(folder, name):
    """Writes a self-signed certificate for 127.0.0.1 and its key, and returns both paths."""
    certificate, key = folder / f"{name}.crt", folder / f"{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    return certificate, key


class KafkaServer(Server):
    """`address` is plain text, `tls_address` needs `certificate`, and `scram_address` also needs USER and PASSWORD.

    A further plain listener, `behind_proxy`, tells its clients to connect to `proxy_address`, where a test may listen.
    Classes in the server's folder can be named in its settings.
    """
    name = "kafka"

    def __init__(self, heap="512m", quick_start=True, settings=None):
        super().__init__()
        (self.address, self.tls_address, self.scram_address, self.behind_proxy, self.proxy_address,
         self.controller) = (f"127.0.0.1:{port}" for port in free_ports(6))
        self.jvm = [f"-Xmx{heap}", "-Djava.net.preferIPv4Stack=true", *(QUICK_JVM if quick_start else [])]
        self.settings = settings or {}
        self.certificate = self.folder / "broker.crt"
        self.admin_client = None

    def configuration(self):
        listeners = {"PLAIN": self.address, "TLS": self.tls_address, "SCRAM": self.scram_address, "PROXY": self.behind_proxy}
        advertised = {**listeners, "PROXY": self.proxy_address}
        return {
            "process.roles": "broker,controller", "node.id": 1, "log.dirs": self.folder / "data",
            "controller.quorum.voters": f"1@{self.controller}", "controller.listener.names": "CONTROLLER",
            "listeners": ",".join(f"{name}://{at}" for name, at in {**listeners, "CONTROLLER": self.controller}.items()),
            "advertised.listeners": ",".join(f"{name}://{at}" for name, at in advertised.items()),
            "listener.security.protocol.map": "PLAIN:PLAINTEXT,PROXY:PLAINTEXT,CONTROLLER:PLAINTEXT,TLS:SSL,SCRAM:SASL_SSL",
            "inter.broker.listener.name": "PLAIN",
            "ssl.keystore.type": "PEM", "ssl.keystore.location": self.folder / "broker.pem",
            "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "listener.name.scram.scram-sha-256.sasl.jaas.config":
                "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 1,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
            "transaction.state.log.num.partitions": 1, "transaction.abort.timed.out.transaction.cleanup.interval.ms": 500,
            "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1,
            "group.initial.rebalance.delay.ms": 0, "auto.create.topics.enable": "false",
            "broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 300,
            "controller.quorum.election.timeout.ms": 200, "num.network.threads": 2, "num.io.threads": 4,
            "log.cleaner.backoff.ms": 500, "log.cleaner.dedupe.buffer.size": 8 << 20, "log.index.size.max.bytes": 1 << 20,
            **self.settings}

    def classes(self):
        return f"{classpath()}:{self.folder}"

    def prepare(self):
        _, key = make_certificate(self.folder, "broker")
        (self.folder / "broker.pem").write_text(key.read_text() + self.certificate.read_text())
        (self.folder / "server.properties").write_text("".join(f"{k}={v}\n" for k, v in self.configuration().items()))
        subprocess.run(["java", *QUICK_JVM, "-cp", self.classes(), "kafka.tools.StorageTool", "format", "-t",
                        "cmFpbnN0b3JtLXRlc3RzMA", "-c", self.folder / "server.properties",
                        "--add-scram", f"SCRAM-SHA-256=[name={USER},password={PASSWORD}]"], check=True, capture_output=True)

    def command(self):
        return ["java", *self.jvm, "-cp", self.classes(), "kafka.Kafka", self.folder / "server.properties"]

    def is_ready(self):
        """Sends an ApiVersions request, which a broker answers only after it has been unfenced."""
        host, port = self.address.split(":")
        try:
            with socket.create_connection((host, int(port)), timeout=1) as connection:
                connection.sendall(struct.pack(">ihhih", 10, 18, 0, 1, -1))
                return len(connection.recv(8)) > 0
        except OSError:
            return False

    def remove(self):
        self.admin_client = None
        super().remove()

    def clear(self):
        admin = self.admin()
        groups = [group.group_id for group in admin.list_consumer_groups(request_timeout=PATIENCE_S).result().valid]
        for deletion in admin.delete_consumer_groups(groups, request_timeout=PATIENCE_S).values() if groups else []:
            deletion.exception()  # A group with a killed member remains, but loses its offsets with the topics.
        deadline = time.monotonic() + PATIENCE_S
        while topics := [name for name in admin.list_topics(timeout=PATIENCE_S).topics if not name.startswith("__")]:
            if time.monotonic() > deadline:
                raise TimeoutError(f"Kafka does not delete {topics}")
            for deletion in admin.delete_topics(topics, request_timeout=PATIENCE_S).values():
                deletion.exception()  # The broker may still list a topic that it has just deleted.

    def url(self, topic):
        return f"kafka://{self.address}/{topic}"

    def client_settings(self, **more):
        """Returns the settings of a quiet confluent_kafka client. Underscores in the names stand for dots."""
        return {"bootstrap.servers": self.address, "log_level": 0, "reconnect.backoff.max.ms": 500,
                **{name.replace("_", "."): value for name, value in more.items()}}

    def admin(self):
        if self.admin_client is None:
            self.admin_client = require("confluent_kafka.admin").AdminClient(self.client_settings())
        return self.admin_client

    def create_topic(self, name, partitions=1, config=None, replicas=1):
        """Returns when every partition has a leader."""
        topic = require("confluent_kafka.admin").NewTopic(name, partitions, replicas, config=config or {})
        self.admin().create_topics([topic], request_timeout=PATIENCE_S)[name].result()
        while True:
            found = self.admin().list_topics(name, timeout=PATIENCE_S).topics[name].partitions.values()
            if len(found) == partitions and all(each.leader >= 0 for each in found):
                return name

    def tool(self, name, *words):
        """Runs one of Kafka's own command line tools, such as consumer.group.ConsumerGroupCommand."""
        command = ["java", *QUICK_JVM, "-cp", classpath(), f"org.apache.kafka.tools.{name}", "--bootstrap-server", self.address]
        return subprocess.run([*command, *words], check=True, capture_output=True, text=True, timeout=2 * PATIENCE_S).stdout
