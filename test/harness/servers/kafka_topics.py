"""Writes and reads topics of the test's broker with an independent client, and runs jobs as a user of that broker."""
import contextlib
import os
import select
import time

from harness.checks import PATIENCE_S, check, eventually
from harness.servers.clients import require
from harness.servers.kafka_server import PASSWORD
from harness.user import User


def same(found, expected):
    check(found == expected, f"found {str(found)[:600]}, expected {str(expected)[:600]}")


def numbers(begin, end):
    return [str(n) for n in range(begin, end)]


class Topics:
    def __init__(self, server):
        self.server = server
        self.kafka, self.admin_types = require("confluent_kafka"), require("confluent_kafka.admin")
        self.plain = None

    def producer(self, **settings):
        """Sends one request at a time. A broker that is still opening a new partition can refuse the first batch
        and accept the second, and then the first is reported as delivered although the topic never holds it."""
        producer = self.kafka.Producer(self.server.client_settings(
            linger_ms=0, enable_idempotence=True, max_in_flight=1, **settings))
        producer.list_topics(timeout=PATIENCE_S)
        if "transactional_id" in settings:
            producer.init_transactions(PATIENCE_S)
        return producer

    def write(self, topic, values, producer=None, **fields):
        """A value may be a dictionary with the arguments of produce(). Without a key, it goes to partition 0."""
        if producer is None:
            producer = self.plain = self.producer() if self.plain is None else self.plain
        producer.list_topics(topic, timeout=PATIENCE_S)
        failures = []
        for value in values:
            message = {**fields, **(value if isinstance(value, dict) else {"value": value})}
            placed = message if "key" in message else {"partition": 0, **message}
            producer.produce(topic, **placed, on_delivery=lambda error, _: error and failures.append(error))
        check(producer.flush(PATIENCE_S) == 0 and not failures, f"writing to {topic}: {failures[:3]}")

    def transact(self, producer, topic, values, commit=True):
        producer.begin_transaction()
        self.write(topic, values, producer)
        (producer.commit_transaction if commit else producer.abort_transaction)(PATIENCE_S)

    def partitions(self, topic):
        return len(self.server.admin().list_topics(topic, timeout=PATIENCE_S).topics[topic].partitions)

    def messages(self, topic, isolation="read_committed"):
        """All that can be read now, one partition after the other."""
        count = self.partitions(topic)
        consumer = self.kafka.Consumer(self.server.client_settings(
            group_id="checker", enable_auto_commit=False, enable_partition_eof=True, isolation_level=isolation,
            fetch_wait_max_ms=5, fetch_error_backoff_ms=50))
        found, ended, deadline = [], set(), time.monotonic() + PATIENCE_S
        try:
            consumer.list_topics(topic, timeout=PATIENCE_S)
            consumer.assign([self.kafka.TopicPartition(topic, n, self.kafka.OFFSET_BEGINNING) for n in range(count)])
            while len(ended) < count:
                check(time.monotonic() < deadline, f"{topic} can be read to its end")
                for message in consumer.consume(10_000, 0.02):
                    if not message.error():
                        found.append(message)
                    elif message.error().code() == self.kafka.KafkaError._PARTITION_EOF:
                        ended.add(message.partition())
        finally:
            consumer.close()
        return sorted(found, key=lambda message: (message.partition(), message.offset()))

    def values(self, topic, isolation="read_committed"):
        return [message.value().decode() for message in self.messages(topic, isolation)]

    def await_values(self, topic, expected, arrange=list):
        def is_complete():
            found = self.values(topic)
            check(len(found) <= len(expected), f"{topic} has {len(found)} messages, and should get {len(expected)}")
            return arrange(found) == arrange(expected) or f"{len(found)} of {len(expected)}: {found[-5:]}"
        eventually(f"the messages of {topic}", is_complete)

    def names(self):
        return set(self.server.admin().list_topics(timeout=PATIENCE_S).topics)

    def delete(self, topic):
        self.server.admin().delete_topics([topic])[topic].result()
        eventually(f"{topic} is gone", lambda: topic not in self.names())

    def recreate(self, topic):
        self.delete(topic)
        self.server.create_topic(topic)
        self.plain = None

    def delete_before(self, topic, offset, partition=0):
        for done in self.server.admin().delete_records([self.kafka.TopicPartition(topic, partition, offset)]).values():
            done.result()

    def configure(self, topic, settings):
        types = self.admin_types
        entries = [types.ConfigEntry(name, value, incremental_operation=types.AlterConfigOpType.SET)
                   for name, value in settings.items()]
        resource = types.ConfigResource("topic", topic, incremental_configs=entries)
        self.server.admin().incremental_alter_configs([resource])[resource].result()

    def settings(self, topic):
        resource = self.admin_types.ConfigResource("topic", topic)
        return {name: entry.value for name, entry in self.server.admin().describe_configs([resource])[resource].result().items()}

    def group_offsets(self, group, topic=None):
        request = self.kafka.ConsumerGroupTopicPartitions(group)
        listed = self.server.admin().list_consumer_group_offsets([request])[group].result().topic_partitions
        return {each.partition: each.offset for each in listed if topic in (None, each.topic)}

    def await_group(self, group, offsets, topic=None):
        eventually(f"the offsets of {group}", lambda: (found := self.group_offsets(group, topic)) == offsets or found)


class Client(User):
    """A user whose environment leads to no broker but the test's."""

    def __init__(self, cluster):
        super().__init__(cluster)
        cluster.environment = {**cluster.environment, "HOME": str(self.home), "XDG_CONFIG_HOME": str(self.home),
                               "XDG_STATE_HOME": str(self.home)}

    def write_private(self, name, text):
        (self.home / name).parent.mkdir(exist_ok=True)
        self.write(name, text)
        (self.home / name).chmod(0o600)

    def lines(self, job, *options):
        return self.run("run", *options, job).stdout.splitlines()

    def refused(self, words, *command, **variables):
        done = self.run(*command, wanted=None, **variables)
        check(done.returncode > 0 and all(word in done.stderr for word in words), f"{command}: {done.stderr}")
        check(PASSWORD not in done.stderr + done.stdout, "the password is not shown")

    def await_lines(self, name, expected):
        eventually(name, lambda: (found := sorted(self.read(name).splitlines())) == sorted(expected) or found[-5:])

    @contextlib.contextmanager
    def running(self, state, job, *options, **variables):
        """Runs a job with a state, and kills it at the end."""
        process = self.start("run", "--state", state, *options, job, **variables)
        try:
            yield process
        finally:
            process.kill()
            process.communicate()


def await_error(process, *words):
    said = process.communicate(timeout=PATIENCE_S)[1]
    check(process.returncode > 0 and all(word in said for word in words), f"exit {process.returncode}: {said}")


def await_message(process, words):
    said = bytearray()

    def has_said():
        if select.select([process.stderr], [], [], 0)[0]:
            said.extend(os.read(process.stderr.fileno(), 1 << 16))
        return words.encode() in said or said
    eventually(f"the job reports {words}", has_said)
