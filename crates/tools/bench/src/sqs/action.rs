/// The actions that a load test calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    CreateQueue,
    DeleteMessage,
    DeleteMessageBatch,
    DeleteQueue,
    GetQueueAttributes,
    GetQueueUrl,
    ReceiveMessage,
    SendMessage,
    SendMessageBatch,
    SetQueueAttributes,
    /// An action of SNS, which the body names.
    Sns(&'static str),
}

impl Action {
    /// Value of `X-Amz-Target`.
    pub(crate) fn target(self) -> &'static str {
        match self {
            Action::CreateQueue => "AmazonSQS.CreateQueue",
            Action::DeleteMessage => "AmazonSQS.DeleteMessage",
            Action::DeleteMessageBatch => "AmazonSQS.DeleteMessageBatch",
            Action::DeleteQueue => "AmazonSQS.DeleteQueue",
            Action::GetQueueAttributes => "AmazonSQS.GetQueueAttributes",
            Action::GetQueueUrl => "AmazonSQS.GetQueueUrl",
            Action::ReceiveMessage => "AmazonSQS.ReceiveMessage",
            Action::SendMessage => "AmazonSQS.SendMessage",
            Action::SendMessageBatch => "AmazonSQS.SendMessageBatch",
            Action::SetQueueAttributes => "AmazonSQS.SetQueueAttributes",
            Action::Sns(name) => name,
        }
    }

    pub(crate) fn service(self) -> &'static str {
        match self {
            Action::Sns(_) => "sns",
            _ => "sqs",
        }
    }

    pub(crate) fn content_type(self) -> &'static str {
        match self {
            Action::Sns(_) => "application/x-www-form-urlencoded",
            _ => "application/x-amz-json-1.0",
        }
    }

    pub(crate) fn name(self) -> &'static str {
        self.target().trim_start_matches("AmazonSQS.")
    }
}
