"""The jobs: how each is started, where its copy is, and which `verify` follows it. A new job is one class, and its name in JOBS."""

import contextlib
import enum
import functools
import re
import subprocess
import sys

from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DIVERGENCE, ROOT, Slipstream, program
from tests.system.sabotage.copies import BackupCopy, ClusterCopy, LinkCopy, LogDirCopy, SharedCopy
from tests.system.sabotage.object_store import ObjectStore
from tests.system.sabotage.reader import FOREVER, Contents
from tests.system.sabotage.workload import DAY_MS, HOUR_MS

UNTIL_CAUGHT_UP = ("--until", "caught-up")


class Has(enum.Flag):
    """What a job has, and what an act needs."""

    NOTHING = 0
    SOURCE_CLUSTER = enum.auto()  # it reads from a cluster
    SOURCE_BACKUP = enum.auto()
    OWN_COPY = enum.auto()  # the job answers for the place of its copy; the caller of the library answers for its own storage
    LOGS = enum.auto()  # that copy consists of logs, to which others can append
    TARGET_CLUSTER = enum.auto()
    TARGET_RIGHTS = enum.auto()  # the target can refuse it something; a link is a super user there
    GROUPS = enum.auto()  # it copies the offsets of groups
    PAUSE_COMMAND = enum.auto()
    SCRUB = enum.auto()  # at its start it reads all bytes of its copy


@functools.cache
def has_flag(command, flag):
    """Returns False for a release whose command lacks the flag."""
    return flag in re.findall(r"--[\w-]+", subprocess.run([program(), command, "--help-all"], capture_output=True, text=True, check=True).stdout)


def has_gate():
    return has_flag("verify", "--complete")


class Job:
    has = Has.NOTHING
    processes = 1
    needs_kafka_target = False
    ends_by_itself = True  # False: start() first stops the last run
    hands_over = False  # its success lets clients write to the copy, so it succeeds only once
    stores_at_end = False  # nothing is in the copy before a run ends
    is_gate = False  # its success promises as much as that of `verify --complete`
    is_verified = True  # False: `verify` cannot judge its copy
    keeps_partitions = False  # it promises that the copy has no further partitions
    keeps_batches = True  # False: a plain `verify` needs --records
    retention_ms = FOREVER  # that its flags ask for
    last_record_bytes = 0  # of each wave
    slowness = 1  # how much longer than others it may need to react
    has_key = False  # its backup is encrypted

    def __init__(self, scene):
        self.scene, self.workspace, self.workload = scene, scene.workspace, scene.workload
        self.source, self.target = scene.source, scene.target
        self.directory = self.workspace.directory / "copy"
        self.topics, self.excluded = [self.workload.pattern, self.workload.users], []
        self.hold = self.source.proxy and self.source.proxy.hold
        self.runs = []  # since the last start
        self.goal = None  # what the source had at the last start
        self.until = UNTIL_CAUGHT_UP
        self.key_file, self.key_flags = None, ()
        if self.has_key:
            self.key_file = self.workspace.directory / "backup.key"
            self.key_file.write_text("the key of the encrypted backup\n")
            self.key_flags = ("--key-file", self.key_file)
        self.copy = self.make_copy()

    def make_copy(self):
        return ClusterCopy(self.target, self.workload) if self.target else LogDirCopy(self.directory, self.workload)

    def arguments(self):
        raise NotImplementedError

    def selection(self):
        return [*(f"--topic={topic}" for topic in self.topics), *(f"--exclude={topic}" for topic in self.excluded)]

    def after_wave(self):
        """The source has got more records."""

    def count_refills(self):
        """Returns how many runs have failed for lost records that a later run can only write after the others."""
        return 0

    def original(self):
        """Returns what a run or a `verify` that begins now has to find in the copy."""
        return self.workload.read()

    def start(self):
        self.goal = self.original()
        self.runs = []
        for _ in range(self.processes):
            self.start_process()

    def start_process(self):
        self.runs.append(self.scene.start(*self.arguments()))

    def has_copied(self, offset):
        """Returns True once the copy has what the job can write while it is held at the offset."""
        counts = [len(records) for topic in self.copy.read().topics.values() for records in topic.partitions.values()]
        return self.stores_at_end or sum(count >= offset for count in counts) >= sum(count for count, _ in self.workload.topics.values())

    @property
    def is_running(self):
        return any(run.running for run in self.runs)

    def finish(self):
        """Waits for the end, and returns the runs that have reported success."""
        self.scene.await_end(self.runs)
        return [run for run in self.runs if run.wait() == 0]

    def run_in_between(self):
        """Copies what is there, so that a later run can continue. Returns as finish() does."""
        self.start()
        return self.finish()

    def sides(self):
        """Returns the arguments of `verify` that name the original and the copy."""
        copy = ["--target", self.target.address, "--target-config", self.target.config] if self.target else [self.directory]
        return ["--bootstrap-server", self.source.address, "--source-config", self.source.config, *copy]

    @property
    def gate_has_group(self):
        return has_gate() and Has.TARGET_CLUSTER in self.has

    def start_gate(self):
        flags = ["--complete"] if has_gate() else [] if self.keeps_batches else ["--records"]
        return self.scene.start("verify", *self.sides(), *self.key_flags, *self.selection(), *flags,
                                *(["--group", self.workload.group] * self.gate_has_group))

    def start_swapped(self):
        """Starts a mirror from the copy to the original, with all flags that delete."""
        return self.scene.start("mirror", "--source", self.target.address, "--target", self.source.address, *self.selection(), *UNTIL_CAUGHT_UP,
                                "--follow-deletes", self.workload.orders, "--repair-keys", self.workload.users,
                                "--uncopied-dir", self.workspace.directory / "uncopied")


class Follow(Job):
    has = Has.SOURCE_CLUSTER | Has.OWN_COPY | Has.LOGS

    def arguments(self):
        return ["follow", "--bootstrap-server", self.source.address, "--config", self.source.config, *self.selection(),
                "--log-dir", self.directory, "--property", "log.write.mode=buffered", *self.until]


class Mirror(Job):
    has = Has.SOURCE_CLUSTER | Has.OWN_COPY | Has.LOGS | Has.TARGET_CLUSTER | Has.TARGET_RIGHTS | Has.GROUPS | Has.PAUSE_COMMAND
    keeps_batches = False

    def __init__(self, scene):
        super().__init__(scene)
        self.pages = []  # the --http address of each process since the last start

    def start(self):
        self.pages = []
        super().start()

    def arguments(self):
        self.pages.append(f"127.0.0.1:{free_port_range(1)}")
        return ["mirror", "--source", self.source.address, "--source-config", self.source.config, "--target", self.target.address,
                "--target-config", self.target.config, *self.selection(), "--group", self.workload.group, "--http", self.pages[-1],
                "--uncopied-dir", self.workspace.directory / "uncopied", *self.until]


class Standby(Mirror):
    """It keeps less than its source, on purpose."""

    retention_ms = DAY_MS

    def arguments(self):
        return [*super().arguments(), "--topic-config", f"retention.ms={self.retention_ms}"]


class SharedMirror(Mirror):
    """Each process answers for its share. So the job has succeeded if all have."""

    processes = 2

    def arguments(self):
        return [*super().arguments(), "--group-id", f"{self.workload.prefix}mirrors"]

    def finish(self):
        succeeded = super().finish()
        return succeeded if succeeded == self.runs else []


class Link(Job):
    """The link never ends by itself. `promote` reports the success."""

    has = Has.SOURCE_CLUSTER | Has.OWN_COPY | Has.LOGS | Has.TARGET_CLUSTER | Has.GROUPS
    needs_kafka_target = is_gate = keeps_partitions = True
    ends_by_itself = False
    keeps_batches = False  # `promote` begins a leader epoch
    slowness = 4

    def __init__(self, scene):
        super().__init__(scene)
        port = free_port_range(1)
        self.until = ()
        self.config = self.workspace.directory / "server.properties"
        self.config.write_text(f"""node.id={port}
listeners=PLAINTEXT://127.0.0.1:{port}
log.dirs={self.directory}
controller.quorum.bootstrap.servers=127.0.0.1:{scene.kafkas.get(scene.target_name).port}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
initial.broker.registration.timeout.ms=240000
broker.heartbeat.interval.ms=500
log.retention.check.interval.ms=200
""")
        self.workspace.callback(self.target.client.unregister_broker, port)

    def make_copy(self):
        return LinkCopy(self.target, self.workload, self.directory, lambda: self.is_running)

    def arguments(self):
        return ["mirror", "--mode", "link", "--source", self.source.address, "--source-config", self.source.config, *self.selection(),
                "--group", self.workload.group, "--target-config", self.config, "--replication-factor", 1, *self.until]

    def start(self):
        for run in self.runs:
            if run.running:
                run.terminate(240)
        super().start()
        self.scene.wait(lambda: "joined cluster" in self.runs[0].output, "the link's registration", self.runs, is_certain=True)

    def _await_copy(self):
        """After an act the copy may never be complete. The wait is short then, since `promote` waits for a link that lags."""
        self.scene.wait(lambda: not self.scene.findings(self.goal, with_group=True), "a complete copy", self.runs,
                        seconds=self.scene.give_up_seconds() / 3)

    def run_in_between(self):
        self.start()
        self._await_copy()
        self.runs[0].terminate(240)
        return None

    def finish(self):
        self._await_copy()
        self.goal = self.workload.read()
        promote = self.scene.start("mirror", "promote", "--target-config", self.config)
        self.scene.await_end([promote])
        return [promote] if promote.wait() == 0 else []


class Backup(Job):
    has = Has.SOURCE_CLUSTER | Has.OWN_COPY | Has.GROUPS
    stores_at_end = True

    def make_copy(self):
        return BackupCopy(self.directory, self.workload, self.key_file)

    def arguments(self):
        return ["backup", "--bootstrap-server", self.source.address, "--config", self.source.config, *self.selection(),
                "--group", self.workload.group, "--to", self.directory, *self.key_flags, *self.until]


class EncryptedBackup(Backup):
    has_key = True


class Scrub(Backup):
    has = Backup.has | Has.SCRUB

    def arguments(self):
        return [*super().arguments(), "--recheck", "--scrub", "1d"]

    def sides(self):
        return [*super().sides(), "--records"]


class EncryptedScrub(Scrub):
    has_key = True


class Restore(Job):
    """Its original is a backup, which gets objects of their own for each wave of records."""

    hands_over = keeps_partitions = True

    def __init__(self, scene):
        super().__init__(scene)
        self.backup = BackupCopy(self.workspace.directory / "store" / "backup", self.workload, self.key_file)
        self.store = self.workspace.enter_context(contextlib.closing(ObjectStore(self.backup.directory.parent)))
        self.workspace.proxies.append(self.store)
        self.hold = self.store.hold
        self._stored_to = 0

    def after_wave(self):
        self.goal = self.workload.read()
        run = self.scene.start("backup", "--bootstrap-server", self.source.client.address, "--topic", f"{self.workload.prefix}.*",
                               "--group", self.workload.group, "--to", self.backup.directory, *self.key_flags, *UNTIL_CAUGHT_UP)
        assert self.workspace.wait_for_end(run) == 0, "a false alarm: the backup has failed"
        for path in self.backup.objects_of_topic():
            self.store.first_offsets.setdefault(str(path.relative_to(self.store.directory)), self._stored_to)
        self._stored_to = len(self.goal.topics[self.workload.orders].partitions[0])

    def original(self):
        return self.goal

    def has_copied(self, offset):
        """It reads one partition after the other, and the last batch may still be in its memory."""
        topic = self.copy.read().topics.get(self.workload.orders)
        return topic and len(topic.partitions.get(0, [])) >= offset - 2

    def place(self):
        return ["--target", self.target.address, "--target-config", self.target.config] if self.target else ["--log-dir", self.directory]

    def arguments(self):
        return ["restore", "s3://bucket/backup", *self.store.flags, *self.key_flags, *self.selection(), *self.place()]

    def sides(self):
        return [self.backup.directory, *(self.place() if self.target else [self.directory])]


class RestoreIntoCluster(Restore):
    has = Has.SOURCE_BACKUP | Has.OWN_COPY | Has.LOGS | Has.TARGET_CLUSTER | Has.TARGET_RIGHTS | Has.GROUPS
    keeps_batches = False
    last_record_bytes = 4000  # more than a request takes, so no request has records of two waves

    def __init__(self, scene):
        """It reads ahead, and writes nothing while a download waits. So its writes are held."""
        super().__init__(scene)
        self.hold = self.target.proxy.hold_writes(self.workload.orders)
        self.target.config.write_text(self.target.config.read_text() + "max.request.size=3000\n")

    def start_swapped(self):
        """Restores into the cluster that was backed up."""
        return self.scene.start("restore", self.backup.directory, *self.key_flags, "--target", self.source.address)


class EncryptedRestore(RestoreIntoCluster):
    has_key = True


class Append(RestoreIntoCluster):
    """It changes no setting and no group, and takes no compacted topic."""

    has = Has.SOURCE_BACKUP | Has.OWN_COPY | Has.LOGS | Has.TARGET_CLUSTER
    is_verified = keeps_partitions = False
    retention_ms = HOUR_MS  # any will do that keeps the records for now

    def __init__(self, scene):
        super().__init__(scene)
        self.topics = [self.workload.orders]

    def make_copy(self):
        return SharedCopy(self.target, self.workload)

    def original(self):
        return Contents({self.workload.orders: self.goal.topics[self.workload.orders]})

    def arguments(self):
        return [*super().arguments(), "--append", "--from-offset", 0]

    def count_refills(self):
        return sum(run.process.returncode == EXIT_DIVERGENCE and "has deleted appended records" in run.stderr for run in self.scene.runs)

    def start_swapped(self):
        return self.scene.start("restore", self.backup.directory, "--target", self.source.address, *self.selection(), "--append")


class RestoreIntoLogDir(Restore):
    has = Has.SOURCE_BACKUP | Has.OWN_COPY | Has.LOGS | Has.GROUPS
    last_record_bytes = 128 << 10  # it keeps batches below 256 KiB in memory until its end


class Import(Job):
    """The library, in importer.py. That program stores the batches as a log dir has them, so `verify` can read them."""

    has = Has.SOURCE_CLUSTER

    def make_copy(self):
        return LogDirCopy(self.directory, self.workload, has_markers=False)

    def start_process(self):
        properties = "bootstrap.timeout.ms=240s\n" + "".join(f"topics.exclude={topic}\n" for topic in self.excluded)
        run = Slipstream(self.workspace.directory, "-B", ROOT / "tests/system/sabotage/importer.py", program().with_name("libslipstream.so"),
                         self.source.address, self.directory, ",".join(self.topics), properties, command=sys.executable)
        self.workspace.callback(run.kill)
        self.scene.runs.append(run)
        self.runs.append(run)


JOBS = {"follow": Follow, "mirror": Mirror, "standby": Standby, "shared": SharedMirror, "link": Link, "backup": Backup, "scrub": Scrub,
        "restore-cluster": RestoreIntoCluster, "restore-dir": RestoreIntoLogDir, "import": Import,
        "encrypted": EncryptedBackup, "append": Append, "scrub-encrypted": EncryptedScrub, "restore-encrypted": EncryptedRestore}
