/// The API actions that the load generators use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    ChangeMessageVisibility,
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
    /// An SNS action. SNS uses the Query protocol, which puts the action name in the request body.
    Sns(&'static str),
}

impl Action {
    /// Returns the value of the `X-Amz-Target` header.
    pub fn target(self) -> &'static str {
        match self {
            Action::ChangeMessageVisibility => "AmazonSQS.ChangeMessageVisibility",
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

    pub fn service(self) -> &'static str {
        match self {
            Action::Sns(_) => "sns",
            _ => "sqs",
        }
    }

    pub fn content_type(self) -> &'static str {
        match self {
            Action::Sns(_) => "application/x-www-form-urlencoded",
            _ => "application/x-amz-json-1.0",
        }
    }

    pub fn name(self) -> &'static str {
        self.target().trim_start_matches("AmazonSQS.")
    }
}
