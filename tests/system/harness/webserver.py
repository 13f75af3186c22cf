# SPDX-License-Identifier: BSD-2-Clause
"""What the web servers of all tests have in common. tests/boot uses this too."""
import http.server
import socketserver
import sys
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def head(self, status, length=None, **headers):
        """In the name of a header, _ stands for -."""
        self.send_response(status)
        if length is not None:
            self.send_header("Content-Length", str(length))
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), str(value))
        self.end_headers()

    def reply(self, status, body=b"", **headers):
        self.head(status, len(body), **headers)
        self.wfile.write(body)


class Server(http.server.ThreadingHTTPServer):
    """listener: an unbound socket from another network namespace, which has the address."""
    block_on_close = False
    # The listen backlog. With Python's default of 5 the kernel drops connections, and the server
    # seems dead.
    request_queue_size = 256

    def __init__(self, address, handler, listener=None):
        super().__init__(address, handler, bind_and_activate=False)
        if listener:
            self.socket.close()
            self.socket = listener
        # HTTPServer's own server_bind() would query the DNS.
        socketserver.TCPServer.server_bind(self)
        self.server_activate()
        self.at = "%s:%d" % self.server_address

    def start(self, test=None):
        """Serves in a thread until end(), or until the end of the test's case."""
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        if test:
            test.addCleanup(self.end)
        return self

    def end(self):
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        """A client may go away at any time."""
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)
