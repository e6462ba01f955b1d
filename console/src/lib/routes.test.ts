import assert from "node:assert/strict";
import { test } from "node:test";
import { functionHref, href, parseRoute, queueHref, topicHref } from "./routes";

const resource = { account: "000000000000", region: "eu-west-1", name: "orders.fifo" };

test("an empty fragment is the overview", () => {
  for (const fragment of ["", "#", "#/"]) assert.equal(parseRoute(fragment).page, "overview");
});

test("links parse back to their routes", () => {
  const params = { body: "a&b=c?#/% +é\n", group: "g" };
  assert.deepEqual(parseRoute(queueHref(resource, "messages", params)), {
    page: "queue",
    resource,
    tab: "messages",
    params,
  });
  assert.deepEqual(parseRoute(queueHref(resource)), { page: "queue", resource, tab: "overview", params: {} });
  assert.deepEqual(parseRoute(topicHref(resource)), { page: "topic", resource, params: {} });
  assert.deepEqual(parseRoute(functionHref("resize")), { page: "function", name: "resize", params: {} });
});

test("empty parameters are omitted", () => {
  assert.equal(href("queues", { search: "", order: undefined }), "#/queues");
});

test("a malformed route is not found", () => {
  const queues = "#/queues/000000000000/us-east-1";
  for (const fragment of [
    "#/nothing",
    "#/functions/..",
    "#/queues/1/us-east-1/a",
    queues,
    `${queues}/..`,
    `${queues}/%zz`,
    `${queues}/a/other`,
  ])
    assert.equal(parseRoute(fragment).page, "not-found");
});
