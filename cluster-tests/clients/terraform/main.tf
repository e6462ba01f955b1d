# Terraform's AWS provider with Squorum behind IAM, STS, SQS, SNS and Lambda:
#
#   export AWS_ACCESS_KEY_ID=… AWS_SECRET_ACCESS_KEY=…
#   terraform apply -var endpoint=http://localhost:9324

variable "endpoint" {
  type = string
}

terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

provider "aws" {
  region                  = "us-east-1"
  skip_metadata_api_check = true

  endpoints {
    iam       = var.endpoint
    lambda    = var.endpoint
    scheduler = var.endpoint
    sns       = var.endpoint
    sqs       = var.endpoint
    sts       = var.endpoint
  }
}

resource "aws_sqs_queue" "orders" {
  name = "orders"
}

resource "aws_iam_user" "worker" {
  name = "worker"
  path = "/services/"
  tags = { team = "a b" }
}

resource "aws_iam_access_key" "worker" {
  user = aws_iam_user.worker.name
}

data "aws_iam_policy_document" "receive" {
  statement {
    actions   = ["sqs:ReceiveMessage", "sqs:DeleteMessage"]
    resources = [aws_sqs_queue.orders.arn]
  }
}

resource "aws_iam_policy" "receive" {
  name   = "receive"
  policy = data.aws_iam_policy_document.receive.json
}

resource "aws_iam_user_policy_attachment" "worker" {
  user       = aws_iam_user.worker.name
  policy_arn = aws_iam_policy.receive.arn
}

resource "aws_iam_user_policy" "assume" {
  name = "assume"
  user = aws_iam_user.worker.name
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect   = "Allow"
      Action   = "sts:AssumeRole"
      Resource = aws_iam_role.purger.arn
    }]
  })
}

resource "aws_iam_role" "purger" {
  name = "purger"
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRole"
      Principal = { AWS = aws_iam_user.worker.arn }
    }]
  })
}

resource "aws_iam_role_policy" "purge" {
  name = "purge"
  role = aws_iam_role.purger.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect   = "Allow"
      Action   = "sqs:PurgeQueue"
      Resource = aws_sqs_queue.orders.arn
    }]
  })
}

resource "aws_sqs_queue_policy" "send" {
  queue_url = aws_sqs_queue.orders.url
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "send"
      Effect    = "Allow"
      Action    = "sqs:SendMessage"
      Resource  = aws_sqs_queue.orders.arn
      Principal = { AWS = aws_iam_user.worker.arn }
    }]
  })
}

output "worker" {
  value = {
    id     = aws_iam_access_key.worker.id
    secret = aws_iam_access_key.worker.secret
  }
  sensitive = true
}

output "purger" {
  value = aws_iam_role.purger.arn
}
