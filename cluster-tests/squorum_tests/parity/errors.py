"""Errors of SQS: AWS's shape in the JSON protocol, its code in the Query protocol, its status."""

from typing import NamedTuple

MODELLED = "com.amazonaws.sqs#"
NOT_MODELLED = "com.amazon.coral.service#"
_SIMPLE = "AWS.SimpleQueueService."


class Error(NamedTuple):
    code: str
    status: int
    namespace: str = MODELLED


ERRORS = {
    "AccessDeniedException": Error("AccessDenied", 403, NOT_MODELLED),
    "BatchEntryIdsNotDistinct": Error(_SIMPLE + "BatchEntryIdsNotDistinct", 400),
    "BatchRequestTooLong": Error(_SIMPLE + "BatchRequestTooLong", 400),
    # Of an entry alone.
    "EmptyValue": Error("EmptyValue", 400),
    "EmptyBatchRequest": Error(_SIMPLE + "EmptyBatchRequest", 400),
    "InvalidAttributeName": Error("InvalidAttributeName", 400),
    "InvalidAttributeValue": Error("InvalidAttributeValue", 400),
    "InvalidBatchEntryId": Error(_SIMPLE + "InvalidBatchEntryId", 400),
    "InvalidMessageContents": Error("InvalidMessageContents", 400),
    "InvalidParameterValueException": Error("InvalidParameterValue", 400, NOT_MODELLED),
    "MissingRequiredParameterException": Error("MissingParameter", 400, NOT_MODELLED),
    "OverLimit": Error("OverLimit", 403),
    "PurgeQueueInProgress": Error(_SIMPLE + "PurgeQueueInProgress", 403),
    "QueueDeletedRecently": Error(_SIMPLE + "QueueDeletedRecently", 400),
    "QueueDoesNotExist": Error(_SIMPLE + "NonExistentQueue", 400),
    "QueueNameExists": Error("QueueAlreadyExists", 400),
    "ReceiptHandleIsInvalid": Error("ReceiptHandleIsInvalid", 400),
    "ResourceNotFoundException": Error("ResourceNotFoundException", 404),
    "TooManyEntriesInBatchRequest": Error(_SIMPLE + "TooManyEntriesInBatchRequest", 400),
    "UnsupportedOperation": Error(_SIMPLE + "UnsupportedOperation", 400),
}

# Errors that the model gives to actions and that no call to Squorum can bring about.
NEVER = {
    "InvalidAddress": "Squorum accepts any 12 digits as an account ID.",
    "InvalidIdFormat": "A receipt handle in any other format fails with `ReceiptHandleIsInvalid`.",
    "UnsupportedOperation": "Squorum supports every action in the service model.",
    "KmsThrottled": "No SDK retries it, so Squorum returns `ThrottlingException` instead.",
    "RequestThrottled": "An overloaded cluster returns `ThrottlingException` instead.",
}
# Where errors are tested that every action has that can have them.
OF_EVERY_ACTION = {
    "InvalidSecurity": "cluster-tests/tests/security/test_tls.py",
    "KmsAccessDenied": "cluster-tests/tests/security/test_kms.py",
    "KmsDisabled": "cluster-tests/tests/security/test_kms.py",
    "KmsInvalidKeyUsage": "cluster-tests/tests/security/test_kms.py",
    "KmsInvalidState": "cluster-tests/tests/security/test_kms.py",
    "KmsNotFound": "cluster-tests/tests/security/test_kms.py",
    "KmsOptInRequired": "cluster-tests/tests/security/test_kms.py",
}
# Where an error of an action is tested when it takes more than one call.
ELSEWHERE = {
    ("ReceiveMessage", "OverLimit"): "cluster-tests/tests/acceptance/test_long_windows.py",
}
# The same for one action: (action, error).
NEVER_OF_ACTION = {
    ("ChangeMessageVisibility", "MessageNotInflight"): "Like AWS, Squorum lets you change the "
    "visibility timeout of a message that is not in flight.",
}
