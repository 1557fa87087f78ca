"""Each command names the one part that is slow. tests/system/kafka/long_slow_parts.py has the rows of `join`, a link and a slow disk."""

import time

from bench.compare.large.slow_store import BUCKET, SlowStore
from tests.support.api_keys import PRODUCE
from tests.support.program_runs import LONG_SESSIONS
from tests.support.proxy import Proxy
from tests.support.slow_parts import BACKLOG, SLOW_RATE, THROTTLE, SlowCopyTestCase

STORE_KEYS = ("env", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test")


class SlowPartTest(SlowCopyTestCase):
    def test_a_slow_source(self):
        proxy = self.slow_proxy()
        self.source = self.lead("source", "--generate", f"orders:2:{BACKLOG}", proxy=proxy).address
        self.assert_all_name(("follow", "mirror", "backup"), "source", "source broker 1", proxy.address)

    def test_one_slow_broker_of_the_target(self):
        proxy = self.slow_proxy()
        controller = self.lead("first", "--controller", "--property", "default.replication.factor=2", *LONG_SESSIONS)
        self.target = controller.address
        self.lead("second", "--join", self.target, "--broker-id", 2, *LONG_SESSIONS, proxy=proxy)
        controller.wait_for_output("broker 2 is alive")
        self.assert_all_name(("mirror", "restore-cluster"), "target", "target broker 2", proxy.address)

    def test_a_quota_of_the_target(self):
        def throttle(call):
            time.sleep(2)
            return call.forward() | {"throttle_ms": 2000}

        proxy = Proxy()
        self.addCleanup(proxy.close)
        self.target = self.lead("with-quota", proxy=proxy).address
        proxy.rules = {PRODUCE: throttle}
        self.assert_all_name(("mirror", "restore-cluster"), "throttle", "a quota of broker 1", proxy.address)

    def test_a_slow_store(self):
        store = SlowStore(0, SLOW_RATE)
        self.addCleanup(store.close)
        store.objects = {f"old/{path.relative_to(self.backup)}": path.read_bytes() for path in self.backup.rglob("*") if path.is_file()}
        self.backup, self.new_backup = f"s3://{BUCKET}/old", f"s3://{BUCKET}/new"
        self.assert_all_name(("backup", "restore-cluster", "restore-files"), "store", "the store", flags=store.flags, prefix=lambda _: STORE_KEYS)

    def test_a_throttle(self):
        self.assert_all_name(("follow", "mirror", "backup", "restore-cluster", "restore-files"), "throttle", "the throttle", flags=THROTTLE)
