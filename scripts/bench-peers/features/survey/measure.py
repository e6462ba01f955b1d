"""Runs the cases of the survey, and measures their baselines."""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache, partial
from statistics import median

from features import wire
from features.api import BATCH, BODY_BYTES, body, url
from features.survey import actions, commands, routes
from features.survey.case import Call, Case
from features.survey.samples import Sample
from features.survey.scene import CALLS, Scene
from features.testbed import Cost
from features.wire import JobFailed

# The calls are timed in this many slices, and those of a slice are concurrent.
# The median ignores a pause for a node's periodic work.
SLICES = 3
FAILED_ENTRY = re.compile(rb'"Failed": ?\[\s*{|<Failed>\s*<member>')


@dataclass(frozen=True)
class Timed:
    """The cost of one call, and the responses to all of them."""

    cost: Cost
    responses: list[bytes]


def timed(scene: Scene, calls: Sequence[Callable[[], list[bytes]]], has_background: bool) -> Timed:
    """Each function makes one slice of the calls."""
    bed, responses = scene.bed, list[bytes]()

    def make(*calls: Callable[[], list[bytes]]) -> None:
        responses.extend(response for call in calls for response in call())

    if has_background:
        return Timed(bed.cost_with_background(partial(make, *calls)) / len(responses), responses)
    costs = [bed.cost(partial(make, call)) for call in calls]
    seconds, cpu_s = median(cost.seconds for cost in costs), median(cost.cpu_s for cost in costs)
    return Timed(Cost(seconds, cpu_s) / (len(responses) / len(calls)), responses)


def send(scene: Scene, ports: Sequence[int], requests: Sequence[bytes], case: Case) -> Timed:
    size = max(1, len(requests) // SLICES)
    slices = [requests[first : first + size] for first in range(0, len(requests), size)]
    calls = [partial(wire.call_all, ports, part, size, case.status) for part in slices]
    return timed(scene, calls, case.has_background)


def typical(scene: Scene, requests: Sequence[bytes]) -> Cost:
    runs = [send(scene, scene.bed.ports, requests, Case("")).cost for _ in range(7)]
    return sorted(runs, key=lambda cost: cost.cpu_s)[len(runs) // 2]


@cache
def single_send(scene: Scene, calls: int) -> Cost:
    """Makes as many calls as the case, because concurrent calls share log entries and syncs."""
    bed = scene.bed
    request = bed.sqs.request("SendMessage", QueueUrl=url("baseline"), MessageBody=body())
    return typical(scene, [request] * calls)


@cache
def batched_message(scene: Scene) -> Cost:
    bed, entries = scene.bed, [{"Id": str(n), "MessageBody": body()} for n in range(BATCH)]
    request = bed.sqs.request("SendMessageBatch", QueueUrl=url("baseline"), Entries=entries)
    return typical(scene, [request] * CALLS) / BATCH


@cache
def status_command(scene: Scene) -> Cost:
    return timed(scene, [lambda: [scene.bed.run("status").encode()]] * 9, False).cost


def sample(
    scene: Scene, name: str, case: Case, found: Timed, base: Cost, messages: float
) -> Sample:
    """The baseline is `base`, plus a batched message for each KiB and each item of a call."""
    scene.responses[case.action] = found.responses
    for response in found.responses:
        if case.expect.encode() not in response or FAILED_ENTRY.search(response):
            raise JobFailed(f"unexpected response: {response[:300]!r}")
    messages += sum(map(len, found.responses)) / len(found.responses) / BODY_BYTES
    cost, each = found.cost, batched_message(scene)
    return Sample(
        f"{name} {case.title}",
        scene.is_large,
        cpu_us=cost.cpu_s * 1e6,
        baseline_cpu_us=(base.cpu_s + messages * each.cpu_s) * 1e6,
        elapsed_us=cost.seconds * 1e6,
        baseline_elapsed_us=(base.seconds + messages * each.seconds) * 1e6,
        reason=case.reason,
    )


def measure_requests(scene: Scene, service: str, case: Case) -> Sample:
    bed, is_admin = scene.bed, service == "admin"
    build = routes.request if is_admin else partial(actions.request, service)
    requests = [build(case, Call(scene, number)) for number in range(case.calls)]
    base = single_send(scene, case.calls)
    messages = case.items(scene) + max(0, len(requests[0]) / BODY_BYTES - 2)
    found = send(scene, [bed.nodes[0].admin_port] if is_admin else bed.ports, requests, case)
    return sample(scene, service, case, found, base, messages)


def measure_command(scene: Scene, case: Case) -> Sample:
    def execute(words: list[str]) -> list[bytes]:
        return [scene.bed.run(*case.action.split(), *words).encode()]

    lines = [Call(scene, number).resolve(case.values["words"]) for number in range(case.calls)]
    base, messages = status_command(scene), case.items(scene)
    found = timed(scene, [partial(execute, words) for words in lines], case.has_background)
    return sample(scene, "squorum", case, found, base, messages)


def survey(name: str, scene: Scene) -> Iterator[Sample | JobFailed]:
    """A case that fails does not stop the others."""
    for case in CASES[name]:
        try:
            is_command = name == "commands"
            yield (
                measure_command(scene, case) if is_command else measure_requests(scene, name, case)
            )
        except JobFailed as error:
            yield JobFailed(f"{case.title}: {error}")


CASES = {name: service.cases for name, service in actions.SERVICES.items()}
CASES |= {"admin": routes.CASES, "commands": commands.CASES}
