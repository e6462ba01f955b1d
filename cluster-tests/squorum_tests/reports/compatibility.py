"""Fills the tables of docs/reference/sqs-compatibility.md from the AWS service model, the code, the
facts and the test cases.

Run it with `make compatibility-page`.
"""

import botocore.session

from squorum_tests.parity import source
from squorum_tests.parity.cases import LEAST, all_cases
from squorum_tests.parity.errors import (
    ELSEWHERE,
    NEVER,
    NEVER_OF_ACTION,
    OF_EVERY_ACTION,
)
from squorum_tests.parity.facts import all_facts, naming_tests
from squorum_tests.reports.tables import fill, table
from squorum_tests.repository import ROOT

PAGE = ROOT / "docs" / "reference" / "sqs-compatibility.md"
MODEL = botocore.session.Session().get_service_model("sqs")
CASES = all_cases()


def page() -> str:
    tables = {
        "Actions": [actions()],
        "Queue attributes": [attributes()],
        "Error codes": errors(),
        "Constants": [limits()],
    }
    tables |= {section: [facts(section)] for section in {fact.section for fact in all_facts()}}
    return fill(PAGE.read_text(), tables)


def actions() -> str:
    rows = []
    for action in sorted(MODEL.operation_names):
        cases = [case for case in CASES if case.action == action]
        modelled = {shape.name for shape in MODEL.operation_model(action).error_shapes}
        tested = {case.error for case in cases if case.error} & modelled
        supported = "Yes" if source.handles(action) and action in LEAST else "**No**"
        rows.append((f"`{action}`", supported, len(cases), listed(tested)))
    head = ("Action", "Supported", "Test cases", "Errors from the service model that are tested")
    return table(head, rows)


def attributes() -> str:
    named = naming_tests()
    rows = []
    for name in sorted(MODEL.shape_for("QueueAttributeName").enum):
        if name == "All":
            continue
        about = [fact for fact in all_facts() if name in fact.text or name in _attributes(fact.id)]
        differs = " ".join(dict.fromkeys(fact.differs for fact in about if fact.differs))
        tests = sorted({test for fact in about for test in named.get(fact.id, ())})
        cases = sum(name in case.arguments.get("Attributes", {}) for case in CASES)
        rows.append((f"`{name}`", "Yes", differs or "–", len(tests), cases))
    head = ("Attribute", "Supported", "Difference", "Tests", "Test cases")
    return table(head, rows)


def _attributes(fact: str) -> tuple[str, ...]:
    """Attributes that a fact is about without naming them in full."""
    return {
        "attribute.counters": (
            "ApproximateNumberOfMessagesDelayed",
            "ApproximateNumberOfMessagesNotVisible",
        ),
        "limit.delay": ("DelaySeconds",),
        "limit.visibility": ("VisibilityTimeout",),
        "limit.retention": ("MessageRetentionPeriod",),
        "queue.arn": ("QueueArn",),
    }.get(fact, ())


def errors() -> list[str]:
    rows = []
    for shape, (namespace, code, status) in source.error_shapes().items():
        cases = sum(case.error == shape for case in CASES)
        elsewhere = [test for (_, error), test in ELSEWHERE.items() if error == shape]
        elsewhere += [test for error, test in OF_EVERY_ACTION.items() if error == shape]
        never = NEVER.get(shape) or _never_of_actions(shape)
        if cases:
            tested = f"{cases} test case{'s' if cases > 1 else ''}"
        elif elsewhere:
            tested = links(elsewhere)
        else:
            tested = f"Never returned. {never}" if never else "Rust tests in `crates/api/aws`"
        rows.append((f"`{namespace}{shape}`", f"`{code}`", status, tested))
    head = ("JSON `__type`", "Query code", "HTTP status", "Tests")
    reasons = [
        (f"`{action}`", f"`{error}`", why)
        for (action, error), why in sorted(NEVER_OF_ACTION.items())
    ]
    return [table(head, rows), table(("Action", "Error", "Reason"), reasons)]


def _never_of_actions(shape: str) -> str | None:
    """Why an error that single actions have never occurs, if one of them says so."""
    reasons = (reason for (_, error), reason in NEVER_OF_ACTION.items() if error == shape)
    return next(reasons, None)


def limits() -> str:
    rows = []
    for name, figure in source.limits().items():
        text = f"{figure[0]:,}–{figure[1]:,}" if isinstance(figure, tuple) else f"{figure:,}"
        rows.append((f"`{name}`", text))
    return table(("Constant", "Value"), rows)


def facts(section: str) -> str:
    named = naming_tests()
    rows = []
    for fact in all_facts():
        if fact.section != section:
            continue
        tested = links(named.get(fact.id, ())) or fact.untested
        rows.append((fact.text, source_label(fact.source), fact.differs or "–", tested))
    head = ("AWS behavior", "Source", "Difference", "Tests")
    return table(head, rows)


def source_label(kind: str) -> str:
    return "Assumed" if kind == "belief" else kind.capitalize()


def listed(names) -> str:
    return ", ".join(f"`{name}`" for name in sorted(names)) or "–"


def links(tests) -> str:
    """Returns one link for each file, with the names of its tests as the link's title."""
    by_file: dict[str, list[str]] = {}
    for test in tests:
        file, _, name = test.partition("::")
        by_file.setdefault(file, []).append(name)
    found = []
    for file, names in by_file.items():
        title = f' "{", ".join(names)}"' if any(names) else ""
        found.append(f"[`{file.rsplit('/', 1)[1]}`](../../{file}{title})")
    return ", ".join(found)


if __name__ == "__main__":
    PAGE.write_text(page())
