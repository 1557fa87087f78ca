"""Rewrites an x86-64 object, so that older linkers link it correctly: unrelax_pushes.py FILE"""

import struct
import sys
from pathlib import Path

SHT_RELA, R_X86_64_GOTPCREL, RELAXABLE_GOT_RELOCATIONS = 4, 9, (41, 42)
PUSH_FROM_GOT = b"\xff\x35"


def with_unrelaxed_pushes(elf: bytes) -> bytes:
    """New assemblers let a linker relax `push symbol@GOTPCREL(%rip)`. A host's older linker, such as ld 2.40, makes a call of it."""
    result = bytearray(elf)
    (table,), (count,) = struct.unpack_from("<Q", elf, 0x28), struct.unpack_from("<H", elf, 0x3C)
    count = count or struct.unpack_from("<Q", elf, table + 32)[0]  # the first section has a count that is too large for the header
    sections = list(struct.iter_unpack("<4xI16xQQ4xI16x", elf[table:table + 64 * count]))  # type, position, size, relocated section
    for kind, position, size, relocated in sections:
        for entry in range(position, position + size, 24) if kind == SHT_RELA else ():
            offset, relocation = struct.unpack_from("<QI", elf, entry)
            operand = sections[relocated][1] + offset
            if relocation in RELAXABLE_GOT_RELOCATIONS and elf[operand - 2:operand] == PUSH_FROM_GOT:
                struct.pack_into("<I", result, entry + 8, R_X86_64_GOTPCREL)
    return bytes(result)


if __name__ == "__main__":
    Path(sys.argv[1]).write_bytes(with_unrelaxed_pushes(Path(sys.argv[1]).read_bytes()))
