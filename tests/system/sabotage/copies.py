"""The places where jobs keep their copies. Each can be read, and damaged. A method raises Refused if there is nothing to damage."""

import contextlib
import re
import shutil
import time

from tests.support import sealed_backup
from tests.support.client import EARLIEST, LATEST
from tests.support.log_files import base_offset, last_offset
from tests.support.record_batches import encode_batch
from tests.support.retrying_client import Refused
from tests.system.sabotage import reader

HEAD = 4  # offsets that delete_head() deletes
EXPIRY_SECONDS_MAX = 15
FOREIGN = [(b"foreign", b"foreign")]


class ClusterCopy:
    def __init__(self, site, workload):
        self.site, self.client, self.workload = site, site.client, workload
        self.topic = workload.orders

    def read(self):
        return reader.read_cluster(self.client, self.workload.topics, self.workload.group)

    def ensure_topic(self):
        """Creates the topic beforehand, unless the job has created it."""
        if not self.client.partitions(self.topic):
            self.workload.create_topic(self.client, self.topic)

    def delete_head(self):
        self.client.delete_records(self.topic, 0, HEAD)

    def delete_records(self):
        for topic in self.workload.topics:
            policy = self.client.all_settings(topic)["cleanup.policy"] if self.client.partitions(topic) else "delete"
            if policy == "compact":  # which refuses DeleteRecords
                self.client.change_setting(topic, "cleanup.policy", "compact,delete")
            for index in range(max(1, self.client.partitions(topic))):
                self.client.delete_records(topic, index, LATEST)
            if policy == "compact":
                self.client.change_setting(topic, "cleanup.policy", policy)

    def delete_topic(self):
        self.client.delete_topic(self.topic)

    def create_again(self, partitions=None):
        if not self.client.partitions(self.topic):
            self.workload.create_topic(self.client, self.topic, partitions)
            return
        self.delete_topic()
        with contextlib.suppress(Refused):  # the job was faster
            self.workload.create_topic(self.client, self.topic, partitions)

    def add_partition(self):
        self.ensure_topic()
        self.client.grow_topic(self.topic, self.client.partitions(self.topic) + 1)

    def append_foreign_record(self):
        self.ensure_topic()
        self.client.put_batch(self.topic, 0, encode_batch(FOREIGN))

    def lose_disk(self):
        with self.site.killed():
            LogDirCopy(self.site.log_dir, self.workload).lose_disk()


class SharedCopy(ClusterCopy):
    """Its topics exist, and other producers write to them. Their records are no part of the copy."""

    def __init__(self, site, workload):
        super().__init__(site, workload)
        for topic in workload.topics:
            workload.create_topic(self.client, topic)
        self.append_foreign_record()

    def read(self):
        contents = super().read()
        for topic in contents.topics.values():
            for records in topic.partitions.values():
                records[:] = [record for record in records if (record.key, record.value) not in FOREIGN]
        return contents


class LogDirCopy:
    def __init__(self, directory, workload, has_markers=True):
        self.directory, self.workload, self._has_markers = directory, workload, has_markers
        self.topic = workload.orders

    def read(self):
        return reader.read_log_dir(self.directory, self.workload.topics, self.workload.group, self._has_markers)

    def _segments(self, partition):
        if not (segments := sorted(self.directory.glob(f"{partition}/*.log"))):
            raise Refused(f"the log dir has no {partition}")
        return segments

    def _delete_before(self, partition, offset=None):
        """Leaves one segment, as retention does: its name is the first offset that is left."""
        segments = self._segments(partition)
        found = [batch for segment in segments for batch in reader.whole_batches(segment.read_bytes())]
        if not found:
            raise Refused(f"{partition} is empty")
        offset = offset or last_offset(found[-1]) + 1
        for path in [path for segment in segments for path in segment.parent.glob(f"{segment.stem}.*")]:
            path.unlink()
        segments[0].with_name(f"{offset:020}.log").write_bytes(b"".join(batch for batch in found if base_offset(batch) >= offset))

    def delete_head(self):
        self._delete_before(f"{self.topic}-0", HEAD)

    def delete_records(self):
        self._delete_before(f"{self.topic}-0")
        for partition in (f"{self.topic}-1", f"{self.workload.users}-0"):
            with contextlib.suppress(Refused):  # a restore has not come to it yet
                self._delete_before(partition)

    def delete_topic(self):
        for partition in {segment.parent for segment in self._segments(f"{self.topic}-*")}:
            shutil.rmtree(partition)

    def append_foreign_record(self):
        if not (partition := self.directory / f"{self.topic}-0").exists():
            partition.mkdir(parents=True)
            (partition / f"{0:020}.log").touch()
        segment = self._segments(partition.name)[-1]
        found = reader.whole_batches(segment.read_bytes())
        offset, epoch = (last_offset(found[-1]) + 1, int.from_bytes(found[-1][12:16], "big")) if found else (int(segment.stem), 0)
        with segment.open("r+b") as file:
            file.seek(sum(map(len, found)))
            file.write(encode_batch(FOREIGN, offset=offset, epoch=epoch))

    def lose_disk(self):
        """The partition keeps its topic id, and loses all records."""
        for path in list(self._segments(f"{self.topic}-0")[0].parent.iterdir()):
            if path.name != "partition.metadata":
                path.unlink()


class LinkCopy(ClusterCopy):
    """A link refuses DeleteRecords, and while it is down its copies have no leader. So acts use the retention, or the link's log dir."""

    def __init__(self, site, workload, log_dir, is_link_up):
        super().__init__(site, workload)
        self._files, self._is_link_up = LogDirCopy(log_dir, workload), is_link_up

    def delete_head(self):
        self._files.delete_head()

    def delete_records(self):
        if not self._is_link_up():
            self._files.delete_records()
            return
        self.client.change_setting(self.topic, "retention.ms", 1000)
        deadline = time.monotonic() + EXPIRY_SECONDS_MAX
        while not (has_expired := self.client.offset(self.topic, 0, EARLIEST) > 0) and time.monotonic() < deadline:
            time.sleep(0.1)
        self.client.change_setting(self.topic, "retention.ms", -1)
        if not has_expired:
            raise Refused("the link has kept its records")

    def append_foreign_record(self):
        (self._files if self._files.directory.exists() and not self._is_link_up() else super()).append_foreign_record()

    def lose_disk(self):
        self._files.lose_disk()


class BackupCopy:
    def __init__(self, directory, workload, key_file=None):
        self.directory, self.workload, self.key_file = directory, workload, key_file

    def content_of(self, path):
        if not self.key_file:
            return path.read_bytes()
        try:
            return sealed_backup.content_of(self.directory, self.key_file, path)
        except sealed_backup.Unreadable:
            return b""

    def read(self):
        return reader.read_backup(self.directory, self.workload.topics, self.workload.group, self.content_of)

    def objects(self):
        """Returns all objects with records, the oldest first."""
        return sorted(self.directory.glob("data/*/*"), key=lambda path: (int(path.parent.name.split("-")[0]), path.name))

    def objects_of_topic(self):
        if not (found := [path for path in self.objects() if f'"{self.workload.orders}-0"'.encode() in self.content_of(path)]):
            raise Refused("the backup has no records")
        return found

    def delete_head(self):
        self.objects_of_topic()[0].unlink()

    def delete_records(self):
        self.objects_of_topic()
        for path in self.objects():
            path.unlink()

    def delete_topic(self):
        """Topics share objects and the catalog, so the whole place is emptied."""
        self.objects_of_topic()
        for path in [path for path in self.directory.rglob("*") if path.is_file()]:
            path.unlink()

    def change_byte(self):
        """The first value of the oldest object becomes another one. A key of `orders` equals its value."""
        path = self.objects_of_topic()[0]
        if not (found := re.search(rb"(\d{9})\x12(\1)", self.content_of(path))):
            raise Refused("the object has no record")
        content = bytearray(path.read_bytes())
        content[sealed_backup.position_of(found.start(2)) if self.key_file else found.start(2)] ^= ord("0") ^ ord("9")
        path.write_bytes(content)

    def lose_disk(self):
        """The newest object loses its content."""
        self.objects_of_topic()[-1].write_bytes(b"")
