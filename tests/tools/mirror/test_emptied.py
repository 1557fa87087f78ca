"""A batch that is on its way reaches a log that was emptied. If it lands there, nobody may report success for that copy."""

import itertools
import threading

from tests.support.api_keys import CREATE_TOPICS, DELETE_TOPICS, LIST_OFFSETS, METADATA, PRODUCE
from tests.support.exchange import errors_in
from tests.support.kafka_wire import array, int32, string
from tests.support.messages import partitions_of
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.support.proxy import Proxy
from tests.support.two_leaders import TwoLeadersTestCase

COPIED = 10
LOSS = "orders-0 has lost records, but still has later copied records"
NOT_ENOUGH_REPLICAS, OUT_OF_ORDER_SEQUENCE_NUMBER = 19, 45


def take_any_sequence(call):
    """As Kafka up to 4.4. Our broker takes such a batch only when it comes again."""
    response = call.forward()
    return call.forward() if NOT_ENOUGH_REPLICAS in errors_in(response) else response


def take_only_sequence_0(call):
    """As Kafka with KAFKA-15591."""
    response = call.forward()
    for partition in partitions_of(response):
        if partition["error"] == NOT_ENOUGH_REPLICAS:
            partition["error"] = OUT_OF_ORDER_SEQUENCE_NUMBER
    return response


class HoldingProxy(Proxy):
    """While a test holds `topics_lock`, no client learns which topics exist, or creates one."""

    def __init__(self):
        self.topics_lock = threading.Lock()
        super().__init__()

    def _respond(self, frame, broker):
        if int.from_bytes(frame[:2], "big") not in (METADATA, CREATE_TOPICS):
            return super()._respond(frame, broker)
        with self.topics_lock:
            return super()._respond(frame, broker)


class EmptiedLogTest(TwoLeadersTestCase):
    proxy_type = HoldingProxy

    def delete_copy(self):
        self.target.call_once(DELETE_TOPICS, array([string("orders")]) + int32(10_000))
        wait_until(lambda: "orders" not in self.target.topics(), lambda: "the deletion")

    def create_copy_again(self):
        self.delete_copy()
        self.target.create("orders")

    def verify(self, expected):
        return self.check(expected, "verify", "--complete", *(f"kafka://{side.proxy.address}/orders" for side in (self.source, self.target)))

    def empty_before_next_batch(self, respond=take_any_sequence):
        def rule(call):
            self.target.proxy.rules = {}
            with self.target.proxy.topics_lock:  # else the mirror may create the topic, or begin again before the batch lands
                self.create_copy_again()
                return respond(call)

        self.target.proxy.rules = {PRODUCE: rule}

    def check_loss(self, on_their_way, loses_notes):
        self.source.produce("orders", 0, range(COPIED))
        run = self.run_mirror()
        self.empty_before_next_batch()
        self.source.produce("orders", 0, range(COPIED, COPIED + on_their_way))
        run.wait_for_output(LOSS)
        self.assertEqual(run.terminate(), EXIT_RUNTIME, str(run))
        for group in self.target.groups() if loses_notes else ():
            self.target.delete_group(group)
        self.verify(EXIT_DIVERGENCE)
        self.assertIn(LOSS, self.mirror(expected=EXIT_RUNTIME).stderr)
        self.verify(EXIT_DIVERGENCE)
        self.assertEqual(self.target.offset("orders", 0), on_their_way)
        self.delete_copy()
        self.mirror()
        self.verify(EXIT_DONE)
        self.assertEqual(self.target.read("orders", 0), self.source.read("orders", 0))

    def test_the_loss_is_found_until_the_topic_is_copied_again(self):
        """With as many records on their way as were copied, the log ends where the note says."""
        for number, (release, on_their_way, loses_notes) in enumerate(itertools.product((None, "2.4"), (2, COPIED), (False, True))):
            with self.subTest(release=release, on_their_way=on_their_way, loses_notes=loses_notes):
                self.source, self.target = self.new_cluster(f"source{number}"), self.new_cluster(f"target{number}")
                self.target.proxy.release = release
                self.source.create("orders")
                self.check_loss(on_their_way, loses_notes)

    def test_a_kill_before_the_loss_is_noted_hides_nothing(self):
        def rule(call):
            self.target.proxy.rules = {}
            run.kill()
            self.create_copy_again()
            response = take_any_sequence(call)
            has_landed.set()
            return response

        for number, (release, on_their_way) in enumerate(itertools.product((None, "2.4"), (2, COPIED))):
            with self.subTest(release=release, on_their_way=on_their_way):
                self.source, self.target = self.new_cluster(f"source{number}"), self.new_cluster(f"target{number}")
                self.target.proxy.release = release
                self.source.create("orders")
                self.source.produce("orders", 0, range(COPIED))
                run, has_landed = self.run_mirror(), threading.Event()
                self.target.proxy.rules = {PRODUCE: rule}
                self.source.produce("orders", 0, range(COPIED, COPIED + on_their_way))
                self.assertTrue(has_landed.wait(60))
                self.verify(EXIT_DIVERGENCE)
                self.assertIn(LOSS, self.mirror(expected=EXIT_RUNTIME).stderr)
                self.verify(EXIT_DIVERGENCE)
                self.mirror("--start-at", "common-end")
                self.mirror()
                self.assertRegex(self.verify(EXIT_DONE).stdout, "(?m)^accepted .*orders-0.*--start-at")

    def test_a_refused_batch_makes_the_mirror_copy_everything_again(self):
        for number, release in enumerate((None, "2.4")):
            with self.subTest(release=release):
                self.source, self.target = self.new_cluster(f"source{number}"), self.new_cluster(f"target{number}")
                self.target.proxy.release = release
                self.source.create("orders")
                self.source.produce("orders", 0, range(COPIED))
                run = self.run_mirror()

                self.empty_before_next_batch(take_only_sequence_0)
                self.source.produce("orders", 0, range(COPIED, COPIED + 2))
                run.wait_for_output("has lost all its records")
                wait_until(lambda: self.target.read("orders", 0) == self.source.read("orders", 0), run.__str__)
                self.assertEqual(run.terminate(), EXIT_DONE, str(run))
                self.verify(EXIT_DONE)

    def test_deleted_records_of_another_producer_do_not_count_as_copied(self):
        self.source.produce("orders", 0, range(COPIED))
        self.mirror()
        self.target.put("orders", 0, [("key", "of another producer")] * 3)
        self.target.delete_records("orders", 0, COPIED + 3)
        self.source.produce("orders", 0, range(COPIED, COPIED + 5))

        run = self.run_mirror()
        self.assertEqual(list(self.target.read("orders", 0).values()), list(self.source.read("orders", 0).values())[COPIED:])
        run.wait_for_output(f"up to 3 records may be copied again from offset {COPIED}")

    def test_start_at_end_skips_no_record_that_the_target_has_lost(self):
        run = self.run_mirror("--start-at", "orders=end")
        self.source.produce("orders", 0, range(COPIED))
        wait_until(lambda: self.target.offset("orders", 0) == COPIED, run.__str__)

        self.empty_before_next_batch(take_only_sequence_0)
        self.source.produce("orders", 0, range(COPIED, COPIED + 2))
        run.wait_for_output("--start-at would skip them")
        self.assertEqual(run.terminate(), EXIT_RUNTIME, str(run))

        self.mirror()
        self.assertEqual(self.target.read("orders", 0), self.source.read("orders", 0))

    def test_a_failure_counts_while_its_partition_is_tried_again(self):
        def drop(_call):
            raise ConnectionError

        self.target.create("orders")
        self.target.put("orders", 0, [("client", "no copy")])
        http = f"127.0.0.1:{free_port_range(1)}"
        run = self.start(*self.mirror_args("--http", http))
        self.addCleanup(run.kill)
        run.wait_for_output("is not mirrored any more")

        self.target.proxy.rules = {LIST_OFFSETS: drop}  # so the search for the position never ends
        self.check(EXIT_DONE, "resume", "--http", http, "--topic", "orders")
        self.assertEqual(run.terminate(), EXIT_RUNTIME, str(run))

    def test_a_mirror_does_not_retry_a_batch_into_our_emptied_log(self):
        """Without the proxy, whose version of Produce has no error messages. The topic keeps its id."""
        target = self.lead("direct", listen=f"127.0.0.1:{free_port_range(1)}")
        self.source.produce("orders", 0, range(COPIED))
        run = self.start("mirror", "--source", self.source.proxy.address, "--target", target.address, "--topic", "orders")
        self.addCleanup(run.kill)
        run.wait_for_output("1/1 partitions caught up")

        target.kill()
        for file in target.log_dir.glob("orders-0/0*"):
            file.unlink()
        target = self.lead("direct", listen=target.address)
        self.source.produce("orders", 0, range(COPIED, COPIED + 2))
        wait_until(lambda: target.client.read("orders", 0) == self.source.read("orders", 0), run.__str__)

    def test_the_first_batch_of_a_copy_may_land_in_the_new_topic(self):
        self.source.produce("orders", 0, range(COPIED))
        self.empty_before_next_batch()
        self.mirror()
        self.verify(EXIT_DONE)
        self.assertEqual(self.target.read("orders", 0), self.source.read("orders", 0))

    def test_a_failback_leaves_out_no_record_that_clients_wrote_to_such_a_copy(self):
        self.source.produce("orders", 0, range(COPIED))
        run = self.run_mirror()
        self.empty_before_next_batch()
        self.source.produce("orders", 0, range(COPIED, COPIED + 2))
        run.wait_for_output(LOSS)
        run.terminate()
        self.target.put("orders", 0, [("client", f"after the failover {number}") for number in range(2 * COPIED)])
        self.source, self.target = self.target, self.source
        self.mirror()
        self.assertEqual(self.target.offset("orders", 0), COPIED + 2 + 2 * COPIED)
