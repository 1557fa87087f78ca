"""Serves a backup from an S3 store that has moved one entry of the catalog to its archive."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from tests.tools.backup.archive_store import ArchiveStore
from tests.tools.backup.damage_table import AWS

FIRST_ENTRY = f"log/{1:020}"
WITH_S3_LOGIN = ("env", *AWS)


@contextmanager
def serve_with_archived_entry(backup: Path) -> Iterator[tuple[str, ...]]:
    """Yields the location and flags that name the backup."""
    with closing(ArchiveStore(backup.parent)) as bucket:
        bucket.archived.add(backup / FIRST_ENTRY)
        yield f"s3://bucket/{backup.name}", *bucket.flags
