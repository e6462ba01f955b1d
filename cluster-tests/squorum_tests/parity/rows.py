"""Builds the rows of the table of cases. See `cases.py`."""

VALUE, MISSING = "InvalidParameterValueException", "MissingRequiredParameterException"
ABSENT = "The request must contain the parameter {}."


def row(action: str, name: str, error: str | None = None, text: str | None = None, **more) -> dict:
    """Keywords that start with a capital are the call's arguments, the others the row's fields."""
    arguments = {key: more.pop(key) for key in list(more) if key[0].isupper()}
    fields = {"action": action, "arguments": arguments, "error": error, "text": text}
    return {"name": f"{action}: {name}", **fields, **more}
