"""Runs the cells of some columns at the same time, and reports each as a subtest."""

import os
import re
import resource
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor

from tests.support.program_runs import ProgramTestCase
from tests.system.situations import rows_access, rows_identity, rows_records, rows_tiered, rows_waiting
from tests.system.situations.clusters import Cluster, Workspace
from tests.system.situations.commands import Command
from tests.system.situations.table import Cell, Row, Scene

ROWS = [value for module in (rows_identity, rows_records, rows_waiting, rows_access, rows_tiered)
        for value in vars(module).values() if isinstance(value, Row)]
MakeCommand = Callable[[Workspace, str], Command]


class TableTestCase(ProgramTestCase):
    def check_columns(self, columns: Mapping[str, MakeCommand], at_a_time: int) -> None:
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))  # each reserved port takes one
        cells = [(f"{row.name}-{column}", row, column) for row in sorted(ROWS, key=lambda row: not row.is_slow) for column in columns]
        cells = [cell for cell in cells if re.search(os.environ.get("SLIPSTREAM_CELLS", ""), cell[0])]
        self.assertTrue(cells, "SLIPSTREAM_CELLS matches no cell")
        with ThreadPoolExecutor(at_a_time) as pool:
            try:
                results = {name: pool.submit(self.check_cell, name, row, cell, columns[column])
                           for name, row, column in cells if isinstance(cell := row.cells[column], Cell)}
                for name, result in results.items():
                    with self.subTest(name):
                        result.result()
            except KeyboardInterrupt:
                Workspace.interrupted.set()
                pool.shutdown(cancel_futures=True)
                raise

    def check_cell(self, name: str, row: Row, cell: Cell, make_command: MakeCommand) -> None:
        with Workspace(self.work / name) as workspace:
            source = Cluster(workspace, "source")
            scene = Scene(workspace, source, make_command(workspace, source.address), cell)
            try:
                row.story(scene)
                scene.finish()
            except AssertionError as error:
                raise AssertionError(f"expected that it {cell.does}; {error}\n{scene.describe()}") from None
