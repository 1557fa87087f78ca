"""A source that sends the client elsewhere, or lets it wait. Rows 9, 10 and 16."""

from dataclasses import replace

from tests.support.api_keys import FETCH
from tests.support.troubles import (
    OFFSET_OUT_OF_RANGE,
    POLICY_VIOLATION,
    act_as_replica,
    enforce_quota,
    for_requests,
    have_no_leader,
    limit_connects,
    list_replica,
    prefer_replica,
    refuse,
)
from tests.system.situations.table import FALSE_ALARM, Cell, all_continue, row, slow


def serve_with_replica(scene, rules_of_leader, rules_of_replica):
    scene.command.configure("client.rack=near")
    scene.serve()
    replica = scene.workspace.start_proxy()
    replica.rules = act_as_replica(replica.port) | rules_of_replica
    replica.connect_to(scene.source.broker_port)
    scene.apply(list_replica(replica.port) | rules_of_leader)


@row(9, all_continue("abcde"))
def leader_prefers_a_replica(scene):
    serve_with_replica(scene, prefer_replica(), {})


@row(9, all_continue("abcde"))
def preferred_replica_lacks_the_records(scene):
    serve_with_replica(scene, for_requests(2, prefer_replica()), refuse(OFFSET_OUT_OF_RANGE, FETCH))


def all_wait(says, status):
    waits = Cell("says so, waits and resumes", says=says, status=status, has="abcdefg", never=FALSE_ALARM)
    return {"follow": waits, "mirror": waits, "link": waits, "backup": waits, "consume": replace(waits, status={})}


def interrupt(scene, rules):
    """Applies the rules until the command has reacted."""
    scene.copy()
    scene.apply(rules)
    scene.check()
    scene.apply({})
    scene.resume()


@slow
@row(10, all_wait("throttles.*quota", {"failed": 0}), verify=Cell("says so, and waits", says="throttles.*quota", ends=True))
def quota_lasts(scene):
    interrupt(scene, enforce_quota())


@slow
@row(10, all_wait("POLICY_VIOLATION", {"failed": 0}), verify=Cell("gives up", says="POLICY_VIOLATION", exit=1, ends=True))
def policy_violation_lasts(scene):
    interrupt(scene, refuse(POLICY_VIOLATION, FETCH))


@row(10, all_continue("abcde"))
def quota_delays_first_fetch(scene):
    scene.serve()
    scene.apply_briefly(1, enforce_quota())


@row(10, all_continue("abcde"))
def policy_violation_in_first_fetches(scene):
    scene.serve()
    scene.apply_briefly(2, refuse(POLICY_VIOLATION, FETCH))


@row(10, all_continue("abcde"))
def too_many_connects(scene):
    scene.command.configure("security.protocol=SASL_PLAINTEXT", "sasl.mechanism=AWS_MSK_IAM")
    scene.apply(limit_connects())
    scene.serve()


LAG_IS_UNKNOWN = {"lag_unknown": 1, "caught_up": 0}


@slow
@row(16, all_wait(r"(broker|leader) .*127\.0\.0\.1", LAG_IS_UNKNOWN), verify=Cell("gives up", says="broker", exit=3, ends=True))
def source_does_not_respond(scene):
    scene.copy()
    scene.source.proxy.connect_to(None)
    scene.check()
    scene.source.reconnect()
    scene.resume()


@slow
@row(16, all_wait("no leader", LAG_IS_UNKNOWN), verify=Cell("gives up", says="no leader", exit=1, ends=True))
def partition_has_no_leader(scene):
    interrupt(scene, have_no_leader())
