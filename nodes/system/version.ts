/** The version of Dynamo Simulator. `package.json` is its only source. */
import packageJson from "../../package.json" with { type: "json" };

export const VERSION: string = packageJson.version;
