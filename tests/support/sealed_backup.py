"""Decrypts a backup in a directory, as "Encryption" in docs/reference/backup-format.md says. It never runs the program."""

import base64
import contextlib
import functools
import hashlib
import json
import os

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

BLOCK, SALT, TAG = 16384, 16, 16


class Unreadable(Exception):
    pass


def unseal(master_key, name, sealed):
    if len(sealed) % BLOCK < SALT + TAG:
        raise Unreadable(f"{name} is cut off")
    cipher = AESGCM(HKDF(SHA256(), 32, sealed[:SALT], name.encode()).derive(master_key))
    try:
        return b"".join(cipher.decrypt((at // BLOCK).to_bytes(12, "big"), sealed[at + SALT:at + BLOCK], None) for at in range(0, len(sealed), BLOCK))
    except InvalidTag:
        raise Unreadable(f"{name} has a wrong tag") from None


def position_of(at):
    """Returns where the byte `at` of the content lies in the stored object."""
    block, within = divmod(at, BLOCK - SALT - TAG)
    return block * BLOCK + SALT + within


@functools.cache
def unwrap(text, user_key):
    stored = json.loads(text)
    derived = Scrypt(base64.b64decode(stored["salt"]), 32, stored["scrypt_n"], 8, 1).derive(user_key)
    master_key = unseal(derived, "master key", base64.b64decode(stored["master_key"]))
    assert HKDF(SHA256(), 16, bytes(16), b"key check").derive(master_key).hex() == stored["key_check"]
    return master_key


def master_keys(directory, key_file):
    """Yields the master key, and those of first runs that were killed. It needs no backup.json."""
    for path in directory.glob("keys/*"):
        if hashlib.sha256(text := path.read_bytes()).hexdigest()[:16] == path.name:
            with contextlib.suppress(Unreadable):
                yield unwrap(text, key_file.read_bytes().rstrip(b"\r\n"))


def store_cheap_key(beside, master_key, key_file):
    """Stores a key like the object `beside`, but with the lowest cost, so that many runs take little time. Returns its object."""
    stored, salt = json.loads(beside.read_text()), os.urandom(SALT)
    derived = Scrypt(base64.b64decode(stored["salt"]), 32, 2, 8, 1).derive(key_file.read_bytes().rstrip(b"\r\n"))
    sealed = salt + AESGCM(HKDF(SHA256(), 32, salt, b"master key").derive(derived)).encrypt(bytes(12), master_key, None)
    text = json.dumps(stored | {"scrypt_n": 2, "master_key": base64.b64encode(sealed).decode()}).encode()
    (path := beside.with_name(hashlib.sha256(text).hexdigest()[:16])).write_bytes(text)
    return path


def content_of(directory, key_file, path):
    sealed = path.read_bytes()
    for master_key in master_keys(directory, key_file):
        with contextlib.suppress(Unreadable):
            return unseal(master_key, str(path.relative_to(directory)), sealed)
    raise Unreadable(f"no key opens {path}")
