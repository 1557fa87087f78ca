"""Each command names the one part that is slow. tests/kafka/long_slow_parts.py has the rows of `join` and a link."""

from bench.compare.large.slow_store import BUCKET, SlowStore
from tests.support.program_runs import EXIT_DONE
from tests.support.slow_parts import BACKLOG, HTTP, SLOW_RATE, THROTTLE, SlowPartTestCase, slow_disk

SMALL_SPOOL = ("--spool", "8MiB")
STORE_KEYS = ("env", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test")


class SlowPartTest(SlowPartTestCase):
    leaders_per_test = True

    @classmethod
    def set_up_class(cls):
        cls.source = cls.lead("source", "--generate", f"orders:2:{BACKLOG}").address
        cls.backup = cls.work / "backup"
        stored = cls.start("backup", "--bootstrap-server", cls.source, "--to", cls.backup, "--topic", "orders", *SMALL_SPOOL, "--until", "caught-up")
        assert stored.wait() == EXIT_DONE, str(stored)

    def setUp(self):
        self.files = self.work / self._testMethodName
        self.target = self.lead("target").address
        self.new_backup = self.files / "backup"

    def arguments(self, command):
        return {"follow": ("follow", "--bootstrap-server", self.source, "--log-dir", self.files / command, *HTTP),
                "mirror": ("mirror", "--source", self.source, "--target", self.target, "--topic-prefix", "east.", *HTTP),
                "backup": ("backup", "--bootstrap-server", self.source, "--to", self.new_backup, *SMALL_SPOOL, *HTTP),
                "restore-cluster": ("restore", "--from", self.backup, "--target", self.target),
                "restore-files": ("restore", "--from", self.backup, "--log-dir", self.files / command)}[command]

    def assert_all_name(self, commands, cause, words, address=None, flags=(), prefix=lambda _: ()):
        runs = {command: self.start(*self.arguments(command), "--topic", "orders", *flags, prefix=prefix(command)) for command in commands}
        for run in runs.values():
            self.addCleanup(run.kill)
        for command, run in runs.items():
            with self.subTest(command):
                run.wait_for_output(f", limited by {words}\n")
                if "--http" in run.args:
                    self.assert_limited_by(run, cause, words, address)

    def test_a_slow_source(self):
        proxy = self.slow_proxy()
        self.source = self.lead("source", "--generate", f"orders:2:{BACKLOG}", "--broker-id", 7, proxy=proxy).address
        self.assert_all_name(("follow", "mirror", "backup"), "source", "source broker 7", proxy.address)

    def test_one_slow_broker_of_the_target(self):
        proxy = self.slow_proxy()
        self.target = self.lead("first", "--controller").address
        self.lead("second", "--join", self.target, "--broker-id", 2, proxy=proxy)
        self.assert_all_name(("mirror", "restore-cluster"), "target", "target broker 2", proxy.address)

    def test_a_slow_store(self):
        store = SlowStore(0, SLOW_RATE)
        self.addCleanup(store.close)
        store.objects = {f"old/{path.relative_to(self.backup)}": path.read_bytes() for path in self.backup.rglob("*") if path.is_file()}
        self.backup, self.new_backup = f"s3://{BUCKET}/old", f"s3://{BUCKET}/new"
        self.assert_all_name(("backup", "restore-cluster", "restore-files"), "store", "the store", flags=store.flags, prefix=lambda _: STORE_KEYS)

    def test_a_slow_disk(self):
        self.assert_all_name(("follow", "restore-files"), "disk", "the disk", prefix=lambda command: slow_disk(self.files / command, "orders"))

    def test_a_throttle(self):
        self.assert_all_name(("follow", "mirror", "backup", "restore-cluster", "restore-files"), "throttle", "the throttle", flags=THROTTLE)
