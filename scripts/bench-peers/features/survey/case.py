"""The rows of the survey's tables."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from string import Template
from typing import Any

from features.survey.scene import CALLS, Scene
from features.wire import JobFailed


@dataclass(frozen=True)
class Call:
    """One of the calls of a case. Each call has its own resource, which later cases can use."""

    scene: Scene
    number: int

    def resolve(self, value: Any) -> Any:
        """Calls functions, and replaces `$name` and `$number` in strings."""
        match value:
            case str():
                return Template(value).safe_substitute(
                    name=f"own-{self.number}", number=self.number
                )
            case list():
                return [self.resolve(item) for item in value]
            case dict():
                return {name: self.resolve(item) for name, item in value.items()}
        return value(self) if callable(value) else value

    def returned(self, action: str, member: str) -> list[str]:
        """Returns the values of a member in the XML or JSON response to an earlier call."""
        responses = self.scene.responses.get(action) or [b""]
        text = responses[self.number % len(responses)].decode()
        if not (values := re.findall(f'(?:<{member}>|"{member}": ?")([^<"]*)', text)):
            raise JobFailed(f"{action} returned no {member}")
        return values

    @property
    def widths(self) -> range:
        return range(self.scene.width)


def returned(action: str, member: str) -> Callable[[Call], str]:
    return lambda call: call.returned(action, member)[0]


@dataclass(frozen=True)
class Case:
    # The name of an action or a command, or the method and the path of an admin route.
    action: str
    values: Mapping[str, Any] = field(default_factory=dict)
    # Distinguishes several cases of one action.
    variant: str = ""
    calls: int = CALLS
    status: int = 200
    # Text that every response must contain.
    expect: str = ""
    # The number of messages or resources that a call must process, other than those it returns.
    items: Callable[[Scene], int] = lambda _: 0
    # Whether the nodes continue to work after they have responded.
    has_background: bool = False
    reason: str = ""

    @property
    def title(self) -> str:
        return f"{self.action}, {self.variant}" if self.variant else self.action


def each(actions: str, values: Mapping[str, Any] | None = None, **options: Any) -> list[Case]:
    return [Case(action, values or {}, **options) for action in actions.split()]


def crowd(scene: Scene) -> int:
    return scene.count
