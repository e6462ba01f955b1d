//! Recognizes the files that people mistake for a resources file.

/// Each format, and the texts that identify it.
const DEFINITIONS: [(&str, &[&str]); 4] = [
    ("a Serverless Framework file", &["\nprovider:"]),
    (
        "a CloudFormation template",
        &[
            "AWSTemplateFormatVersion",
            "AWS::SQS::",
            "AWS::SNS::",
            "AWS::Serverless::",
            "\nResources:",
            "\"Resources\"",
        ],
    ),
    (
        "a Terraform file",
        &[
            "\nresource \"",
            "\nprovider \"",
            "\nterraform {",
            "\"aws_sqs_",
            "\"aws_sns_",
        ],
    ),
    (
        "an ElasticMQ configuration",
        &[
            "classpath(",
            "\nrest-sqs",
            "\nnode-address",
            "\nqueues {",
            "\nqueues{",
        ],
    ),
];
const NODE_SETTINGS: [&str; 4] = ["\ndata-dir", "\nlisten", "\nseeds", "\nadmin-listen"];
/// A larger file is not examined, because the search would delay its error by seconds.
const EXAMINED_BYTES_MAX: usize = 2 << 20;

/// Explains what to do with a file that is not a valid resources file, if its format is known.
pub(super) fn advice(text: &str) -> Option<String> {
    if text.len() > EXAMINED_BYTES_MAX {
        return None;
    }
    let lines = text.lines().map(str::trim_start);
    let lines = lines.filter(|line| !line.starts_with('#') && !line.starts_with("//"));
    let code = String::from_iter(lines.flat_map(|line| ["\n", line]));
    let has_any = |signs: &[&str]| signs.iter().any(|sign| code.contains(sign));
    // A resources file can contain any of the texts in a string.
    if has_any(&[
        "\n[queues",
        "\n[topics",
        "\n[roles",
        "\n[users",
        "\"queues\":",
        "\"topics\":",
    ]) {
        return None;
    }
    if let Some((format, _)) = DEFINITIONS.iter().find(|(_, signs)| has_any(signs)) {
        return Some(format!(
            "this is {format}, which Squorum does not read; docs/start/migrating.md explains how to \
             move its queues and topics to a resources file"
        ));
    }
    has_any(&NODE_SETTINGS).then(|| {
        "this is the configuration file of a node; pass it to `squorum serve --config`".to_owned()
    })
}
