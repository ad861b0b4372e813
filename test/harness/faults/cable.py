"""Makes a server unreachable for the clients at one address, while the test itself goes on using that server."""
import contextlib
import socket
import threading

from harness.faults.kafka_proxy import endpoint, hang_up


class Cable:
    """Forwards connections from `address` to `server_address`. While it is cut, they are refused."""

    def __init__(self, address, server_address):
        self.address, self.server_address = address, server_address
        self.listener = socket.create_server(endpoint(address))
        self.connections = []
        self.mend()

    def mend(self):
        self.listener.listen()
        self.acceptor = threading.Thread(target=self.accept, daemon=True)
        self.acceptor.start()

    def cut(self):
        """Also ends the open connections. The listener keeps its port."""
        hang_up(self.listener)
        self.acceptor.join()
        while self.connections:
            with self.connections.pop() as connection:
                hang_up(connection)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                pair = self.listener.accept()[0], socket.create_connection(endpoint(self.server_address))
                self.connections += pair
                for ends in (pair, pair[::-1]):
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()

    @staticmethod
    def forward(sender, receiver):
        with contextlib.suppress(OSError):
            receiver.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := sender.recv(1 << 16):
                receiver.sendall(data)
        hang_up(receiver)

    def __enter__(self):
        return self

    def __exit__(self, *_exception):
        self.cut()
        self.listener.close()
