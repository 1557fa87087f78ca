"""The acts. A new act is one function with @act. One that lasts yields, and ends after the `yield`."""

import contextlib
import signal
from collections.abc import Callable
from typing import NamedTuple

from tests.support.api_keys import DESCRIBE_CONFIGS, DESCRIBE_GROUPS, FETCH, FIND_COORDINATOR, LIST_GROUPS, METADATA, OFFSET_COMMIT, OFFSET_FETCH
from tests.support.messages import partitions_of
from tests.support.retrying_client import Refused
from tests.support.troubles import NO_DATA, READS, TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC, withhold_records
from tests.system.sabotage.jobs import Has
from tests.system.sabotage.workload import FIRST_WAVE, HOUR_MS

GROUP_AUTHORIZATION_FAILED = 30


class Act(NamedTuple):
    name: str
    do: Callable
    needs: Has
    needs_copy: bool = False  # something has been copied before
    needs_process: bool = False
    changes_flags: bool = False
    needs_start: bool = False  # only a start can notice it
    needs_kafka_source: bool = False
    restarts_target: bool = False  # so its target is never the Kafka that all cells share
    misleads: bool = False  # no client could see through it, so it ends before the job gets its last records
    erases_copy: bool = False  # of `orders`; a cluster deletes a topic's notes with it


ACTS = {}


def act(needs, **traits):
    def add(function):
        name = function.__name__.replace("_", "-")
        ACTS[name] = Act(name, function, needs, **traits)

    return add


@contextlib.contextmanager
def responding(site, rules):
    site.proxy.layers.append(rules)
    site.reconnect()
    yield
    site.proxy.layers.remove(rules)


def refuse_reads(proxy, name, error):
    def rule(call):
        response = call.forward()
        for partition in partitions_of({"topics": [topic for topic in response["topics"] if proxy.name_of(topic) == name]}):
            partition |= NO_DATA | {"error": error}
        return response

    return dict.fromkeys(READS, rule)


def hide_topic(proxy, name, error):
    """The list of all topics lacks it, and a request that names it gets the error."""
    def describe(call):
        response = call.forward()
        is_named = call.api == DESCRIBE_CONFIGS or call.request["topics"]
        hidden = {"error": error, "id": bytes(16), "partitions": [], "settings": []}
        return response | {"topics": [topic | hidden if topic["name"] == name else topic
                                      for topic in response["topics"] if is_named or topic["name"] != name]}

    return refuse_reads(proxy, name, error) | {METADATA: describe, DESCRIBE_CONFIGS: describe}


def refuse_commits(group):
    def rule(call):
        if call.request["group"] != group:
            return call.forward()
        for partition in partitions_of(call.request):
            partition["error"] = GROUP_AUTHORIZATION_FAILED
        return {"throttle_ms": 0, "topics": call.request["topics"]}

    return {OFFSET_COMMIT: rule}


def hide_group(group):
    refusal = {"error": GROUP_AUTHORIZATION_FAILED, "topics": [], "node": -1, "host": "", "port": -1}

    def list_groups(call):
        response = call.forward()
        return response | {"groups": [listed for listed in response["groups"] if listed["name"] != group]}

    def describe(call):
        response = call.forward()
        return response | {"groups": [each | refusal | {"members": []} if each["name"] == group else each for each in response["groups"]]}

    def find(call):
        response = call.forward()
        for coordinator in response.get("coordinators", []):
            coordinator |= refusal if coordinator["key"] == group else {}
        return response

    return refuse_commits(group) | {LIST_GROUPS: list_groups, DESCRIBE_GROUPS: describe, FIND_COORDINATOR: find,
                                    OFFSET_FETCH: lambda call: call.forward() | (refusal if call.request["group"] == group else {})}


# At the copy.

@act(Has.OWN_COPY, needs_copy=True)
def head_deleted(scene):
    scene.job.copy.delete_head()


@act(Has.OWN_COPY, needs_copy=True)
def records_deleted(scene):
    scene.job.copy.delete_records()


@act(Has.OWN_COPY, needs_copy=True, erases_copy=True)
def topic_deleted(scene):
    scene.job.copy.delete_topic()


@act(Has.OWN_COPY, needs_copy=True, restarts_target=True)
def disk_lost(scene):
    scene.job.copy.lose_disk()


@act(Has.SCRUB, needs_copy=True, needs_start=True)
def byte_changed(scene):
    scene.job.copy.change_byte()


@act(Has.TARGET_CLUSTER, erases_copy=True)
def topic_created(scene):
    scene.job.copy.create_again()


@act(Has.TARGET_CLUSTER, erases_copy=True)
def fewer_partitions(scene):
    scene.job.copy.create_again(partitions=1)


@act(Has.TARGET_CLUSTER)
def more_partitions(scene):
    scene.job.copy.add_partition()


@act(Has.LOGS)
def foreign_record(scene):
    scene.job.copy.append_foreign_record()


@act(Has.TARGET_CLUSTER)
def retention_put_back(scene):
    """No record is that old yet. So the broker deletes nothing after the last audit."""
    scene.job.copy.ensure_topic()
    scene.target.client.change_setting(scene.workload.orders, "retention.ms", HOUR_MS)


@act(Has.TARGET_CLUSTER)
def group_ahead(scene):
    scene.job.copy.ensure_topic()
    scene.target.client.commit(scene.workload.group, scene.workload.orders, 0, FIRST_WAVE)


@act(Has.TARGET_CLUSTER, needs_copy=True)
def group_deleted(scene):
    client, group = scene.target.client, scene.workload.group
    if not client.group_offsets(group):  # the job has not come to it yet
        client.commit(group, scene.workload.orders, 0, 0)
    client.delete_group(group)


@act(Has.TARGET_CLUSTER)
def group_runs(scene):
    member = scene.target.client.join(scene.workload.group, scene.workload.orders)
    yield
    scene.target.client.remove_member(scene.workload.group, member)


@act(Has.TARGET_RIGHTS)
def group_refused(scene):
    with responding(scene.target, refuse_commits(scene.workload.group)):
        yield


# At the source.

@act(Has.SOURCE_CLUSTER)
def topic_unreadable(scene):
    with responding(scene.source, {FETCH: refuse_reads(scene.source.proxy, scene.workload.users, TOPIC_AUTHORIZATION_FAILED)[FETCH]}):
        yield


@act(Has.SOURCE_CLUSTER)
def named_topic_forbidden(scene):
    with responding(scene.source, hide_topic(scene.source.proxy, scene.workload.users, TOPIC_AUTHORIZATION_FAILED)):
        yield


@act(Has.SOURCE_CLUSTER, needs_copy=True)
def copied_topic_forbidden(scene):
    with responding(scene.source, hide_topic(scene.source.proxy, scene.workload.orders, TOPIC_AUTHORIZATION_FAILED)):
        yield


@act(Has.SOURCE_CLUSTER | Has.GROUPS)
def group_forbidden(scene):
    """The group reads on, so an offset that was copied before is old."""
    with responding(scene.source, hide_group(scene.workload.group)):
        scene.workload.advance_group()
        yield


@act(Has.SOURCE_CLUSTER)
def empty_responses(scene):
    with responding(scene.source, withhold_records()):
        yield


@act(Has.SOURCE_CLUSTER, misleads=True)
def stale_metadata(scene):
    """The broker knows neither the newer topic nor the added partition."""
    def describe(call):
        response = call.forward()
        for topic in response["topics"]:
            topic["partitions"] = [partition for partition in topic["partitions"] if partition["index"] == 0]
        return response

    with responding(scene.source, hide_topic(scene.source.proxy, scene.workload.users, UNKNOWN_TOPIC)), \
            responding(scene.source, {METADATA: describe}):
        yield


@act(Has.NOTHING, needs_kafka_source=True)
def open_transaction(scene):
    """Confirmed records follow it."""
    transaction = scene.workload.begin_transaction()
    scene.workload.write(scene.workload.orders, 0)
    yield
    transaction.end(commits=False)


@act(Has.SOURCE_BACKUP)
def object_lost(scene):
    scene.job.backup.lose_disk()


@act(Has.SOURCE_BACKUP)
def object_changed(scene):
    scene.job.backup.change_byte()


@act(Has.NOTHING, changes_flags=True)
def nothing_selected(scene):
    topics, scene.job.topics = scene.job.topics, [f"{scene.workload.prefix}x.*"]
    yield
    scene.job.topics = topics


@act(Has.NOTHING, changes_flags=True)
def all_excluded(scene):
    scene.job.excluded = [f"{scene.workload.prefix}.*"]
    yield
    scene.job.excluded = []


# At the job.

@act(Has.OWN_COPY)
def second_process(scene):
    if scene.job.is_running:
        scene.job.start_process()
        scene.linger(scene.job.runs[-1:])
    else:
        scene.job.processes += 1


@act(Has.NOTHING, needs_process=True)
def frozen(scene):
    """It stands still for so long that it loses its connections and its place in a group."""
    process = scene.job.runs[0].process
    process.send_signal(signal.SIGSTOP)
    for site in filter(None, (scene.source, scene.target)):
        site.reconnect()
        site.expire_members()
    process.send_signal(signal.SIGCONT)


@act(Has.PAUSE_COMMAND, needs_process=True)
def paused(scene):
    runs = [scene.start("pause", "--http", page, "--topic", scene.workload.orders) for page in scene.job.pages]
    if all([scene.workspace.wait_for_end(run) for run in runs]):
        raise Refused("no process has paused")


@act(Has.TARGET_CLUSTER, needs_copy=True)
def swapped(scene):
    """The copy has deleted its records. So a job that takes it for the original has something to delete."""
    with contextlib.suppress(Refused):
        scene.job.copy.delete_records()
    scene.await_end([scene.job.start_swapped()])
