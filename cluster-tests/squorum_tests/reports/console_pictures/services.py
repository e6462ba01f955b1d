"""The functions and the webhook that the shop's nodes call."""

import contextlib
import json
from collections.abc import Iterator
from dataclasses import dataclass

from squorum_tests.programs.function import SUCCESS, Function, Record
from squorum_tests.programs.web_endpoint import Response, Route, WebEndpoint


@dataclass(frozen=True)
class Services:
    functions: list[Function]
    webhook: Route


def create_invoice(records: list[Record]) -> Response:
    """Fails for a few of the orders in one currency."""
    (record,) = records
    order = json.loads(record["body"])
    if order["currency"] != "GBP" or order["total"] > 25:
        return SUCCESS
    error = {"errorType": "LookupError", "errorMessage": "no tax rate for GBP"}
    return Response(200, error, {"X-Amz-Function-Error": "Unhandled"})


@contextlib.contextmanager
def running() -> Iterator[Services]:
    with Function("create-invoice") as invoices, Function("resize") as resize, WebEndpoint() as web:
        invoices.answer(then=create_invoice)
        yield Services([invoices, resize], web.route("/hooks/warehouse"))
