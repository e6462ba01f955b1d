"""A KMS that checks the encryption context, as AWS KMS does."""

from typing import Any

from squorum_tests.faults.fake_kms import FakeKms


class StrictKms(FakeKms):
    def __init__(self) -> None:
        super().__init__()
        # The context with which each ciphertext was created.
        self.contexts: dict[str, dict[str, str]] = {}

    def respond(self, action: str, request: dict[str, Any], authorization: str) -> tuple[int, Any]:
        context = request.get("EncryptionContext", {})
        if action == "Decrypt" and self.contexts.get(request["CiphertextBlob"]) != context:
            return 400, {"__type": "InvalidCiphertextException", "message": ""}
        status, response = super().respond(action, request, authorization)
        if status == 200:
            self.contexts[response["CiphertextBlob"]] = context
        return status, response
