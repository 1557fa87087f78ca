"""Requests of Kafka's protocol as bytes, for tests that send what no client library would send."""

import socket
import struct

from tests.support.api_keys import (
    SASL_AUTHENTICATE,
    SASL_HANDSHAKE,
)

CORRELATION_ID = 7


def int8(value):
    return struct.pack(">b", value)


def int16(value):
    return struct.pack(">h", value)


def int32(value):
    return struct.pack(">i", value)


def int64(value):
    return struct.pack(">q", value)


def string(text):
    return int16(len(text)) + text.encode()


def data(content):
    """A field of bytes."""
    return int32(len(content)) + content


def array(items):
    return int32(len(items)) + b"".join(items)


def varint(value):
    value = value << 1 ^ value >> 63
    encoded = b""
    while value > 127:
        encoded += bytes([value & 127 | 128])
        value >>= 7
    return encoded + bytes([value])


def _crc_of_byte(crc):
    for _ in range(8):
        crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc


_CRC_TABLE = [_crc_of_byte(byte) for byte in range(256)]


def crc32c(content):
    crc = 0xFFFFFFFF
    for byte in content:
        crc = crc >> 8 ^ _CRC_TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def request(api, version, body=b""):
    """A whole frame. The version must be older than the API's flexible ones."""
    return data(int16(api) + int16(version) + int32(CORRELATION_ID) + string("test") + body)


class WireClient:
    """One connection that sends frames as they are."""

    def __init__(self, address, seconds=60):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), timeout=seconds)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def send(self, frame):
        self.socket.sendall(frame)

    def receive(self):
        """The next response without size and correlation id; None once the server has closed the connection."""
        try:
            size = self._read(4)
            response = size and self._read(struct.unpack(">i", size)[0])
        except ConnectionError:
            return None
        if response and response[:4] != int32(CORRELATION_ID):
            raise AssertionError(f"a response to another request: {response[:20]!r}")
        return response and response[4:]

    def call(self, frame):
        """Sends a request and returns the response, or None if the server closes the connection."""
        try:
            self.send(frame)
        except ConnectionError:
            return None  # closed before the request was whole
        return self.receive()

    def log_in(self, user, password):
        """With PLAIN."""
        self.call(request(SASL_HANDSHAKE, 1, string("PLAIN")))
        response = self.call(request(SASL_AUTHENTICATE, 0, data(f"\0{user}\0{password}".encode())))
        if not response or response[:2] != int16(0):
            raise AssertionError(f"{user} cannot log in: {response!r}")

    def _read(self, size):
        read = bytearray()
        while len(read) < size:
            part = self.socket.recv(size - len(read))
            if not part:
                return None
            read += part
        return bytes(read)
