"""A program that imports with the library: importer.py LIBRARY HOST:PORT DIRECTORY TOPICS PROPERTIES.

It appends the batches to one segment for each partition, and resumes after a kill. It exits with 0 if the library says "caught up"."""

import ctypes
import json
import pathlib
import sys
from ctypes import POINTER, Structure, byref, c_char, c_char_p, c_int32, c_int64, c_size_t, c_uint32, c_uint64, c_void_p

OK, TIMEOUT, DELIVER, STEP_RECORDS = 0, 9, 1, 0


class Error(Structure):
    _fields_ = [("code", c_int32), ("kafka_error", c_int32), ("message", c_char * 1016)]


class Options(Structure):
    _fields_ = [("size", c_uint32), ("flags", c_uint32), *((name, c_char_p) for name in (
        "bootstrap_servers", "topics", "partitions", "log_dirs", "properties", "accept_keys", "positions")), ("buffer_bytes", c_uint64)]


class Delivery(Structure):
    _fields_ = [("size", c_uint32), ("step", c_int32), ("topic", c_char * 252), ("index", c_int32), ("batches", c_void_p),
                ("length", c_size_t), ("next_offset", c_int64), ("high_watermark", c_int64), ("position", c_char_p)]


class Event(Structure):
    _fields_ = [("size", c_uint32), ("kind", c_int32), ("tag", c_uint64), ("code", c_int32), ("kafka_error", c_int32), ("message", c_char_p),
                ("others", c_void_p * 7), ("delivery", POINTER(Delivery))]


class Storage:
    """A file beside the directory has the position and the size of each partition. Bytes after that size do not count."""

    def __init__(self, directory):
        self._directory, self._file = directory, directory.with_suffix(".json")
        self._stored = json.loads(self._file.read_text()) if self._file.exists() else {}

    def positions(self):
        return "\n".join(position for position, _ in self._stored.values())

    def store(self, delivery):
        assert delivery.step == STEP_RECORDS, f"no act of the table leads to step {delivery.step}"
        name = f"{delivery.topic.decode()}-{delivery.index}"
        (self._directory / name).mkdir(parents=True, exist_ok=True)
        size = self._stored.get(name, ("", 0))[1]
        with (self._directory / name / f"{0:020}.log").open("ab") as segment:
            segment.truncate(size)
            segment.write(ctypes.string_at(delivery.batches, delivery.length))
        self._stored[name] = (delivery.position.decode(), size + delivery.length)
        self._file.with_suffix(".part").write_text(json.dumps(self._stored))
        self._file.with_suffix(".part").replace(self._file)


def main(path, address, directory, topics, properties):
    def take_events():
        event, count = POINTER(Event)(), c_size_t()
        while library.slipstream_follower_poll(follower, byref(event), c_size_t(1), 0, byref(count), None) == OK and count.value:
            if event.contents.delivery:
                storage.store(event.contents.delivery.contents)
            else:
                print(event.contents.message.decode(), flush=True)
            library.slipstream_free(event)

    library, storage = ctypes.CDLL(path), Storage(pathlib.Path(directory))
    options = Options(ctypes.sizeof(Options), DELIVER, address.encode(), topics.encode(), properties=properties.encode(),
                      positions=storage.positions().encode())
    follower, error = c_void_p(), Error()
    if library.slipstream_follower_start(byref(options), byref(follower), byref(error)) != OK:
        sys.exit(error.message.decode())
    while (code := library.slipstream_follower_wait_until_caught_up(follower, 50, byref(error))) == TIMEOUT:
        take_events()
    library.slipstream_follower_close(follower, None)
    take_events()
    library.slipstream_follower_free(follower)
    sys.exit(0 if code == OK else error.message.decode())


if __name__ == "__main__":
    main(*sys.argv[1:])
