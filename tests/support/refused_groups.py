"""Two leaders with a topic and two groups, behind proxies that refuse one kind of request as an ACL would."""

from tests.support.api_keys import DESCRIBE_GROUPS, DESCRIBE_LOG_DIRS, HEARTBEAT
from tests.support.kafka_wire import int16
from tests.support.proxy import Proxy
from tests.support.two_leaders import TwoLeadersTestCase

GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED = 30, 31


class RefusingProxy(Proxy):
    refused = None  # an API key

    def _respond(self, frame, broker):
        response = super()._respond(frame, broker)
        if int.from_bytes(frame[:2], "big") != self.refused:
            return response
        version = int.from_bytes(frame[2:4], "big")
        if self.refused == DESCRIBE_LOG_DIRS:  # the error follows the header and the throttle time; then no log dirs, and no tags
            return response[:9] + (int16(CLUSTER_AUTHORIZATION_FAILED) if version >= 3 else b"") + b"\x01\x00"
        error_at = 9 if version >= (4 if self.refused == HEARTBEAT else 6) else 8
        if self.refused == DESCRIBE_GROUPS:  # the error of the first group, after the length of their list
            error_at = 10 if version >= 5 else 12
        return response[:error_at] + int16(GROUP_AUTHORIZATION_FAILED) + response[error_at + 2:]


class RefusedGroupsTestCase(TwoLeadersTestCase):
    proxy_type = RefusingProxy

    def setUp(self):
        super().setUp()
        self.source.create("parcels", 2)
        for partition in range(2):
            self.source.produce("parcels", partition, range(10))
            for group in "app", "app2":
                self.source.commit(group, "parcels", partition, 4)
