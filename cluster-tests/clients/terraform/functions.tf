# Queues that call a function. main.tf has the provider, and the nodes need `--function resize=URL`.

variable "selective" {
  default = true
}

resource "aws_sqs_queue" "photos" {
  name = "photos"
}

resource "aws_lambda_event_source_mapping" "photos" {
  event_source_arn                   = aws_sqs_queue.photos.arn
  function_name                      = "resize"
  batch_size                         = 20
  maximum_batching_window_in_seconds = 1
  function_response_types            = ["ReportBatchItemFailures"]
  tags                               = var.selective ? { team = "a b" } : {}

  metrics_config {
    metrics = ["EventCount"]
  }

  dynamic "scaling_config" {
    for_each = var.selective ? [2] : []
    content {
      maximum_concurrency = scaling_config.value
    }
  }

  dynamic "filter_criteria" {
    for_each = var.selective ? ["photo"] : []
    content {
      filter {
        pattern = jsonencode({ body = { kind = [filter_criteria.value] } })
      }
    }
  }
}

resource "aws_lambda_event_source_mapping" "paused" {
  event_source_arn = aws_sqs_queue.photos.arn
  function_name    = "arn:aws:lambda:us-east-1:000000000000:function:resize:NEXT"
  enabled          = false
}
