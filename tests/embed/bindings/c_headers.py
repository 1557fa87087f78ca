"""The code of the C headers, and the functions that a text names."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def code_of(paths):
    """Returns the files without their comments, and with a form feed between them."""
    return re.sub(r"//.*", "", "\n\f".join(path.read_text() for path in sorted(paths)))


def functions_in(code):
    return set(re.findall(r"(slipstream_\w+)\(", code))


HEADERS = code_of((ROOT / "include" / "slipstream" / "c").glob("*.h"))
