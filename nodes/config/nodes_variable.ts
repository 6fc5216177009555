/** The variable that tells `dynamo kv` the URLs of the nodes. Nodes do not use it. */
export const NODES_VARIABLE = "DYNAMO_NODES";
