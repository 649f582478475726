# The node's end of the relay, for Python 2.7 and 3. drivers/ssh/relay-session.ts describes the protocol.
# Keep it equivalent to relay-perl.pl.

# Perennial: carries connections through this SSH session, and exits with it.
import errno, os, select, socket, struct, sys

streams = {}


class Stream:
    sock, unsent, connecting, paused, closing = None, b"", True, False, False


def output(data):
    while data:
        select.select([], [1], [])
        data = data[os.write(1, data):]


def reply(kind, number, body=b""):
    output(struct.pack("!cII", kind, number, len(body)) + body)


def finish(number, error=""):
    stream = streams.pop(number)
    if stream.sock:
        stream.sock.close()
    reply(b"C", number, error.encode())


def resolve(target):
    port, name = target.split(b" ", 1)
    if port == b"unix":
        return [(socket.AF_UNIX, name)]
    try:
        return [(found[0], found[4]) for found in socket.getaddrinfo(name, port, 0, socket.SOCK_STREAM)]
    except socket.error:
        return []


def connect_next(number, error):
    stream = streams[number]
    while stream.addresses:
        family, address = stream.addresses.pop(0)
        try:
            stream.sock = socket.socket(family, socket.SOCK_STREAM)
            stream.sock.setblocking(False)
            if family != socket.AF_UNIX:
                stream.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return stream.sock.connect(address)
        except socket.error as failure:
            if failure.errno == errno.EINPROGRESS:
                return
            error = errno.errorcode.get(failure.errno, "EINVAL")
    finish(number, error)


def handle(kind, number, body):
    stream = streams.get(number)
    if kind == b"O":
        streams[number] = Stream()
        streams[number].addresses = resolve(body)
        connect_next(number, "ENOTFOUND")
    elif stream and kind == b"D":
        stream.unsent += body
    elif stream and kind == b"C":
        stream.closing, stream.paused = True, False
    elif stream:
        stream.paused = kind == b"P"


def on_writable(number, stream):
    if stream.connecting:
        code = stream.sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        if code:
            return connect_next(number, errno.errorcode[code])
        stream.connecting = False
        return reply(b"O", number)
    try:
        stream.unsent = stream.unsent[stream.sock.send(stream.unsent):]
    except socket.error as failure:
        # Keep reading: the server may have sent a TLS alert before it closed.
        if failure.errno != errno.EAGAIN:
            stream.unsent = b""


def on_readable(number, stream):
    try:
        data = stream.sock.recv(65536)
    except socket.error as failure:
        if failure.errno == errno.EAGAIN:
            return
        data = b""
    if data:
        reply(b"D", number, data)
    else:
        finish(number)


output(sys.argv[1].encode() + b"\n")
received = b""
while True:
    readable, writable, _ = select.select(
        [0] + [each.sock for each in streams.values() if not each.connecting and not each.paused],
        [each.sock for each in streams.values() if each.connecting or each.unsent],
        [],
    )
    for number, stream in list(streams.items()):
        if stream.sock in writable:
            on_writable(number, stream)
        if stream.sock in readable:
            on_readable(number, stream)
    if 0 in readable:
        data = os.read(0, 65536)
        if not data:
            break
        received += data
    while len(received) >= 9:
        kind, number, length = struct.unpack("!cII", received[:9])
        if len(received) < 9 + length:
            break
        handle(kind, number, received[9:9 + length])
        received = received[9 + length:]
    for number, stream in list(streams.items()):
        if stream.closing and not stream.unsent:
            finish(number)
