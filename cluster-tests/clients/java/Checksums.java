// Sends and receives Number attributes with the AWS SDK for Java 1, which verifies
// MD5OfMessageAttributes in both directions and throws if it is wrong. `Checksums.java NAME` creates
// the queue NAME and prints each value that it receives.

import com.amazonaws.auth.EnvironmentVariableCredentialsProvider;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.services.sqs.AmazonSQSClientBuilder;
import com.amazonaws.services.sqs.model.MessageAttributeValue;
import com.amazonaws.services.sqs.model.ReceiveMessageRequest;
import com.amazonaws.services.sqs.model.SendMessageBatchRequestEntry;
import com.amazonaws.services.sqs.model.SendMessageRequest;
import java.util.List;
import java.util.Map;

public class Checksums {
    public static void main(String[] arguments) {
        var endpoint = new EndpointConfiguration(System.getenv("AWS_ENDPOINT_URL"), "us-east-1");
        var sqs = AmazonSQSClientBuilder.standard()
            .withEndpointConfiguration(endpoint)
            .withCredentials(new EnvironmentVariableCredentialsProvider())
            .build();
        var url = sqs.createQueue(arguments[0]).getQueueUrl();
        var attributes = Map.of("a", number("1e3"), "b", number("+01.50"));

        sqs.sendMessage(new SendMessageRequest(url, "single").withMessageAttributes(attributes));
        print(sqs.receiveMessage(receive(url, "All")).getMessages().get(0).getMessageAttributes());

        var entry = new SendMessageBatchRequestEntry("0", "batch").withMessageAttributes(attributes);
        sqs.sendMessageBatch(url, List.of(entry));
        print(sqs.receiveMessage(receive(url, "a")).getMessages().get(0).getMessageAttributes());
    }

    static MessageAttributeValue number(String text) {
        return new MessageAttributeValue().withDataType("Number").withStringValue(text);
    }

    static ReceiveMessageRequest receive(String url, String name) {
        return new ReceiveMessageRequest(url)
            .withMessageAttributeNames(name)
            .withVisibilityTimeout(600)
            .withWaitTimeSeconds(10);
    }

    static void print(Map<String, MessageAttributeValue> attributes) {
        attributes.keySet().stream()
            .sorted()
            .forEach(name -> System.out.println(name + "=" + attributes.get(name).getStringValue()));
    }
}
