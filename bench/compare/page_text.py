"""Replaces a section of the performance page, which is the text between <!-- NAME --> and <!-- end of NAME -->.

The section `origin` says how the tables were measured. A section that was measured otherwise begins with its own origin.
"""

import re
import statistics

ORIGIN = re.compile(r"(?:All tables were|Unless a table says otherwise, it was) measured (.*)\.\n")
NOT_MEASURED = "(not measured yet)\n"
OWN_ORIGIN = re.compile(r"\*\*These figures were measured (.*)\.\*\*\n\n")


def find_section(page: str, name: str) -> re.Match[str]:
    if found := re.search(f"<!-- {name} -->\n(.*?)<!-- end of {name} -->", page, re.DOTALL):
        return found
    raise SystemExit(f"scripts/compare page: the page has no section <!-- {name} --> ... <!-- end of {name} -->")


def read_section(page: str, name: str) -> str:
    return find_section(page, name)[1]


def replace_section(page: str, name: str, text: str) -> str:
    begin, end = find_section(page, name).span(1)
    return page[:begin] + text + page[end:]


def with_section(page: str, name: str, text: str, origin: str) -> str:
    """Returns the page with a new text in one section. `origin` completes "These figures were measured". The most common one becomes the page's."""
    found = ORIGIN.fullmatch(read_section(page, "origin"))
    earlier = found[1] if found else "at an unknown commit"
    sections = {name: (origin, text + "\n")}
    for other in re.findall(r"<!-- end of (\S+) -->", page):
        if other not in (name, "origin") and (body := read_section(page, other)) not in ("", NOT_MEASURED):
            sections[other] = (found[1], body[found.end():]) if (found := OWN_ORIGIN.match(body)) else (earlier, body)

    common = statistics.mode(own for own, _ in sections.values())  # the first of equally common ones, so the new one
    for other, (own, body) in sections.items():
        page = replace_section(page, other, body if own == common else f"**These figures were measured {own}.**\n\n{body}")
    subject = "Unless a table says otherwise, it was" if OWN_ORIGIN.search(page) else "All tables were"
    return replace_section(page, "origin", f"{subject} measured {common}.\n")
