"""Waits for conditions. A timeout reports the condition and the last value seen."""

import ast
import inspect
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TypeVar

# The timeout only detects hangs, so it is long enough for a busy machine.
TIMEOUT_SECONDS = 90.0
FIRST_INTERVAL_SECONDS = 0.01
CHARACTERS_SHOWN = 3000
Value = TypeVar("Value")


def wait_for(
    probe: Callable[[], Value],
    what: str | None = None,
    *,
    until: Callable[[Value], object] = bool,
    seconds: float = TIMEOUT_SECONDS,
    interval: float = 0.1,
    ignoring: type[Exception] | tuple[type[Exception], ...] = (),
) -> Value:
    """Calls `probe` until `until` accepts its result, and returns that result.

    The pause between calls grows to `interval`. An exception of a type in `ignoring` counts as a
    rejected result. `what` defaults to the source code of `probe`. If `probe` is a lambda such as
    `lambda: queue.counters() == (1, 0, 0)`, the error also shows the values of its operands.
    """
    __tracebackhide__ = True
    deadline = time.monotonic() + seconds
    pause = FIRST_INTERVAL_SECONDS
    while True:
        last: object
        try:
            last = value = probe()
        except ignoring as error:
            last = error
        else:
            if until(value):
                return value
        if time.monotonic() >= deadline:
            raise AssertionError(timeout_message(probe, what, seconds, last))
        time.sleep(min(pause, interval))
        pause = min(2 * pause, interval)


def timeout_message(probe: Callable, what: str | None, seconds: float, last: object) -> str:
    body = lambda_body(probe)
    source = ast.unparse(body) if body else getattr(probe, "__qualname__", repr(probe))
    lines = [f"timed out after {seconds:g} s waiting for {what or source}", f"last value: {last!r}"]
    if body and isinstance(last, bool):
        defaults = {name: it.default for name, it in inspect.signature(probe).parameters.items()}
        names = {**probe.__globals__, **inspect.getclosurevars(probe).nonlocals, **defaults}
        for operand in map(ast.unparse, operands(body)):
            try:
                lines.append(f"{operand} is {eval(operand, names)!r}")
            except Exception as error:
                lines.append(f"{operand} raises {error!r}")
    return "\n".join(line[:CHARACTERS_SHOWN] for line in lines)


def lambda_body(probe: Callable) -> ast.expr | None:
    """Returns the expression of a lambda, or None for any other callable."""
    if not inspect.isfunction(probe) or probe.__name__ != "<lambda>":
        return None
    code = probe.__code__
    tree = ast.parse(Path(code.co_filename).read_text())
    candidates = [
        node
        for node in ast.walk(tree)
        if isinstance(node, ast.Lambda)
        and node.lineno == code.co_firstlineno
        and len(node.args.args) == code.co_argcount
    ]
    return candidates[0].body if len(candidates) == 1 else None


def operands(expression: ast.expr) -> Iterator[ast.expr]:
    """Yields the parts of a condition whose values explain why it is false."""
    match expression:
        case ast.Compare(left=left, comparators=others):
            yield from (it for it in (left, *others) if not isinstance(it, ast.Constant))
        case ast.BoolOp(values=values):
            for value in values:
                yield from operands(value)
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            yield from operands(operand)
        case ast.Call(func=ast.Name(id="all" | "any"), args=[ast.GeneratorExp() as items]):
            for operand in operands(items.elt):
                yield ast.ListComp(operand, items.generators)
        case _:
            yield expression
