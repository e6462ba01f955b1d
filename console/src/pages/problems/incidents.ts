// Merges the problems that usually have one cause.
import type { QueueSummary, ResourceProblem } from "../../api/types";
import { arnOf } from "../../lib/resource";

/** Related problems, most serious first. */
export type Incident = [ResourceProblem, ...ResourceProblem[]];

/** The problems that fill the resource's dead-letter queue. */
const SOURCES_OF_DEAD_LETTERS = ["dead-letters", "failing-function", "failing-subscription"];

/** Returns a queue's problems in the form in which `/problems` lists them. */
export function problemsOf(queue: QueueSummary): ResourceProblem[] {
  const { dead_letter_queue: name } = queue;
  const links = {
    resource: arnOf("sqs", queue),
    dead_letter_queue: name && arnOf("sqs", { ...queue, name }),
  };
  return queue.problems.map((problem) => ({ ...problem, ...links }));
}

/**
 * Merges the problems of each resource, and adds those of a dead-letter queue to the first resource that
 * fills it. Resources that share a dead-letter queue stay apart, because they fail for their own reasons.
 * The input and the result are ordered from most to least serious.
 */
export function mergeProblems(problems: ResourceProblem[]): Incident[] {
  const sources = new Map<string, string>();
  for (const problem of problems) {
    const target = problem.dead_letter_queue;
    if (target && !sources.has(target) && SOURCES_OF_DEAD_LETTERS.includes(problem.kind))
      sources.set(target, problem.resource);
  }
  const incidents = new Map<string, Incident>();
  for (const problem of problems) {
    const key = sources.get(problem.resource) ?? problem.resource;
    const earlier = incidents.get(key);
    incidents.set(key, earlier ? [...earlier, problem] : [problem]);
  }
  return [...incidents.values()];
}

export function isCritical(incident: Incident): boolean {
  return incident.some(({ severity }) => severity === "critical");
}
