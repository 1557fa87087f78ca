"""Looks for secrets where a core file would have them."""

import contextlib


def memory_for_core_files(pid):
    """What the system would write into a core file of this process."""
    memory, region = bytearray(), None
    with open(f"/proc/{pid}/smaps") as regions, open(f"/proc/{pid}/mem", "rb", 0) as mem:
        for line in regions:
            words = line.split()
            if "-" in words[0] and not words[0].endswith(":"):
                region = words
            elif words[0] == "VmFlags:" and "rw" in region[1] and "dd" not in words and "io" not in words:
                begin, end = (int(number, 16) for number in region[0].split("-"))
                with contextlib.suppress(OSError):  # the stack of a thread that has just ended
                    mem.seek(begin)
                    memory += mem.read(end - begin)
    return bytes(memory)
