//! Tests the encoding of SQS requests and responses in the Query protocol.

#![allow(clippy::unwrap_used)]

use serde_json::{Value, json};
use squorum_aws_protocol::query::{Layout, Parameters, ResponseFormat, escape, to_json};

use super::{Action, ApiError, NAMESPACE};

fn respond(format: ResponseFormat, action: &str, result: Option<(&Layout, &Value)>) -> String {
    let response = format.respond(NAMESPACE, action, result, "id");
    String::from_utf8(response.body.to_vec()).unwrap()
}

mod requests {
    use super::*;

    fn translate(action: Action, parameters: &str) -> Value {
        let read = Parameters::read(&[parameters.as_bytes()]).unwrap();
        let json = to_json(action.request_layout(), &read, usize::MAX);
        serde_json::from_slice(&json.unwrap()).unwrap()
    }

    #[test]
    fn flattened_collections_are_rebuilt() {
        let batch = "QueueUrl=q&Action=SendMessageBatch\
             &SendMessageBatchRequestEntry.2.Id=b&SendMessageBatchRequestEntry.2.MessageBody=y\
             &SendMessageBatchRequestEntry.1.Id=a&SendMessageBatchRequestEntry.1.MessageBody=x\
             &SendMessageBatchRequestEntry.1.MessageAttribute.1.Name=n\
             &SendMessageBatchRequestEntry.1.MessageAttribute.1.Value.DataType=String\
             &SendMessageBatchRequestEntry.1.MessageAttribute.1.Value.StringValue=v";
        let attribute = json!({"DataType": "String", "StringValue": "v"});
        let entries = json!([
            {"Id": "a", "MessageBody": "x", "MessageAttributes": {"n": attribute}},
            {"Id": "b", "MessageBody": "y"},
        ]);
        let expected = json!({"QueueUrl": "q", "Entries": entries});
        assert_eq!(translate(Action::SendMessageBatch, batch), expected);
    }

    #[test]
    fn query_names_are_mapped_to_json_names() {
        let receive = "AttributeName.1=All&MessageSystemAttributeName.1=SenderId\
             &MessageAttributeName=x&MaxNumberOfMessages=2&AWSAccessKeyId=k";
        let expected = json!({
            "AttributeNames": ["All"], "MessageSystemAttributeNames": ["SenderId"],
            "MessageAttributeNames": ["x"], "MaxNumberOfMessages": "2",
        });
        assert_eq!(translate(Action::ReceiveMessage, receive), expected);
        let create = "QueueName=q&Attribute.1.Name=DelaySeconds&Attribute.1.Value=5\
             &Tag.1.Key=k&Tag.1.Value=v&Tag.2.Key=empty";
        let tags = json!({"k": "v", "empty": ""});
        let expected = json!({"QueueName": "q", "Attributes": {"DelaySeconds": "5"}, "tags": tags});
        assert_eq!(translate(Action::CreateQueue, create), expected);
    }

    #[test]
    fn legacy_names_are_accepted() {
        for (action, parameters) in [
            (Action::CreateQueue, "QueueName=q&Tag.1.Key=k&Tag.1.Value=v"),
            (Action::TagQueue, "QueueUrl=q&Tag.1.Key=k&Tag.1.Value=v"),
            (
                Action::SendMessage,
                "MessageAttribute.1.Name=n&MessageAttribute.1.Value.DataType=String",
            ),
            (
                Action::SetQueueAttributes,
                "Attribute.1.Name=DelaySeconds&Attribute.1.Value=5",
            ),
            (Action::UntagQueue, "TagKey.1=k"),
        ] {
            let older = parameters
                .replace("Tag.", "Tags.")
                .replace("Attribute.", "Attributes.")
                .replace("TagKey.", "TagKeys.");
            assert_eq!(
                translate(action, &older),
                translate(action, parameters),
                "{older}"
            );
        }
    }

    #[test]
    fn map_entries_without_a_key_are_kept() {
        let send =
            "MessageAttribute.1.Value.DataType=String&MessageAttribute.1.Value.StringValue=v";
        let attribute = json!({"DataType": "String", "StringValue": "v"});
        let expected = json!({"MessageAttributes": {"": attribute}});
        assert_eq!(translate(Action::SendMessage, send), expected);
        let nothing = json!({"MessageAttributes": {}});
        assert_eq!(translate(Action::SendMessage, "MessageAttribute="), nothing);
    }

    #[test]
    fn map_entries_do_not_need_an_index() {
        let set = "Attribute.Name=DelaySeconds&Attribute.Value=5";
        let expected = json!({"Attributes": {"DelaySeconds": "5"}});
        assert_eq!(translate(Action::SetQueueAttributes, set), expected);
    }
}

mod xml_responses {
    use super::*;

    fn translate(action: Action, result: &Value) -> String {
        let layout = action.result_layout().unwrap();
        respond(ResponseFormat::Xml, action.as_str(), Some((layout, result)))
    }

    fn framed(action: &str, result: &str) -> String {
        format!(
            "<?xml version=\"1.0\"?><{action}Response xmlns=\"http://queue.amazonaws.com/doc/\
             2012-11-05/\">{result}<ResponseMetadata><RequestId>id</RequestId></ResponseMetadata>\
             </{action}Response>"
        )
    }

    #[test]
    fn collections_are_flattened() {
        let value = json!({"DataType": "String", "StringValue": "v"});
        let message = json!({
            "Body": "<a&\"b\"\r\n>", "MessageId": "m", "Attributes": {"SenderId": "s"},
            "MessageAttributes": {"n": value},
        });
        let result = json!({"Messages": [message, {"MessageId": "2"}]});
        let expected = "<ReceiveMessageResult><Message><MessageId>m</MessageId>\
             <Body>&lt;a&amp;&quot;b&quot;&#xD;\n&gt;</Body>\
             <Attribute><Name>SenderId</Name><Value>s</Value></Attribute>\
             <MessageAttribute><Name>n</Name><Value><StringValue>v</StringValue>\
             <DataType>String</DataType></Value></MessageAttribute></Message>\
             <Message><MessageId>2</MessageId></Message></ReceiveMessageResult>";
        assert_eq!(
            translate(Action::ReceiveMessage, &result),
            framed("ReceiveMessage", expected)
        );
    }

    #[test]
    fn empty_and_missing_results_are_distinct() {
        let empty = translate(Action::ReceiveMessage, &json!({}));
        assert_eq!(empty, framed("ReceiveMessage", "<ReceiveMessageResult/>"));
        let none = respond(ResponseFormat::Xml, "DeleteQueue", None);
        assert_eq!(none, framed("DeleteQueue", ""));
    }

    #[test]
    fn characters_invalid_in_xml_are_replaced() {
        let mut out = String::new();
        escape(&mut out, "a\0\u{b}\u{ffff}\tb\u{e4}");
        assert_eq!(out, "a\u{fffd}\u{fffd}\u{fffd}\tb\u{e4}");
    }

    #[test]
    fn numbers_and_booleans_are_written_as_text() {
        let failed = json!({"Id": "a", "SenderFault": true, "Code": "c"});
        let batch = translate(Action::DeleteMessageBatch, &json!({"Failed": [failed]}));
        let expected = "<DeleteMessageBatchResult><BatchResultErrorEntry><Id>a</Id>\
             <SenderFault>true</SenderFault><Code>c</Code></BatchResultErrorEntry>\
             </DeleteMessageBatchResult>";
        assert_eq!(batch, framed("DeleteMessageBatch", expected));
    }
}

mod json_responses {
    use super::*;

    #[test]
    fn absent_members_are_null_and_maps_are_lists() {
        let layout = Action::ReceiveMessage.result_layout().unwrap();
        let result = json!({"Messages": [{"Body": "b", "Attributes": {"SenderId": "s"}}]});
        let written = respond(
            ResponseFormat::Json,
            "ReceiveMessage",
            Some((layout, &result)),
        );
        let written: Value = serde_json::from_str(&written).unwrap();
        let message = &written["ReceiveMessageResponse"]["ReceiveMessageResult"]["messages"][0];
        assert_eq!(
            message["Attributes"],
            json!([{"Name": "SenderId", "Value": "s"}])
        );
        assert_eq!(message["Body"], "b");
        let members = message.as_object().unwrap();
        assert_eq!(members.get("MessageAttributes"), Some(&Value::Null));
        let metadata = json!({"RequestId": "id"});
        assert_eq!(
            written["ReceiveMessageResponse"]["ResponseMetadata"],
            metadata
        );
    }

    #[test]
    fn errors_use_query_protocol_codes() {
        let written = ResponseFormat::Json.error_response(
            NAMESPACE,
            &ApiError::QueueDoesNotExist.fault(),
            "id",
        );
        let written: Value = serde_json::from_slice(&written.body).unwrap();
        let code = "AWS.SimpleQueueService.NonExistentQueue";
        let message = "The specified queue does not exist for this wsdl version.";
        let error = json!({"Type": "Sender", "Code": code, "Message": message, "Detail": null});
        assert_eq!(written, json!({"Error": error, "RequestId": "id"}));
    }
}
