"""A source with tiered storage, and other responses without records. Rows 20 to 22."""

import re
from dataclasses import replace

from tests.support.api_keys import FETCH, LIST_OFFSETS
from tests.support.letter_logs import log
from tests.support.troubles import UNKNOWN_SERVER_ERROR, compact_away, for_requests, need_time_to_read, refuse, withhold_records
from tests.system.situations.commands import Backup, Verify
from tests.system.situations.rows_waiting import all_wait
from tests.system.situations.table import FALSE_ALARM, IDENTICAL, Cell, NotApplicable, all_continue, only, row, slow

WITHHELD = "orders-0: .*sends no records from offset"
RECORDS = ("--records",)


def restart(scene, rules, release=None):
    """The command finds its position while the rules apply."""
    scene.copy(release=release)
    scene.stop()
    scene.append("fg")
    scene.apply(rules)
    scene.start()


def interrupt_a_read(scene, rules):
    """Applies the rules to new records until the command has reacted."""
    scene.copy()
    scene.apply(rules)
    scene.source.reconnect()
    scene.append("fg")
    scene.check()
    scene.apply({})


@slow
@row(20, all_wait(WITHHELD, {"failed": 0, "caught_up": 0}), verify=Cell("says so, and waits", says=WITHHELD, ends=True))
def remote_quota_lasts(scene):
    interrupt_a_read(scene, withhold_records())


@row(20, all_continue("abcdefg"), verify=replace(IDENTICAL, flags=RECORDS))
def remote_quota_at_a_restart(scene):
    restart(scene, for_requests(8, withhold_records()))


@row(20, {column: replace(cell, never=f"{FALSE_ALARM}|cannot check") for column, cell in all_continue("abcdefg").items()})
def empty_responses_at_a_restart_without_topic_ids(scene):
    restart(scene, for_requests(8, withhold_records()), release="2.4")


@row(20, all_continue("abcdefg"))
def broker_needs_time_to_read(scene):
    restart(scene, need_time_to_read())


@row(20, all_continue("abcfg"), verify=Cell("compares what is left", says=" 3 records.*identical", ends=True, flags=RECORDS))
def last_offsets_are_compacted_away(scene):
    scene.serve()
    scene.apply(compact_away(range(3, 5)))
    if isinstance(scene.command, Verify):
        scene.command.batches = log("abc")
    elif isinstance(scene.command, Backup):
        scene.wait_for_status({"records": 3})  # its first restore point needs the next record
    else:
        scene.wait_for(lambda: scene.command.copied() == "abc", "a copy of 'abc'")
    scene.append("fg")


@row(21, all_continue("abcde"))
def remote_store_fills_only_small_responses(scene):
    scene.serve()
    scene.apply(withhold_records(above_bytes=200_000))


@row(22, {column: replace(cell, ends=column not in ("link", "consume"), status={}) for column, cell in all_continue("abcde").items()})
def remote_store_fails_briefly(scene):
    scene.serve()
    scene.apply(for_requests(3, refuse(UNKNOWN_SERVER_ERROR, FETCH)))
    scene.start_until_caught_up()


@slow
@row(22, all_wait("UNKNOWN_SERVER_ERROR", {"failed": 0}), verify=Cell("gives up", says="UNKNOWN_SERVER_ERROR", exit=1, ends=True))
def remote_store_fails(scene):
    interrupt_a_read(scene, refuse(UNKNOWN_SERVER_ERROR, FETCH))


@slow
@row(22, all_wait(WITHHELD, {"failed": 0, "caught_up": 0}), verify=NotApplicable("it gives up at the error"))
def remote_store_fails_and_is_slow_then(scene):
    scene.copy()
    scene.apply(refuse(UNKNOWN_SERVER_ERROR, FETCH))
    scene.append("fg")
    scene.wait_for(lambda: re.search("tiered storage fails|fetch: UNKNOWN_SERVER_ERROR", scene.run.output), "a line about the error")
    scene.apply(withhold_records())
    scene.check()
    scene.apply({})


@row(22, only("it begins at no time, or has no time limit",
              consume=Cell("fails", says="--timeout-ms expired", has="", exit=1, ends=True, flags=("--offset", "1h ago", "--timeout-ms", "3000"))))
def remote_store_fails_in_the_search_for_a_time(scene):
    scene.serve()
    scene.apply(refuse(UNKNOWN_SERVER_ERROR, LIST_OFFSETS))
