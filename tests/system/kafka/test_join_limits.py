"""One client costs the others nothing: what `join` does with requests that are cheap to send and could be dear to answer."""

from tests.support.limits_checks import LimitsChecks
from tests.system.limits.brokers import JoinLimitsTestCase


class JoinLimitsTest(LimitsChecks, JoinLimitsTestCase):
    pass
