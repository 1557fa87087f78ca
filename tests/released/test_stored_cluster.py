"""Cluster and Member continue from the store and the log dirs that a release has written."""

from tests.released.cluster_program import run_cluster_program
from tests.released.program import ProgramTest

STORED_VIEW = """\
broker 1: broker1:9092 in rack1 alive
broker 2: broker2:9092 in rack2 alive leaving
broker 3: broker3:9092 in rack3 dead
moved: retention.ms=-1
moved-0: leader 1 replicas 1,3,2 isr 1 offline 3 adding 3 removing 2
orders: min.insync.replicas=2 retention.ms=-1
orders-0: leader 1 replicas 1,2,3 isr 1 eligible 2 offline 3
orders-1: leader 1 replicas 2,3,1 isr 1 eligible 2 offline 3
orders-2: leader 1 replicas 3,1,2 isr 1 eligible 2 offline 3
shrunk: retention.ms=-1
shrunk-0: leader 1 replicas 1 isr 1
stranded: retention.ms=-1
stranded-0: leader -1 replicas 3 isr 3 offline 3
"""
START_ALL = "start 1", "start 2", "start 3", "sync"


class ClusterTest(ProgramTest):
    archive = "log_dirs_7.tar.xz"  # see write_library_cluster in write_cluster.py

    def run_steps(self, *steps):
        return run_cluster_program(self.work, self.dir / "cluster", *steps)

    def test_the_store_has_the_same_state(self):
        self.assertEqual(self.run_steps("show"), STORED_VIEW)
        self.assertEqual(self.run_steps("epochs").splitlines()[1:], (self.dir / "cluster" / "epochs").read_text().splitlines()[1:])

    def test_the_log_dirs_keep_their_epochs_and_clean_stops(self):
        logs = self.run_steps("logs 2", "logs 3")
        self.assertIn("broker 2: clean stop epoch 8589934594\n", logs)
        self.assertIn("broker 3: clean stop epoch -1\n", logs)
        self.assertIn("orders-0: id b535ec816b0c44a0b41803b25b6427d2 end 3, epoch 1 from 0, epoch 5 from 2\n", logs)

    def test_the_killed_broker_catches_up_and_pending_changes_end(self):
        view = self.run_steps(*START_ALL, "append orders 0 l", "sync", "show")
        self.assertIn("moved-0: leader 1 replicas 1,3 isr 1,3\n", view)
        self.assertIn("stranded-0: leader 3 replicas 3 isr 3\n", view)

        self.assertEqual(self.run_steps(*START_ALL, "read 3").splitlines(),
                         ["moved-0: 0=e 1=k", "orders-0: 0=a 1=b 2=i 3=l", "orders-1: 0=c", "orders-2: 0=d 1=j", "stranded-0: 0=g"])

    def test_a_member_refuses_a_store_that_was_emptied(self):
        for piece in (self.dir / "cluster" / "store").iterdir():
            piece.unlink()
        self.assertEqual(self.run_steps("start 1"), "broker 1 has seen a state that the store lacks\n")
