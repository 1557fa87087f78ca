"""Records that are missing, or have an unusual form. Rows 3, 4, 5, 8 and 14."""

from dataclasses import replace

from tests.support.letter_logs import PRODUCER, batch, log
from tests.support.troubles import rebuild_batches, use_old_format
from tests.system.situations.table import HEALTHY, IDENTICAL, Cell, NotApplicable, all_continue, only, row, slow

SAME_RECORDS = replace(IDENTICAL, flags=["--records"])
GAP = "offsets 5 to 7"


@row(3,
     follow=Cell("stops the partition", says=GAP, status={"state": "stopped_by_gap", "failed": 1}, has="abcde", exit=5),
     mirror=Cell("stops the partition", says=GAP, status={"state": "gap", "failed": 1}, has="abcde", exit=5),
     link=Cell("stops the partition", says=GAP, status={"state": "gap", "failed": 1}, has="abcde"),
     backup=Cell("continues after the gap", says=GAP, status={"failed": 0}, has="ij"),
     verify=Cell("reports a difference", says="orders-0", exit=4, ends=True),
     consume=Cell("continues after the gap", says="no offset 5.* 8", has="abcdeij"))
def records_are_deleted_unread(scene):
    scene.copy()
    scene.source.serve(log("........ij"))


COMPACTED = ["cleanup.policy=compact", "log.cleaner.enable=false"]  # the story removes the records
IN_DOUBT = Cell("continues, with a warning and a mark", says="missed tombstones.*--accept-keys orders",
                status={"keys_in_doubt": 1, "failed": 0}, has="abcdeg")
ACCEPTED = Cell("removes the mark", status=HEALTHY | {"keys_in_doubt": 0}, has="abcdegh", never="missed tombstones")


def miss_a_tombstone(scene):
    """The tombstone for "b" had offset 5."""
    scene.source.settings = [*COMPACTED, "delete.retention.ms=1"]
    scene.copy()
    scene.stop()
    scene.source.serve(log("a.cde.g"))
    scene.start()


@row(4, follow=IN_DOUBT, link=IN_DOUBT,
     mirror=Cell("removes the key", says="repaired: removed 1 key ", status=HEALTHY | {"keys_in_doubt": 0}),
     backup=Cell("copies the partition again", says="tombstones|compact.*again", status=HEALTHY, has="acdeg"),
     verify=Cell("reports a difference", says="orders-0", exit=4, ends=True),
     consume=NotApplicable("it has no copy that could keep a deleted key"))
def tombstone_is_compacted_unread(scene):
    miss_a_tombstone(scene)


@slow
@row(4, only("it keeps no mark, or removes the keys by itself", follow=ACCEPTED, link=ACCEPTED))
def mark_stays_until_keys_are_accepted(scene):
    miss_a_tombstone(scene)
    scene.wait_for_copy("abcdeg")
    scene.wait_for(scene.command.stores_mark, "a stored mark")
    scene.stop()
    scene.start()
    scene.wait_for_status({"keys_in_doubt": 1})
    scene.stop()
    scene.start("--accept-keys", "orders")
    scene.append("h")
    scene.wait_for(lambda: not scene.command.stores_mark(), "the removal of the stored mark")


@row(4, all_continue("acdeg"))
def new_copy_of_compacted_topic(scene):
    scene.source.settings = COMPACTED
    scene.serve(log("a.cde.g"))


NAMES_PRODUCER = Cell("names the transaction", says=f"open transaction of producer {PRODUCER}", status={"keys_in_doubt": 1}, has="abcdeg")


@row(4, only("it keeps no open transaction across a hole", follow=NAMES_PRODUCER, link=NAMES_PRODUCER))
def marker_is_compacted_unread(scene):
    scene.source.settings = [*COMPACTED, "delete.retention.ms=1"]
    scene.copy(log("abc") + batch(3, "d", in_transaction=True) + batch(4, "e"))
    scene.stop()
    scene.source.serve(log("abc.e.g"))
    scene.start()


REFUSES = Cell("names the offsets and the remedy", says=r"offset.*format.*mirror", status={"failed": 1}, never="corrupt|damaged")
NAMES_FORMAT = replace(REFUSES, status={"failed": 1, "trouble": "old-format"})
OLD_FORMAT = all_continue("abcde") | {"follow": NAMES_FORMAT, "link": REFUSES, "backup": NAMES_FORMAT}


@row(5, OLD_FORMAT, verify=replace(REFUSES, says="offset.*format.*--records", status={}, exit=1, ends=True))
def message_format_0(scene):
    scene.apply(use_old_format(0, end=3))
    scene.serve(release="2.4")


@row(5, OLD_FORMAT, verify=SAME_RECORDS)
def message_format_1(scene):
    scene.apply(use_old_format(1, end=3))
    scene.serve(release="2.4")


@row(8, all_continue("abcdefg"), verify=SAME_RECORDS)
def batches_are_built_for_each_fetch(scene):
    scene.apply(rebuild_batches())
    scene.copy(release="2.4")
    scene.stop()
    scene.append("fg")
    scene.start()


@row(8, all_continue("abcdefg"), verify=replace(SAME_RECORDS, does="reports the copy as behind", says="behind",
                                                flags=["--records", "--max-lag", "2"]))
def batch_overlaps_the_copy(scene):
    scene.copy(release="2.4")
    scene.source.serve(log("abc") + batch(3, "defg"))


COPIES_IT = Cell("copies the open transaction too", status=HEALTHY, has="abcde")
WAITING = "2 offsets wait .* transaction that is still open.* min"


@slow
@row(14, follow=COPIES_IT, link=COPIES_IT,
     mirror=Cell("waits before the transaction", says=WAITING, status={"lag": 2, "troubles": [], "failed": 0}, has="abc"),
     backup=replace(COPIES_IT, does="copies the transaction, which a restore aborts", has="abcde!"),
     verify=IDENTICAL,
     consume=Cell("waits before the transaction", says=WAITING, has="abc"))
def transaction_is_open(scene):
    scene.serve(log("abc") + batch(3, "d", in_transaction=True) + batch(4, "e"))
