"""Seeded samples of the table. `run` plays all of it."""

import unittest

from tests.support.program_runs import ProgramTestCase
from tests.system.sabotage.acts import ACTS
from tests.system.sabotage.cells import MOMENTS, Cell, choose, single_cells
from tests.system.sabotage.jobs import JOBS
from tests.system.sabotage.player import play


class CompletenessTest(unittest.TestCase):
    def test_the_skip_rules_leave_each_job_act_and_moment(self):
        played = [(cell.job, act.name, moment) for cell in single_cells() for act, moment in cell.acts]
        self.assertEqual([set(column) for column in zip(*played)], [set(JOBS), set(ACTS), set(MOMENTS)])


class SampleTestCase(ProgramTestCase):
    def check_cells(self, cells):
        for result in play(list(dict.fromkeys(cells)), self.work):
            with self.subTest(result.cell.name):
                self.assertFalse(result.failure, f"\n{result.details}")


class LeadTest(SampleTestCase):
    def test_the_rule_holds(self):
        self.check_cells([*(Cell(job) for job in JOBS if not Cell(job).needs_kafka), *choose("lead", 24)])


class KafkaTest(SampleTestCase):
    def test_the_rule_holds(self):
        self.check_cells([*(Cell(job, all_on_kafka=True) for job in ("link", "standby", "backup")), *choose("kafka", len(JOBS))])
