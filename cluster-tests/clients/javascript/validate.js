// `node validate.js ENVELOPE…` prints for each what AWS's validator says of its signature. The validator
// fetches the certificate over TLS, from a host that it is told to trust.

import { promisify } from "node:util";
import MessageValidator from "sns-validator";

const host = new URL(process.env.AWS_ENDPOINT_URL).host.replaceAll(".", "\\.");
const validator = new MessageValidator(new RegExp(`^${host}$`));
const validate = promisify(validator.validate.bind(validator));
for (const envelope of process.argv.slice(2)) {
  console.log(await validate(envelope).then(() => "valid", (error) => error.message));
}
