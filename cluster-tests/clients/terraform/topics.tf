# Topics that fan out to queues. main.tf has the provider.

resource "aws_sns_topic" "events" {
  name              = "events"
  display_name      = "Events"
  signature_version = 2
  tags              = { team = "a b" }
}

resource "aws_sns_topic_policy" "events" {
  arn = aws_sns_topic.events.arn
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "publish"
      Effect    = "Allow"
      Action    = "sns:Publish"
      Resource  = aws_sns_topic.events.arn
      Principal = { AWS = aws_iam_user.worker.arn }
    }]
  })
}

resource "aws_sns_topic" "payments" {
  name                        = "payments.fifo"
  fifo_topic                  = true
  fifo_throughput_scope       = "MessageGroup"
  content_based_deduplication = true
}

resource "aws_sqs_queue" "subscriber" {
  for_each   = toset(["billing", "undelivered", "ledger.fifo"])
  name       = each.key
  fifo_queue = endswith(each.key, ".fifo")
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sqs:SendMessage"
      Resource  = "*"
      Principal = { Service = "sns.amazonaws.com" }
      Condition = { ArnEquals = { "aws:SourceArn" = [aws_sns_topic.events.arn, aws_sns_topic.payments.arn] } }
    }]
  })
}

variable "billed_kind" {
  default = "order"
}

resource "aws_sns_topic_subscription" "billing" {
  topic_arn            = aws_sns_topic.events.arn
  protocol             = "sqs"
  endpoint             = aws_sqs_queue.subscriber["billing"].arn
  raw_message_delivery = true
  filter_policy_scope  = "MessageBody"
  filter_policy        = jsonencode({ event = { kind = [var.billed_kind] } })
  redrive_policy       = jsonencode({ deadLetterTargetArn = aws_sqs_queue.subscriber["undelivered"].arn })
}

resource "aws_sns_topic_subscription" "ledger" {
  topic_arn = aws_sns_topic.payments.arn
  protocol  = "sqs"
  endpoint  = aws_sqs_queue.subscriber["ledger.fifo"].arn
}
