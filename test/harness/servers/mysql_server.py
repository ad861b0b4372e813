"""A MySQL server from conda-forge on loopback, with the settings that a source needs, and with its own certificate for TLS."""
import os
import shutil
import subprocess

from harness.servers.clients import conda_package, require
from harness.servers.servers import Server, free_ports

USER, PASSWORD, DATABASE = "tester", "secret-of-the-test", "shop"
VERSIONS = ("8.4", "9.6")
SETTINGS = {"gtid-mode": "ON", "enforce-gtid-consistency": "ON", "binlog-row-metadata": "FULL", "max-allowed-packet": "256M",
            "innodb-redo-log-capacity": "64M", "mysqlx": "OFF", "skip-name-resolve": "ON", "secure-file-priv": "NULL"}


def default_version():
    return os.environ.get("RS_MYSQL", VERSIONS[0])


class MysqlServer(Server):
    """USER has all privileges. A setting of None is left out. The test's own connections use a Unix socket."""
    name = "mysql"

    def __init__(self, settings=None, version=None):
        super().__init__()
        self.version = version or default_version()
        self.port, = free_ports(1)
        self.address = f"127.0.0.1:{self.port}"
        self.data, self.socket = self.folder / "data", self.folder / "socket"
        self.settings = {**SETTINGS, "server-id": self.port, **(settings or {})}

    def mysqld(self, *options):
        root = ["--user=root"] if os.geteuid() == 0 else []
        given = [f"--{name}={value}" for name, value in self.settings.items() if value is not None]
        return [conda_package("mysql-server", self.version) / "mysqld", "--defaults-file=/dev/null", *root,
                f"--datadir={self.data}", *given, *options]

    def prepare(self):
        require("pymysql")
        first = self.folder / "first.sql"
        first.write_text(f"SET sql_log_bin = 0;\nCREATE USER {USER} IDENTIFIED BY '{PASSWORD}';\n"
                         f"GRANT ALL ON *.* TO {USER} WITH GRANT OPTION;\nCREATE DATABASE {DATABASE};\n")
        subprocess.run(self.mysqld("--initialize-insecure", f"--init-file={first}"), check=True, capture_output=True)

    def command(self):
        return self.mysqld("--bind-address=127.0.0.1", f"--port={self.port}", f"--socket={self.socket}")

    def kill(self):
        super().kill()
        self.socket.with_suffix(".lock").unlink(missing_ok=True)

    def copy_disk(self):
        self.freeze()
        try:
            shutil.copytree(self.data, self.folder / "copy")
        finally:
            self.thaw()

    def restore_disk(self):
        self.kill()
        shutil.rmtree(self.data)
        (self.folder / "copy").rename(self.data)
        self.start()

    def connect(self, **options):
        pymysql = require("pymysql")
        return pymysql.connect(**{"unix_socket": str(self.socket), "user": "root", "database": DATABASE, "autocommit": True,
                                  "client_flag": pymysql.constants.CLIENT.MULTI_STATEMENTS, "ssl_disabled": True, **options})

    def sql(self, statements, *parameters):
        """Runs them in one session, and returns the rows of the last."""
        with self.connect() as connection, connection.cursor() as cursor:
            cursor.execute(statements, parameters or None)
            rows = cursor.fetchall()
            while cursor.nextset():
                rows = cursor.fetchall()
            return list(rows)

    def is_ready(self):
        try:
            self.connect(connect_timeout=1).close()
        except require("pymysql").Error:
            return False
        return True

    def replicate(self, source):
        self.sql(f"CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = {source.port}, SOURCE_USER = '{USER}', "
                 f"SOURCE_PASSWORD = '{PASSWORD}', SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1; START REPLICA")

    def environment(self):
        return {"MYSQL_PWD": PASSWORD}

    def connection(self, **more):
        """Returns its entry in a file of connections."""
        return {"type": "mysql", "host": "127.0.0.1", "port": self.port, "database": DATABASE, "user": USER,
                "password": PASSWORD, **more}

    def url(self, table, user=USER):
        return f"mysql://{user}@{self.address}/{table if '.' in table else DATABASE + '.' + table}"

    def client_script(self):
        """Returns a shell script that runs MySQL's own client on the server."""
        client = conda_package("mysql-client", self.version) / "mysql"
        return f'#!/bin/sh\nMYSQL_PWD= exec "{client}" --no-defaults -S "{self.socket}" -u root -D {DATABASE} "$@"\n'
