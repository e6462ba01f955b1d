"""Lists the jobs in the order in which they run. The jobs of a group share one cluster."""

from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import partial
from typing import Any

from features import background, bulk, messages, resources
from features.figures import Figure
from features.survey import measure, scene
from features.survey.samples import Sample
from features.testbed import started
from features.wire import JobFailed

# A job takes what its group starts.
Job = Callable[[Any], Iterable[Figure | Sample | JobFailed]]


@dataclass(frozen=True)
class Group:
    name: str
    start: Callable[[int], AbstractContextManager[object]]
    jobs: dict[str, Job]


def named(*jobs: Job) -> dict[str, Job]:
    return {job.__name__.replace("_", "-"): job for job in jobs}


SURVEY: dict[str, Job] = {name: partial(measure.survey, name) for name in measure.CASES}
GROUPS = [
    Group(
        "messages",
        messages.testbed,
        named(messages.publish, messages.publish_http, messages.tls, messages.fifo_pollers)
        | named(messages.filters, messages.many_queues),
    ),
    Group(
        "bulk",
        started,
        named(bulk.send_file, bulk.move_task, bulk.message_redrive, bulk.message_delete)
        | named(bulk.migrate),
    ),
    Group(
        "resources",
        started,
        named(resources.schedules, resources.apply, resources.create_queue)
        | named(resources.list_queues, resources.delete_queue),
    ),
    Group(
        "background",
        started,
        named(background.scrub, background.backup, background.restore, background.replace)
        | named(background.scrub_busy, background.backup_busy, background.replace_busy),
    ),
    Group("survey", partial(scene.prepared, is_large=False), SURVEY),
    Group("survey", partial(scene.prepared, is_large=True), SURVEY),
]
