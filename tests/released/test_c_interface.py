"""Programs for the C interface of a release work with today's shared library, whether they are compiled again or not."""

import re
import subprocess
from pathlib import Path

from tests.released.program import ProgramTest
from tests.support.program_runs import ROOT, program

HERE = Path(__file__).resolve().parent
RELEASED, TODAY = HERE / "c_interface_1.h", ROOT / "include" / "slipstream" / "slipstream.h"
PRINTED = """\
created: changed 1, leader 1, isr 1
appended at 0
fetched 0 a=one
fetched 1 b=two
high watermark 2
listed 1 of time 2000
appends 1, leaders 1
replica of orders: role 1, end 2
absent: code 4 and 4, Kafka's 3
copy of orders: end 2
copied 0 c=three
copied 1 d=four
delivered 0 c=three
delivered 1 d=four
"""


def released_structs():
    """Returns the names of the fields, by struct."""
    bodies = re.findall(r"typedef struct (\w+) \{(.*?)\}", RELEASED.read_text(), re.DOTALL)
    return {name: re.findall(r"(\w+)(?:\[\w+\])?[,;]", body) for name, body in bodies}


class CInterfaceTest(ProgramTest):
    def output_of(self, *command):
        ended = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        return ended.stdout

    def build(self, source, header):
        """Returns the program, linked by the name that the released library had."""
        built, library = self.dir / f"{source.stem}-{header.stem}", program().with_name("libslipstream.so.2")
        self.output_of("cc", "-std=c99", "-pedantic", "-Wall", "-Wextra", "-Werror", "-I", ROOT / "include", "-include", header, source,
                       library, f"-Wl,-rpath,{library.parent}", "-o", built)
        return built

    def values_of(self, expressions, header):
        source = self.dir / "values.c"
        prints = "".join(f'  printf("%lld\\n", (long long)({expression}));\n' for expression in expressions)
        source.write_text(f"#include <stdio.h>\nint main(void) {{\n{prints}}}\n")
        return dict(zip(expressions, map(int, self.output_of(self.build(source, header)).split()), strict=True))

    def test_a_released_program_runs_with_either_header(self):
        _, client = self.serve("source")
        client.create("orders")
        client.put("orders", 0, [("c", "three"), ("d", "four")])
        for header in (RELEASED, TODAY):
            with self.subTest(header.name):
                self.assertEqual(self.output_of(self.build(HERE / "c_program_1.c", header), self.dir / header.stem, client.address), PRINTED)

    def test_constants_and_fields_keep_their_values_and_places(self):
        expressions = sorted(set(re.findall(r"SLIPSTREAM_\w+", RELEASED.read_text())))
        for name, fields in released_structs().items():
            expressions += [f"offsetof({name}, {field})" for field in fields] + [f"sizeof((({name}*)0)->{field})" for field in fields]
            if "size" not in fields:  # only the others may grow
                expressions.append(f"sizeof({name})")
        self.assertIn("offsetof(slipstream_counters, waiting_reads)", expressions)
        self.assertEqual(self.values_of(expressions, TODAY), self.values_of(expressions, RELEASED))

    def test_functions_keep_their_types_and_symbol_versions(self):
        declared = re.findall(r"^((?:slipstream_code|void|const char\*) (slipstream_\w+)\(.*?\);)", RELEASED.read_text(), re.DOTALL | re.MULTILINE)
        self.assertEqual(len(declared), 53)
        source = self.dir / "functions.c"  # C refuses a second declaration with another type
        source.write_text("".join(f"{declaration}\n" for declaration, _ in declared) + "int main(void) { return 0; }\n")
        self.build(source, TODAY)
        symbols = self.output_of("nm", "--dynamic", "--defined-only", program().with_name("libslipstream.so.2"))
        self.assertEqual({name for _, name in declared} - set(re.findall(r"(\w+)@@?SLIPSTREAM_1$", symbols, re.MULTILINE)), set())
